// A test client for exec/lock around the Lock recipe of go-zookeeper/zk. If the connection breaks
// during Lock or Unlock, the recipe returns an error and leaves its node in the queue. The session
// survives, so that node blocks the key until the process exits.
package main

import (
	"errors"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"lockmark/interop/adapter"
)

type library struct {
	hello *adapter.Hello
	conn  *zk.Conn
}

func (l *library) Connect(h *adapter.Hello) (string, error) {
	l.hello = h
	if h.Server.TLS || h.Server.Password != "" {
		return "", errors.New("this test client supports neither TLS nor a login")
	}
	timeout := 10 * time.Second
	if h.SessionMs > 0 {
		timeout = time.Duration(h.SessionMs) * time.Millisecond
	}
	var err error
	if l.conn, _, err = zk.Connect(h.Server.Hosts, timeout, zk.WithLogInfo(false)); err == nil {
		_, _, err = l.conn.Exists("/")
	}
	return "go-zookeeper " + adapter.Version("github.com/go-zookeeper/zk"), err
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

func (l *library) Wipe(adapter.Call) adapter.Answer {
	if err := l.deleteTree(l.hello.Server.Path + strings.TrimSuffix(l.hello.Prefix, "/")); err != nil {
		return adapter.Lost(err)
	}
	return adapter.Granted()
}

func (l *library) Close() {
	if l.conn != nil {
		l.conn.Close()
	}
}

func (l *library) Client(int) adapter.Client {
	return &client{l, map[int]*zk.Lock{}}
}

type client struct {
	*library
	held map[int]*zk.Lock // by key
}

// Acquire adds a timeout, which the recipe lacks. A grant after the timeout is released at once.
func (c *client) Acquire(r adapter.Call) adapter.Answer {
	lock := zk.NewLock(c.conn, c.hello.Server.Path+c.hello.Names[r.Key], zk.WorldACL(zk.PermAll))
	result := make(chan error, 1)
	go func() { result <- lock.Lock() }()
	timeout := time.NewTimer(time.Duration(r.WaitMs) * time.Millisecond)
	defer timeout.Stop()
	select {
	case err := <-result:
		if err != nil {
			return adapter.Lost(err)
		}
		c.held[r.Key] = lock
		return adapter.Granted()
	case <-timeout.C:
		go func() {
			if <-result == nil {
				lock.Unlock()
			}
		}()
		if c.conn.State() != zk.StateHasSession {
			return adapter.Refused("unavailable")
		}
		return adapter.Refused("deadline")
	}
}

func (c *client) Renew(r adapter.Call) adapter.Answer {
	if c.held[r.Key] == nil {
		return adapter.Refused("not_owner")
	}
	return adapter.Granted()
}

// Release tries once, like the usual `defer lock.Unlock()`.
func (c *client) Release(r adapter.Call) adapter.Answer {
	lock := c.held[r.Key]
	if lock == nil {
		return adapter.Refused("not_owner")
	}
	delete(c.held, r.Key)
	if err := lock.Unlock(); errors.Is(err, zk.ErrNoNode) {
		return adapter.Refused("not_owner")
	} else if err != nil {
		return adapter.Lost(err)
	}
	return adapter.Granted()
}

func main() { adapter.Run(&library{}) }
