package main

import (
	"context"
	"math"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"lockmark"
)

// sessions gives each client its own concurrency.Session. The process is reported as alive while
// no client has lost its session without getting a new one.
type sessions struct {
	etcd  *clientv3.Client
	setup *lockmark.Setup

	changing sync.Mutex
	live     map[int]*concurrency.Session
	lost     map[int]bool
	closed   bool
}

// of returns the client's session, or a new one if the previous one has ended.
func (s *sessions) of(ctx context.Context, client int) (*concurrency.Session, error) {
	s.changing.Lock()
	session := s.live[client]
	s.changing.Unlock()
	if session != nil {
		select {
		case <-session.Done():
			s.ended(client, session)
		default:
			return session, nil
		}
	}
	// The session outlives this call, so only the lease is requested with the call's context.
	lease, err := s.etcd.Grant(ctx, int64(math.Ceil(s.setup.SessionTimeout.Seconds())))
	if err != nil {
		return nil, err
	}
	if session, err = concurrency.NewSession(s.etcd, concurrency.WithLease(lease.ID)); err != nil {
		return nil, err
	}
	s.begun(client, session)
	go func() {
		<-session.Done()
		s.ended(client, session)
	}()
	return session, nil
}

func (s *sessions) begun(client int, session *concurrency.Session) {
	s.changing.Lock()
	defer s.changing.Unlock()
	s.live[client] = session
	if s.lost[client] && len(s.lost) == 1 {
		s.setup.Alive(true)
	}
	delete(s.lost, client)
}

func (s *sessions) ended(client int, session *concurrency.Session) {
	s.changing.Lock()
	defer s.changing.Unlock()
	if s.live[client] != session {
		return
	}
	delete(s.live, client)
	s.lost[client] = true
	if !s.closed {
		s.setup.Alive(false)
	}
}

// close revokes the leases.
func (s *sessions) close() {
	s.changing.Lock()
	defer s.changing.Unlock()
	s.closed = true
	var all sync.WaitGroup
	for _, session := range s.live {
		all.Add(1)
		go func(lease clientv3.LeaseID) {
			defer all.Done()
			s.etcd.Revoke(context.Background(), lease)
		}(session.Lease())
	}
	all.Wait()
}
