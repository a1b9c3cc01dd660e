package node

import (
	"context"

	"testudo/internal/installation/trustedtime"
)

// newClock sets b.clock, and builds the service that saves it.
func newClock(b *base) *service {
	log := b.taskLog("Health")
	var err error
	b.clock, err = trustedtime.Load(b.cfg.Home)
	if err != nil {
		log.Warn("Can't read the time of the last run, so the node trusts the present date.", "error", err)
	}
	s := new(service)
	s.run("trusted time", func(ctx context.Context) error { return b.clock.Run(ctx, b.home, log) })
	return s
}
