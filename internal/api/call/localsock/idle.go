package localsock

import (
	"log/slog"
	"time"

	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/logging"
)

// makeRoom closes the connection that has been idle longest, so that idle clients can't
// lock others out. It reports whether it found one to close.
func (s *Server) makeRoom() bool {
	s.share.Refused(descriptors.Local)
	c := s.longestIdle(time.Now())
	limit := slog.Int("limit", s.share.Limit())
	if c == nil {
		s.full.Fail(s.log, slog.LevelWarn, "Too many local connections; refusing new ones.", limit)
		return false
	}
	s.full.Fail(s.log, slog.LevelWarn, "Too many local connections; closing idle ones to make room.", limit)
	s.evicted.Add(1)
	s.o.Metrics.Inc(closedTotal, "evicted")
	s.leave(c)
	c.conn.Close()
	return true
}

// longestIdle returns the client that has been idle longest, or nil if none has been
// idle for Options.Silent.
func (s *Server) longestIdle(now time.Time) (found *conn) {
	longest := now.Add(-s.o.Silent)
	s.each(func(c *conn) {
		if since, ok := c.silentSince(); ok && !since.After(longest) {
			found, longest = c, since
		}
	})
	return found
}

// closeIdle periodically closes clients that have been idle for Options.Idle.
func (s *Server) closeIdle() {
	log := s.log.With(logging.Task("Keep alive"))
	tick := time.NewTicker(s.o.Idle / 2)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-s.ctx.Done():
			return
		}
		log.Debug("Calculating.")
		now := time.Now()
		open := 0
		s.each(func(c *conn) {
			open++
			if since, ok := c.silentSince(); ok && now.Sub(since) > s.o.Idle {
				s.idle.Add(1)
				s.o.Metrics.Inc(closedTotal, "idle")
				c.conn.Close()
			}
		})
		if open < s.o.Connections/2 { // wait until well below the limit, so that the log doesn't flap
			s.full.Recovered(s.log, "Accepting local connections again.")
		}
		log.Debug("Calculated.")
	}
}
