// A named lock on one MySQL server. Replace the function bodies with calls to your own lock.
// Run it with: lockmark audit --on local:mysql --client my_lock.go
package main

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"strconv"
	"time"

	"github.com/go-sql-driver/mysql"

	"lockmark"
)

// MySQL limits the name to 64 characters.
const (
	tryLock = "SELECT GET_LOCK(?, 0)"
	unlock  = "SELECT RELEASE_LOCK(?)"
	timeout = 2 * time.Second
)

var pool *sql.DB

func connect(setup *lockmark.Setup) (err error) {
	config := mysql.NewConfig()
	config.Net, config.Addr, config.DBName = "tcp", setup.Hosts[0], setup.Path
	config.User, config.Passwd = setup.User, setup.Password
	config.TLSConfig = strconv.FormatBool(setup.TLS)
	if setup.TLS && !setup.TLSVerify {
		config.TLSConfig = "skip-verify"
	}
	config.InterpolateParams = true // one round trip for each query
	if pool, err = sql.Open("mysql", config.FormatDSN()); err != nil {
		return err
	}
	pool.SetMaxIdleConns(setup.Clients + 1)
	setup.Features["session-bound"] = true
	ctx, cancel := context.WithTimeout(context.Background(), setup.ConnectTimeout)
	defer cancel()
	return pool.PingContext(ctx)
}

func query(ctx context.Context, conn *sql.Conn, statement, name string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var result sql.NullBool
	err := conn.QueryRowContext(ctx, statement, name).Scan(&result)
	if err != nil {
		// The connection may hold the lock now. This makes the pool close it, which frees the lock.
		conn.Raw(func(any) error { return driver.ErrBadConn })
	}
	return result.Bool, err
}

// The lock belongs to a connection, so that stays out of the pool until the release.
func acquire(ctx context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	deadline := time.Now().Add(call.Wait)
	connecting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := pool.Conn(connecting)
	if err != nil {
		return nil, err
	}
	for {
		acquired, err := query(ctx, conn, tryLock, call.Name)
		if acquired && err == nil {
			return conn, nil
		}
		if err != nil || time.Now().After(deadline) {
			conn.Close()
			return nil, err
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func release(ctx context.Context, handle lockmark.Handle, call *lockmark.Call) (bool, error) {
	conn := handle.(*sql.Conn)
	defer conn.Close()
	owned, err := query(ctx, conn, unlock, call.Name)
	if err == sql.ErrConnDone { // already released
		return false, nil
	}
	return owned, err
}

func main() {
	lockmark.Run(lockmark.Adapter{Connect: connect, Acquire: acquire, Release: release})
}
