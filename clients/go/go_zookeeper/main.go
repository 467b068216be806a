// The Lock recipe of go-zookeeper/zk. If the connection breaks during Lock or Unlock, the recipe
// returns an error and leaves its node in the queue. The session survives, so that node blocks the
// key until the process exits.
package main

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"lockmark"
)

type library struct {
	setup *lockmark.Setup
	conn  *zk.Conn
}

func (l *library) connect(setup *lockmark.Setup) (err error) {
	l.setup = setup
	if setup.TLS || setup.Password != "" {
		return errors.New("this client supports neither TLS nor a login")
	}
	setup.Version = "go-zookeeper " + lockmark.ModuleVersion("github.com/go-zookeeper/zk")
	setup.Features["no timeout"] = true
	l.conn, _, err = zk.Connect(setup.Hosts, setup.SessionTimeout, zk.WithLogInfo(false),
		zk.WithEventCallback(l.reportSession))
	if err == nil {
		_, _, err = l.conn.Exists("/")
	}
	return err
}

func (l *library) reportSession(event zk.Event) {
	changed := event.State == zk.StateExpired || event.State == zk.StateHasSession
	if event.Type == zk.EventSession && changed && l.setup.Clients > 0 {
		l.setup.Alive(event.State == zk.StateHasSession)
	}
}

// acquire adds a timeout, which the recipe lacks. A grant after the timeout is released at once.
func (l *library) acquire(_ context.Context, call *lockmark.Call) (lockmark.Handle, error) {
	lock := zk.NewLock(l.conn, l.setup.Path+call.Name, zk.WorldACL(zk.PermAll))
	result := make(chan error, 1)
	go func() { result <- lock.Lock() }()
	timeout := time.NewTimer(call.Wait)
	defer timeout.Stop()
	select {
	case err := <-result:
		return lock, err
	case <-timeout.C:
		go func() {
			if <-result == nil {
				lock.Unlock()
			}
		}()
		if l.conn.State() != zk.StateHasSession {
			return nil, lockmark.Refused("unavailable")
		}
		return nil, nil
	}
}

// release tries once, like the usual `defer lock.Unlock()`.
func release(_ context.Context, lock lockmark.Handle, _ *lockmark.Call) (bool, error) {
	err := lock.(*zk.Lock).Unlock()
	if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNotLocked) {
		return false, nil
	}
	return err == nil, err
}

func (l *library) deleteTree(path string) error {
	children, _, err := l.conn.Children(path)
	for i := 0; err == nil && i < len(children); i++ {
		err = l.deleteTree(path + "/" + children[i])
	}
	if err == nil {
		err = l.conn.Delete(path, -1)
	}
	if errors.Is(err, zk.ErrNoNode) {
		return nil
	}
	return err
}

func (l *library) wipe(context.Context, []string) error {
	return l.deleteTree(l.setup.Path + strings.TrimSuffix(l.setup.Prefix, "/"))
}

func main() {
	l := &library{}
	lockmark.Run(lockmark.Adapter{
		Connect: l.connect, Acquire: l.acquire, Release: release, Wipe: l.wipe,
		Close: func() { l.conn.Close() },
	})
}
