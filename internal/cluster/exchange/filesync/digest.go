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
	answerSending = "sending" // a package follows
)

// recognise returns the worker's manifest if its fingerprint is that of the master's files, of the
// files of its last check, or of those plus the last package. Otherwise it returns nil.
func (c *masterSession) recognise(offered *manifest.Manifest, fingerprint manifest.Digest) *manifest.Manifest {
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
}

// remember stores the worker's manifest and the changes sent since, for recognise. It does nothing
// for a Wazuh worker, which sends no fingerprints.
func (c *masterSession) remember(theirs *manifest.Manifest, sent manifest.Difference) {
	if c.s.PeerHas(session.FeatureFingerprint) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.theirs, c.sent = theirs, sent
	}
}

// fingerprint checks a worker by its manifest.Fingerprint, without the upload of its manifest.
func (c *masterSession) fingerprint(ctx context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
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
	theirs := c.recognise(g.manifest, digest)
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
