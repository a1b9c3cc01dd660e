package listener

import (
	"maps"
	"slices"
	"time"
)

// leaveTime is how long agents get to disconnect after being asked to reconnect. Agents
// older than Wazuh 4.3 ignore the request and are disconnected after this time.
const leaveTime = time.Second

var reconnectMessage = []byte("#!-force_reconnect")

// stop closes all connections without losing events. It lets agents close first,
// because that guarantees delivery of everything they sent, even through a load
// balancer.
func (l *Listener) stop(accepting <-chan struct{}) {
	if l.tcp != nil {
		_ = l.tcp.Close()
	}
	<-accepting
	began := time.Now()
	if l.udp != nil {
		l.dismissUDP()
		_ = l.udp.conn.SetReadDeadline(began.Add(leaveTime / 10)) // leave time to read the datagrams already received
	}
	for _, c := range l.connections() {
		_ = c.tcp.SetReadDeadline(began.Add(l.c.StopTimeout))
		if a := c.agent.Load(); a != nil {
			_ = l.sendOn(a, c, reconnectMessage)
		}
	}
	ended := make(chan struct{})
	go func() {
		l.tasks.Wait()
		close(ended)
	}()
	patience := time.NewTimer(min(leaveTime, l.c.StopTimeout))
	defer patience.Stop()
	select {
	case <-ended:
		return
	case <-patience.C:
	}
	l.pending.closeIdle(time.Now())
	for _, c := range l.connections() {
		_ = c.tcp.SetReadDeadline(began.Add(l.c.StopTimeout)) // also covers connections that were added after the loop above
		_ = c.tcp.CloseWrite()
	}
	patience.Reset(l.c.StopTimeout)
	select {
	case <-ended:
	case <-patience.C:
		l.kill()
		<-ended
	}
}

// dismissUDP asks UDP agents to reconnect. Otherwise they would keep sending events to
// a closed port until their keep-alives time out.
func (l *Listener) dismissUDP() {
	var agents []Peer
	l.Connected(func(p Peer) bool {
		if p.UDP {
			agents = append(agents, p)
		}
		return true
	})
	for _, p := range agents {
		_ = l.Reply(p, reconnectMessage)
	}
}

func (l *Listener) connections() []*conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.conns))
}
