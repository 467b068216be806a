// go-mysql-lock, which holds GET_LOCK on a dedicated connection. Its timeout is a whole number of
// seconds.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"

	_ "github.com/go-sql-driver/mysql"
	mysqllock "github.com/sanketplus/go-mysql-lock"

	"lockmark"
)

type hold struct {
	lock         *mysqllock.Lock
	stopWatching func() bool
}

var (
	locker *mysqllock.MysqlLocker
	run    string
)

func connect(setup *lockmark.Setup) error {
	setup.Features["session-bound"], setup.Features["cancel"] = true, true
	db, err := sql.Open("mysql",
		fmt.Sprintf("%s:%s@tcp(%s)/%s", setup.User, setup.Password, setup.Hosts[0], setup.Path))
	if err != nil {
		return err
	}
	locker, run = mysqllock.NewMysqlLocker(db), setup.Run
	return db.Ping()
}

func acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	seconds := int(math.Ceil(call.Wait.Seconds()))
	lock, err := locker.ObtainTimeoutContext(ctx, run+call.Name, seconds)
	switch {
	case errors.Is(err, mysqllock.ErrMySQLTimeout):
		return nil, nil
	case errors.Is(err, mysqllock.ErrGetLockContextCancelled):
		return nil, lockmark.Refused("cancelled")
	case err != nil:
		return nil, err
	}
	// The lock's context ends when the lock is lost or released.
	return hold{lock, context.AfterFunc(lock.GetContext(), call.Lost)}, nil
}

func release(_ context.Context, handle lockmark.Handle, call *lockmark.Call) (bool, error) {
	held := handle.(hold)
	held.stopWatching()
	ended := held.lock.GetContext().Err() != nil
	err := held.lock.Release()
	if ended {
		return false, nil
	}
	return call.Unconfirmed(err)
}

func main() {
	lockmark.Run(lockmark.Adapter{Connect: connect, Acquire: acquire, Release: release})
}
