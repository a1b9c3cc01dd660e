package unixsock

import (
	"log/slog"
	"time"

	"testudo/internal/platform/descriptors"
)

// evictTimeout is how long makeRoom waits for an evicted connection to close. Closing
// takes longer only if a request has just arrived and is being answered.
const evictTimeout = 100 * time.Millisecond

// makeRoom closes the connection that has been idle longest, so that idle connections
// can't lock out new clients. It reports whether there is now room for another
// connection.
func (s *Server) makeRoom(socket string, share *descriptors.Share) bool {
	share.Refused(descriptors.Local)
	c := s.evictIdle(time.Now())
	about := []slog.Attr{slog.String("socket", socket), slog.Int("limit", share.Limit())}
	if c == nil {
		s.stats.refused.Add(1)
		s.full.Fail(s.log, slog.LevelWarn, "Too many connections; refusing new ones.", about...)
		return false
	}
	s.stats.evicted.Add(1)
	s.full.Fail(s.log, slog.LevelWarn, "Too many connections; closing idle ones to make room.", about...)
	c.stop()
	late := time.NewTimer(evictTimeout)
	defer late.Stop()
	select {
	case <-c.gone:
		return true
	case <-late.C:
		s.stats.refused.Add(1)
		return false
	}
}

// evictIdle picks the connection that has been idle longest, provided that it has been
// idle for at least Limits.Silent. It returns nil if there is none.
func (s *Server) evictIdle(now time.Time) *Conn {
	c, _ := s.conns.Evict(func(_ *Conn, since time.Time) bool { return now.Sub(since) >= s.limits.Silent })
	return c
}
