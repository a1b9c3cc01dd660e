package service

import (
	"context"
	"time"

	"testudo/internal/platform/lifecycle"
)

// Flush waits until no event is waiting, and all alerts are in their files. It returns an
// error only if ctx ends.
func (s *Service) Flush(ctx context.Context) error {
	for !s.Running() || s.spool.Statistics().Unfinished > 0 {
		if !lifecycle.Sleep(ctx, time.Millisecond) {
			return ctx.Err()
		}
	}
	return s.output.Journal().Flush(ctx)
}
