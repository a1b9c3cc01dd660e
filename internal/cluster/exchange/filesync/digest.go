package filesync

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/manifest"
	"testudo/internal/platform/logging"
)

// The master's answers to a digest or a fingerprint of a worker's manifest.
const (
	answerInStep  = "in step"
	answerDiffers = "differs" // the worker must upload its manifest
	answerBusy    = "busy"
	answerSending = "sending" // a package follows; only for a fingerprint
)

// digest handles the manifest.Sum of an older Testudo worker.
func (c *masterSession) digest(ctx context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	return c.checkByDigest(ctx, payload, func(offered *manifest.Manifest, sum manifest.Digest) *manifest.Manifest {
		if offered.Sum() == sum {
			return offered
		}
		return nil
	})
}

// fingerprint handles a worker's manifest.Fingerprint. It replaces the upload of the manifest if
// the worker has the master's files, the files of its last check, or those plus the last package.
func (c *masterSession) fingerprint(ctx context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
	return c.checkByDigest(ctx, payload, func(offered *manifest.Manifest, fingerprint manifest.Digest) *manifest.Manifest {
		c.mu.Lock()
		theirs, sent := c.theirs, c.sent
		c.mu.Unlock()
		switch {
		case offered.Fingerprint() == fingerprint:
			return offered
		case theirs == nil || theirs.Fingerprint() == fingerprint:
			return theirs
		}
		if updated := theirs.With(sent.Edits()); updated.Fingerprint() == fingerprint {
			return updated
		}
		return nil
	})
}

// remember stores the worker's manifest and the changes sent since, so that fingerprint can
// recognise the worker's files. It does nothing for a worker that sends no fingerprints.
func (c *masterSession) remember(theirs *manifest.Manifest, sent manifest.Difference) {
	if c.s.PeerHas(session.FeatureFingerprint) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.theirs, c.sent = theirs, sent
	}
}

// checkByDigest checks a worker without an upload. recognise returns the manifest that has the
// worker's digest, or nil.
func (c *masterSession) checkByDigest(ctx context.Context, payload []byte, recognise func(offered *manifest.Manifest, digest manifest.Digest) *manifest.Manifest) (session.Reply, error) {
	c.arrival.Do(c.arrived)
	digest, err := manifest.ParseDigest(string(payload))
	if err != nil {
		return session.Reply{}, fmt.Errorf("digest: %w", err)
	}
	// Send the history (the ledger's ID) first. A worker that is found in step before it
	// has received the history would delete its saved one.
	c.tellHistory(ctx)
	began := time.Now()
	g := c.latest()
	c.mu.Lock()
	free := c.freeLocked()
	c.mu.Unlock()
	if g == nil || !free {
		return session.OK(answerBusy), nil
	}
	theirs := recognise(g.manifest, digest)
	if theirs == nil {
		// If the master is holding back some files, the worker keeps its own versions
		// of them, so its digest can differ although nothing needs to be sent. In that
		// case, don't mark the worker as out of sync if its last check found it in sync
		// with g.
		if len(g.withheld) == 0 || !c.wasInStep(g) {
			c.differs(g)
		}
		return session.OK(answerDiffers), nil
	}
	log := c.s.Log().With(logging.Task(taskCheck))
	log.Info("Starting.")
	diff := c.compare(log, g, theirs, began)
	if diff.Empty() {
		return session.OK(answerInStep), nil
	}
	release := c.lock()
	select {
	case c.syncs <- func(ctx context.Context) { defer release(); c.sync(ctx, g, theirs, diff) }:
		return session.OK(answerSending), nil
	default: // an earlier sync has outlasted MaxLocked
		release()
		return session.OK(answerBusy), nil
	}
}
