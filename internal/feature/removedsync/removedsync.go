// Package removedsync merges the nodes' records of removed agents
// (docs/internals/formats.md#the-table-of-removed-agents).
//
// The master compares checksums with a worker when it connects, and after a change on either node.
// Records go both ways, so a restored master gets back the records that are newer than its backup.
package removedsync

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"time"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/wakeup"
)

const (
	feature    = "removed"
	cmdSums    = "t_rm_sums"  // from the master; the reply is a checksum for each key
	cmdMerge   = "t_rm_merge" // from the master: its records, or null; the reply has the records that still differ
	cmdChanged = "t_rm_new"   // from a worker: its table has changed

	batchSize  = 64 // records in one cmdMerge
	maxMessage = 2 * removedagents.MaxBytes

	pause     = 200 * time.Millisecond // a burst of removals shares a round
	retryTime = 5 * time.Second
)

// Master is the master's end of the exchange.
type Master struct {
	Table *removedagents.Table
	Log   *slog.Logger // may be nil
}

// Offer implements member.Exchange.
func (m Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	hasNews := make(chan struct{}, 1)
	mux.HandleLate(cmdChanged, func(_ context.Context, _ *session.Session, _ []byte, respond func(session.Reply, error)) {
		wakeup.Notify(hasNews)
		respond(session.OK(""), nil)
	})
	return func(ctx context.Context) {
		if !s.WaitPeerHas(ctx, feature) {
			return
		}
		var failures logging.Recurring
		for ctx.Err() == nil {
			changed := m.Table.Changed()
			if err := m.round(ctx, s); err != nil {
				if lifecycle.Sleep(ctx, retryTime) { // otherwise the session has ended
					failures.Fail(logging.OrDiscard(m.Log), slog.LevelWarn,
						"Can't exchange the groups of removed agents with a worker, so its searches may lack their alerts; retrying.",
						slog.String("node", s.Name()), slog.Any("error", err))
				}
				continue
			}
			lifecycle.Sleep(ctx, pause)
			select {
			case <-ctx.Done():
			case <-changed:
			case <-hasNews:
			}
		}
	}
}

// round exchanges the records that differ.
func (m Master) round(ctx context.Context, s *session.Session) error {
	theirs, err := ask[map[string]uint64](ctx, s, cmdSums, nil)
	if err != nil {
		return err
	}
	from := removedagents.Worker
	if s.PeerIsRestricted() {
		from = removedagents.RestrictedWorker
	}
	ours := m.Table.Records()
	keys := differing(m.Table.Sums(), theirs)
	for first := 0; first < len(keys); first += batchSize {
		batch := ledger.Records{}
		for _, key := range keys[first:min(first+batchSize, len(keys))] {
			batch[key] = ours[key]
		}
		news, err := ask[ledger.Records](ctx, s, cmdMerge, batch)
		if err != nil {
			return err
		}
		if err := m.Table.Merge(ctx, news, from); err != nil {
			return err
		}
	}
	return nil
}

// differing returns the keys whose checksums differ, or that only one side has.
func differing(ours, theirs map[string]uint64) []string {
	keys := map[string]uint64{}
	maps.Copy(keys, ours)
	maps.Copy(keys, theirs)
	maps.DeleteFunc(keys, func(key string, _ uint64) bool { return ours[key] == theirs[key] })
	return sorted.Keys(keys)
}

func ask[T any](ctx context.Context, s *session.Session, command string, records ledger.Records) (answer T, err error) {
	payload, _ := json.Marshal(records) // can't fail
	reply, err := fanout.Send(ctx, s, command, payload, maxMessage)
	if err != nil {
		return answer, err
	}
	err = json.Unmarshal(reply, &answer)
	return answer, err
}

// Worker is a worker's end of the exchange.
type Worker struct{ Table *removedagents.Table }

// Offer implements member.Exchange.
func (w Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.HandleLate(cmdSums, session.InBackground(2, maxMessage, w.sums))
	mux.HandleLate(cmdMerge, session.InBackground(2, maxMessage, w.merge))
	changed := w.Table.Changed()
	return func(ctx context.Context) {
		for s.PeerHas(feature) && wakeup.Wait(ctx, changed) && lifecycle.Sleep(ctx, pause) {
			changed = w.Table.Changed()
			_, _ = s.Request(ctx, cmdChanged, nil) // the next change or session makes up for a failure
		}
	}
}

func (w Worker) sums(context.Context, []byte) ([]byte, error) { return json.Marshal(w.Table.Sums()) }

// merge applies the master's records, and returns this node's records that still differ from the master's.
func (w Worker) merge(ctx context.Context, payload []byte) ([]byte, error) {
	var asked ledger.Records
	if err := json.Unmarshal(payload, &asked); err != nil {
		return nil, err
	}
	masters := maps.Clone(asked)
	maps.DeleteFunc(masters, func(_ string, value []byte) bool { return value == nil })
	if err := w.Table.Merge(ctx, masters, removedagents.Master); err != nil {
		return nil, err
	}
	news := w.Table.Records()
	maps.DeleteFunc(news, func(key string, value []byte) bool {
		theirs, isAsked := asked[key]
		return !isAsked || bytes.Equal(value, theirs)
	})
	return json.Marshal(news)
}
