package fakeagent

import (
	"net"
	"strings"
	"time"
)

// startKeepalives schedules the first keep-alive at the given time, and further ones
// every Config.NotifyTime.
func (l *link) startKeepalives(due time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.due = due
	l.timer = time.AfterFunc(time.Until(due), l.keepAlive)
}

// stopKeepalives stops the timer and returns the time at which the next keep-alive was due.
func (l *link) stopKeepalives() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer.Stop()
	l.timer = nil
	return l.due
}

// keepAlive queues a keep-alive and schedules the next one.
func (l *link) keepAlive() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.timer == nil {
		return
	}
	now := time.Now()
	if l.due = l.due.Add(l.a.c.NotifyTime); l.due.Before(now) {
		l.due = now.Add(l.a.c.NotifyTime)
	}
	l.timer.Reset(l.due.Sub(now))
	l.queueKeepalive()
}

// KeepAlive sends a keep-alive now, besides those of Config.NotifyTime. It does nothing while the
// agent is disconnected.
func (a *Agent) KeepAlive() {
	if l := a.out.connection(); l != nil {
		l.queueKeepalive()
	}
}

func (l *link) queueKeepalive() {
	l.keepaliveAt.Store(time.Now().UnixNano())
	l.a.out.addControl(l.a.keepaliveText(l.conn.LocalAddr()))
}

// keepaliveText builds a keep-alive message from the agent's current state.
func (a *Agent) keepaliveText(own net.Addr) []byte {
	var b strings.Builder
	sums := a.shared.Load()
	b.WriteString("#!-" + a.c.System + " - Wazuh " + a.c.Version)
	if sums.config != "" {
		b.WriteString(" / " + sums.config)
	}
	b.WriteByte('\n')
	for _, label := range a.c.Labels {
		b.WriteString(label + "\n")
	}
	b.WriteString(sums.merged + " merged.mg\n")
	if host, _, err := net.SplitHostPort(own.String()); err == nil {
		b.WriteString(`#"_agent_ip":` + host + "\n")
	}
	return []byte(b.String())
}
