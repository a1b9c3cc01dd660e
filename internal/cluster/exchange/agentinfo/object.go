package agentinfo

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/installation/agentreport"
)

// firstWindow is the assumed age of the updates in a session's first upload.
const firstWindow = time.Minute

// storeObject stores an upload in the format of Wazuh 4.13 and later
// (docs/internals/agent-sync.md#the-object-of-413-and-later). Such a worker never repeats a
// report, so states that can't be stored yet are kept in the backlog for a retry.
func (c *workerLink) storeObject(ctx context.Context, log *slog.Logger, text []byte) (chunks.Result, error) {
	if c.s.PeerIsRestricted() {
		return chunks.Result{}, errors.New("only Wazuh workers may send this form")
	}
	release, err := c.m.takeTurn(ctx)
	if err != nil {
		return chunks.Result{}, err
	}
	defer release()
	object, err := agentreport.ParseObject(text)
	if err != nil {
		c.problem.Record(err)
		return chunks.Result{}, err
	}
	c.stamp(object)
	ctx, cancel := context.WithTimeout(ctx, c.m.cfg.Timeout)
	defer cancel()
	r, err := chunks.Store(ctx, log, exchangeName, [][]byte{text}, func(ctx context.Context, _ []byte) error {
		return c.m.backlog.store(ctx, log, object.Rows, object.Updates)
	})
	c.problem.Record(chunks.Failure(r, err, 1))
	r.Chunks *= object.Members
	return r, err
}

// stamp converts the times in object to our clock, and sets each update's node and time.
// Updates carry no time of their own, so stamp uses the earliest possible one: when the
// worker got its second-last permission to send. That way a delayed update never looks
// newer than another node's report.
func (c *workerLink) stamp(object agentreport.Object) {
	lead, now := c.lead(), time.Now()
	c.mu.Lock()
	seen := c.previousGrant
	c.mu.Unlock()
	if seen.IsZero() {
		seen = now.Add(-firstWindow)
	}
	for i := range object.Rows {
		object.Rows[i].JSON = toOwnClock(object.Rows[i].JSON, wholeTimes, lead)
	}
	for i := range object.Updates {
		u := &object.Updates[i]
		u.Node = c.s.Name()
		if u.IsConnected() {
			u.Seen = now.Add(seen.Sub(now)).Unix() // use the monotonic clock, in case the wall clock has jumped
		}
		if u.DisconnectedAt > 0 && lead != 0 {
			u.DisconnectedAt = toOwnTime(u.DisconnectedAt, lead, now.Unix())
		}
	}
}
