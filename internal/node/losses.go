package node

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/installation/eventloss"
	"testudo/internal/platform/lifecycle"
)

// newLosses sets b.losses. Its task repeats a save that has failed, for example on a full disk.
func newLosses(b *base) *service {
	b.losses = b.options.Losses
	if b.losses == nil {
		b.losses = eventloss.Open(b.cfg.Home, func() *slog.Logger { return b.log })
	}
	s := new(service)
	s.run("record of lost events", func(ctx context.Context) error {
		for lifecycle.WaitTick(ctx, 10*time.Second) {
			b.losses.Flush()
		}
		return nil
	})
	return s
}
