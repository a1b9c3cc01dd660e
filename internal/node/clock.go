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
		log.Warn("Can't read the record of the clock, so the node takes the file's modification time for the end of its last run.", "error", err)
	}
	s := new(service)
	s.run("trusted time", func(ctx context.Context) error { return b.clock.Run(ctx, b.home, log) })
	return s
}
