package node

import (
	"context"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/spool"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/config"
)

// newBucket builds the check that this node could search the bucket, and the last upload at a stop.
// The other uploads are destinations of newNotifications.
func newBucket(b *base, bucket *alertsearch.Bucket, e *election, destinations *forward.Pool) *service {
	s := &service{stage: stageBucket}
	hasRun := false
	s.run("check of the bucket", func(ctx context.Context) error {
		hasRun = true
		mayLead := func() bool { return b.isMaster.Load() || e.view() != nil }
		bucket.Watch(ctx, b.home, mayLead, b.health, b.taskLog("Search"))
		return nil
	})
	s.onClose(always(func() {
		if hasRun {
			_ = destinations.CloseMirrors(b.ending()) // it logs its errors
		}
	}))
	return s
}

// ending says whether more alerts can follow those in the files of a node that has stopped.
func (b *base) ending() forward.Ending {
	switch _, isRestarting := b.restarts.Progress(); {
	case isRestarting: // agents are waiting for the next node
		return forward.Interrupted
	case !b.plan.Embeds(config.AnalysisService) || spool.IsLeftWaiting(b.cfg.Home):
		return forward.Stopped
	}
	return forward.Finished
}
