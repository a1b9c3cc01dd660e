package agentcopy

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/lifecycle"
)

const (
	// compareInterval is how often a block is compared without a reason. That finds states that a worker
	// has lost, as by a restore of its database.
	compareInterval = 10 * time.Minute
	// maxRetryPause is the longest wait for a block that a worker couldn't store yet.
	maxRetryPause = 30 * time.Second

	// sharedRate is the bytes a second that all workers share, except standbys. It keeps the
	// master's work from growing with the agents times the workers.
	sharedRate = 1 << 20
	// sumCost is the bytes for which a block's sum counts in sharedRate.
	sumCost = 1 << 10

	// minLead is the smallest difference between two clocks that is corrected, as in agent-info.
	minLead = 3 * time.Second
)

// link is the master's state for one worker's session.
type link struct {
	m *Master
	s *session.Session

	turn     chan struct{} // a semaphore that guards the fields below
	blocks   []agentreport.Block
	sent     []agentreport.Block    // the blocks of the last complete round
	dueAt    time.Time              // when a round is needed even if they are unchanged
	progress map[agent.ID]*progress // by the block's first id
	lead     int64                  // how many seconds the worker's clock is ahead
}

// progress tracks a worker's copy of one block.
type progress struct {
	version   uint32    // the worker has been offered all changes up to this one
	compareAt time.Time // when the sums are next compared
	behindAt  time.Time // since when the worker can't store some state; zero if it has all
}

// round brings the worker's copy up to date. It sends nothing if nothing has changed.
func (l *link) round(ctx context.Context) error {
	if !l.s.PeerHas(feature) {
		return nil
	}
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}

	l.blocks = l.m.store.AppendBlocks(l.blocks[:0])
	if time.Now().Before(l.dueAt) && slices.Equal(l.blocks, l.sent) {
		return nil
	}

	l.dueAt = time.Time{}
	for blocks := range slices.Chunk(l.blocks, maxSums) {
		if err := l.update(ctx, blocks); err != nil {
			for _, b := range blocks {
				delete(l.progress, b.First)
			}
			return err
		}
	}
	l.blocks, l.sent = l.sent, l.blocks
	l.dueAt = l.nextComparison()
	return nil
}

// nextComparison returns when the first block is due, or the zero time while the worker is behind.
func (l *link) nextComparison() time.Time {
	next := time.Now().Add(compareInterval)
	for _, b := range l.sent {
		switch p := l.progress[b.First]; {
		case !p.behindAt.IsZero():
			return time.Time{}
		case p.compareAt.Before(next):
			next = p.compareAt
		}
	}
	return next
}

// update sends the blocks that differ, and the changes of the others.
func (l *link) update(ctx context.Context, blocks []agentreport.Block) error {
	differing, err := l.compare(ctx, blocks)
	if err != nil {
		return err
	}

	var copies []agentreport.Copy
	for _, b := range blocks {
		p := l.progress[b.First]
		if slices.Contains(differing, b.First) {
			copies = append(copies, l.m.store.BlockCopies(b.First)...)
		} else if p.version != b.Version {
			copies = append(copies, l.m.store.ChangedCopies(b, p.version)...)
		}
		p.version = b.Version
	}

	for batch := range slices.Chunk(copies, agentreport.MaxCopies) {
		if err := l.send(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// compare returns the blocks that are due for a comparison, and for which the worker has another sum.
func (l *link) compare(ctx context.Context, blocks []agentreport.Block) ([]agent.ID, error) {
	var due []agent.ID
	now := time.Now()
	for _, b := range blocks {
		p := l.progress[b.First]
		if p == nil {
			p = &progress{version: b.Version}
			l.progress[b.First] = p
		}
		if !now.Before(p.compareAt) {
			p.compareAt = now.Add(compareInterval)
			due = append(due, b.First)
		} else if p.compareAt.Sub(now) > maxRetryPause {
			p.behindAt = time.Time{}
		}
	}
	if len(due) == 0 {
		return nil, nil
	}

	sums := make(map[int32]uint64, len(due))
	for _, first := range due {
		sums[int32(first)] = l.m.store.BlockSum(first, l.lead)
	}
	payload, err := json.Marshal(sums)
	if err != nil {
		return nil, err
	}
	l.pace(ctx, len(sums)*sumCost)
	r, err := l.ask(ctx, cmdSums, payload)
	return r.Differ, err
}

// send offers states without their rows, and then sends the rows that the worker needs.
func (l *link) send(ctx context.Context, copies []agentreport.Copy) error {
	needRow, err := l.offer(ctx, copies)
	for err == nil && len(needRow) > 0 {
		copies, needRow, err = l.m.store.WholeCopies(ctx, needRow, rowBytes)
		if err == nil {
			_, err = l.offer(ctx, copies)
		}
	}
	return err
}

// offer sends states, and stores the later ones that the worker returns.
func (l *link) offer(ctx context.Context, copies []agentreport.Copy) (needRow []agent.ID, err error) {
	shift(copies, l.lead)
	r, err := l.ask(ctx, cmdCopies, agentreport.AppendCopies(nil, copies...))
	if err != nil {
		return nil, err
	}
	l.retryLater(r.NotYet)

	newer, err := agentreport.ParseCopies(r.Newer)
	if err != nil {
		return nil, err
	}
	shift(newer, -l.lead)
	onlyNode := ""
	if l.s.PeerIsRestricted() {
		onlyNode = l.s.Name()
	}
	needRow = slices.DeleteFunc(r.NeedRow, func(id agent.ID) bool { return id <= agent.Manager })
	return needRow, l.m.store.AdoptCopies(ctx, newer, onlyNode)
}

func shift(copies []agentreport.Copy, seconds int64) {
	for i := range copies {
		copies[i].Connection = copies[i].Shifted(seconds)
	}
}

// retryLater compares the agents' blocks again soon. The pause grows while the worker stays behind.
func (l *link) retryLater(ids []agent.ID) {
	now := time.Now()
	for _, id := range ids {
		p := l.progress[agentreport.BlockOf(id)]
		if p == nil || p.compareAt.Sub(now) <= maxRetryPause {
			continue
		}
		if p.behindAt.IsZero() {
			p.behindAt = now
		}
		pause := min(now.Sub(p.behindAt)/2, maxRetryPause)
		p.compareAt = now.Add(pause)
	}
}

// ask sends a request, and measures the worker's clock by the reply.
func (l *link) ask(ctx context.Context, command string, payload []byte) (reply, error) {
	sent := time.Now()
	text, err := l.s.Request(ctx, command, payload)
	if err != nil {
		return reply{}, err
	}
	r, err := parseReply(text)
	if err != nil {
		return reply{}, err
	}

	lead := time.Until(time.UnixMilli(r.Clock))
	drift := lead - time.Duration(l.lead)*time.Second
	if drift >= minLead || drift+time.Since(sent) <= -minLead { // a slow reply makes the clock look behind
		l.lead = int64(lead.Round(time.Second) / time.Second)
	}
	l.pace(ctx, len(payload)+len(text))
	return r, nil
}

// pace waits as long as the bytes take of this worker's part of sharedRate.
func (l *link) pace(ctx context.Context, bytes int) {
	if slices.Contains(l.m.standbys(), l.s.Name()) {
		return
	}
	sharing := l.m.pausing.Add(1)
	defer l.m.pausing.Add(-1)
	perByte := time.Duration(sharing) * (time.Second / sharedRate)
	lifecycle.Sleep(ctx, time.Duration(bytes)*perByte)
}
