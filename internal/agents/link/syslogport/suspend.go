package syslogport

import (
	"context"
	"log/slog"
	"sync"

	"testudo/internal/platform/wakeup"
)

// This file closes a TCP port while the node can't store messages.

// suspension blocks reads on the connections of a closed port.
type suspension struct {
	mu      sync.Mutex
	resumed chan struct{} // nil while the port is open
}

// wait blocks while the port is closed, or until ctx ends.
func (s *suspension) wait(ctx context.Context) {
	s.mu.Lock()
	resumed := s.resumed
	s.mu.Unlock()
	if resumed != nil {
		wakeup.Wait(ctx, resumed)
	}
}

// set turns the suspension on or off, and reports whether that is a change.
func (s *suspension) set(isOn bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case isOn == (s.resumed != nil):
		return false
	case isOn:
		s.resumed = make(chan struct{})
	default:
		close(s.resumed)
		s.resumed = nil
	}
	return true
}

// followSuspension closes or reopens the TCP port as Config.Suspended says. Only Run calls it.
func (p *Port) followSuspension(ctx context.Context) {
	if p.c.UDP || p.c.Suspended == nil {
		return
	}
	isSuspended, sendsAway := p.c.Suspended()
	hasChanged := p.suspension.set(isSuspended)
	if hasChanged && isSuspended {
		p.stopAccepting()
	}
	switch {
	case sendsAway:
		// A device that checks its connection goes to another node. Other devices can go on sending.
		for _, conn := range p.conns.All() {
			_ = conn.tcp.CloseWrite() // it fails only if the device has gone
		}
	case !isSuspended && p.isClosed:
		p.reopen(ctx)
	}
}

func (p *Port) stopAccepting() {
	_ = p.tcp.Close() // it may be closed already
	p.accepting.Wait()
	p.isClosed = true
}

func (p *Port) reopen(ctx context.Context) {
	if err := p.listen(p.address.String()); err != nil {
		p.c.Health.Raise(portClosed.For(p.address.String()), "Can't open the syslog port again: "+err.Error()+".",
			"Stop the program that has taken the port; the node retries every second.")
		p.failing.Fail(p.log, slog.LevelError, "Can't open the syslog port again; retrying every second", slog.Any("err", err))
		return
	}
	p.c.Health.Clear(portClosed.For(p.address.String()))
	p.isClosed = false
	p.accepting.Go(func() { p.accept(ctx) })
}
