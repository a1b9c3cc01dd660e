package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"
	"time"

	"testudo/internal/cluster/election/replica/content"
	"testudo/internal/files/manifest"
	"testudo/internal/platform/logging"
)

// collectInterval is the time between two deletions of unreferenced contents.
const collectInterval = 5 * time.Minute

type digest = manifest.Digest

// leaseContents implements ledger.Contents.
type leaseContents struct{ in *instance }

func (c leaseContents) Put(d digest, r io.Reader) error { return c.in.r.contents.Put(d, r) }

func (c leaseContents) Open(ctx context.Context, d digest) (io.ReadCloser, error) {
	if err := c.in.fetch(ctx, []digest{d}); err != nil {
		return nil, err
	}
	return c.in.r.contents.Open(d)
}

func (r *Replica) withContents(ctx context.Context, s server, digests []digest, transfer func(context.Context, net.Conn, []digest) error) error {
	conn, err := dial(ctx, r.cfg.Net, s.Address, ProtocolContents, dialTimeout)
	if err != nil {
		return fmt.Errorf("%s: %w", s.name(), err)
	}
	defer conn.Close()
	// Otherwise one node's copy could count for two voters.
	if name := r.cfg.Net.PeerName(conn); name != s.name() {
		return fmt.Errorf("%s: its address %s leads to node %q", s.name(), s.Address, name)
	}
	if err := transfer(ctx, conn, digests); err != nil {
		return fmt.Errorf("%s: %w", s.name(), err)
	}
	return nil
}

// spreadAndLock returns when a majority of the voters has the contents on disk. On success
// the caller holds the lock l.voters.
func (l *leadership) spreadAndLock(ctx context.Context, digests []digest) error {
	for {
		voters, start := votersOf(l.in.servers()), time.Now()
		if err := l.in.fetch(ctx, digests); err != nil {
			return err
		}
		if err := l.in.spread(ctx, digests, voters); err != nil {
			return err
		}
		if err := l.acquire(ctx, l.voters); err != nil {
			return err
		}
		// Start over if the voters have changed, or if the transfer took so long that a
		// node may have garbage-collected the first contents.
		if slices.Equal(voters, votersOf(l.in.servers())) && time.Since(start) < collectInterval/2 {
			return nil
		}
		l.voters.release()
	}
}

// spread replicates the contents, and returns once a majority of voters has them on disk.
// This node must be one of the voters. The other members fetch the contents after the
// commit.
func (in *instance) spread(ctx context.Context, digests []digest, voters []server) error {
	if err := in.r.contents.Sync(digests...); err != nil {
		return err
	}
	needed := len(voters) / 2
	others := slices.DeleteFunc(slices.Clone(voters), withID(in.id.serverID()))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(others))
	for _, s := range others {
		go func() { results <- in.r.withContents(ctx, s, digests, in.r.contents.Send) }()
	}
	var failures error
	for range others {
		if err := <-results; err != nil {
			failures = errors.Join(failures, err)
		} else {
			needed--
			if needed == 0 {
				cancel()
			}
		}
	}
	if needed > 0 {
		return failures
	}
	return nil
}

// fetch copies the contents that this node lacks from the other members.
func (in *instance) fetch(ctx context.Context, digests []digest) error {
	return in.r.fetchFrom(ctx, in.sources(), digests)
}

// fetchFrom is like fetch, but copies from the given sources. The error matches
// content.ErrMissing only if all sources have answered.
func (r *Replica) fetchFrom(ctx context.Context, sources []server, digests []digest) error {
	lacking := slices.DeleteFunc(slices.Clone(digests), r.contents.Has)
	if len(lacking) == 0 {
		return nil
	}
	var failures error
	for _, s := range sources {
		err := r.withContents(ctx, s, lacking, r.contents.Fetch)
		if err == nil || ctx.Err() != nil {
			return err
		}
		if !errors.Is(err, content.ErrMissing) {
			failures = errors.Join(failures, err)
		}
	}
	if failures == nil {
		return content.ErrMissing
	}
	return failures
}

// sources returns the other members, beginning with the leader and the members in contact
// with it.
func (in *instance) sources() []server {
	leader, _ := in.leader()
	term := in.leadingTerm()
	var likely, rest []server
	for _, s := range in.servers() {
		switch {
		case s.ID == in.id.serverID():
		case s.ID == leader.ID || term != 0 && in.transport.isReachable(s.ID, term):
			likely = append(likely, s)
		default:
			rest = append(rest, s)
		}
	}
	return append(likely, rest...)
}

// keepContents fetches the contents that applied records refer to, and deletes the others.
func (in *instance) keepContents() {
	var fetching, collecting logging.Recurring
	ticker := time.NewTicker(collectInterval)
	defer ticker.Stop()
	var retry <-chan time.Time
	for failures := 0; ; {
		select {
		case <-in.ctx.Done():
			return
		case <-ticker.C:
			if err := in.collect(); err != nil {
				collecting.Fail(in.cfg.Log, slog.LevelWarn, "Can't delete replicated files that are no longer needed", slog.Any("error", err))
			}
			continue
		case <-in.machine.newWants:
		case <-retry:
		}
		err := in.fetchWanted()
		if err == nil {
			retry, failures = nil, 0
			fetching.Recovered(in.cfg.Log, "This node has all replicated files again")
			continue
		}
		// Don't log the first failures. They are normal while the log is replayed, because
		// old entries refer to files that were replaced long ago.
		failures++
		retry = time.After(min(time.Duration(failures)*retryDelay, 5*time.Second))
		if failures > 5 && in.ctx.Err() == nil {
			fetching.Fail(in.cfg.Log, slog.LevelWarn, "Can't copy replicated files from the other masters; retrying", slog.Any("error", err))
		}
	}
}

func (in *instance) fetchWanted() error {
	store := in.r.contents
	if slices.ContainsFunc(in.machine.wants(), func(d digest) bool { return !store.Has(d) }) {
		in.machine.named()
	}
	wanted := in.machine.wants()
	err := in.fetch(in.ctx, wanted)
	present := slices.DeleteFunc(wanted, func(d digest) bool { return !store.Has(d) })
	if len(present) == 0 {
		return err
	}
	if err := store.Sync(present...); err != nil {
		return err
	}
	for _, d := range present {
		in.machine.satisfy(d)
	}
	return err
}

func (in *instance) collect() error {
	// Delete nothing while there is no leader or this node lags behind. Many entries may
	// then be unapplied, and they may refer to contents too.
	applied, _ := in.machine.progress()
	if _, ok := in.leader(); !ok || applied+trailingEntries < in.raft.LastIndex() {
		return nil
	}
	named := in.machine.named()
	return in.r.contents.Collect(func(d digest) bool { return named[d] })
}
