package listener

import (
	"maps"
	"slices"
	"time"

	"testudo/internal/platform/handover"
)

// leaveTime is how long a stopping listener waits for a connection that hasn't authenticated.
// Agents get dismissPatience.
const leaveTime = time.Second

// stopBatches limits the batches at a stop, so that asking all agents takes at most 5 s.
const stopBatches = 50

// stop dismisses the agents that no next listener takes over, and returns once their connections
// have ended and their events are delivered. The TCP port must be closed.
func (l *Listener) stop() {
	if scope := l.c.Sockets.Scope(); scope != handover.Nothing {
		l.pauseAll(scope)
	}
	l.TurnAway("it is stopping") // else an agent that uses UDP would connect again before the port closes
	all := l.departures()
	if len(all) > 0 {
		l.logTurnAway()
	}
	l.admission.setLeaving(all)
	for l.dismissNext(max(dismissBatch, len(all)/stopBatches+1)) {
		time.Sleep(dismissInterval)
	}
	for _, c := range l.connections() {
		_ = c.tcp.SetReadDeadline(time.Now().Add(l.c.StopTimeout))
	}
	if l.udp != nil {
		_ = l.udp.conn.SetReadDeadline(time.Now().Add(leaveTime / 10)) // leave time to read the datagrams already received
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
	patience.Reset(l.c.StopTimeout)
	select {
	case <-ended:
	case <-patience.C:
		l.kill()
		<-ended
	}
}

// connections returns the connections that aren't paused.
func (l *Listener) connections() []*conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := slices.Collect(maps.Keys(l.conns))
	return slices.DeleteFunc(all, func(c *conn) bool { return c.paused.Load() })
}
