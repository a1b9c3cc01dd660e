package ingesttoken

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// retryTime is the pause after a copy of the table couldn't be updated.
const retryTime = 5 * time.Second

// MasterConfig configures a Master.
type MasterConfig struct {
	Node
	Cluster *fanout.Cluster
	Lease   ledger.Lease // nil on a fixed master
}

// Master is the master's end of the exchange.
type Master struct {
	cfg    MasterConfig
	links  fanout.Peers[link]
	damage error // why a fixed master has no tokens; it then leaves its workers' copies alone
}

// link is the connection to one worker.
type link struct {
	session *session.Session
	sending sync.Mutex // keeps an older table from overtaking a newer one
}

// NewMaster returns a Master. An elected one first merges the ledger and its own copy.
func NewMaster(ctx context.Context, cfg MasterConfig) (*Master, error) {
	m := &Master{cfg: cfg}
	if own, _ := cfg.Table.current(); cfg.Lease == nil && own == nil && cfg.Table.failure != nil {
		m.damage = fmt.Errorf("%w. %s", cfg.Table.failure, repairAdvice)
		return m, nil //nolint:nilerr // the node must start; the commands for senders report the damage
	}
	err := m.change(ctx, func(all tokens) error {
		lacksReceipt := func(t token) bool { return t.Receipt == "" } // on a promoted worker
		for hash, t := range all.where(lacksReceipt) {
			t.Receipt = rand.Text()
			all[hash] = t
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("take over the senders' tokens: %w", err)
	}
	return m, nil
}

// Run answers this node's questions about unknown tokens until ctx ends. It also repeats a failed
// save of an elected master's copy.
func (m *Master) Run(ctx context.Context) error {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	t := m.cfg.Table
	tasks.Go(func() { t.consult(ctx, m.isWrong) })
	for m.damage == nil && lifecycle.WaitTick(ctx, retryTime) {
		t.writing.Lock()
		if t.failure != nil {
			own, _ := t.current()
			_ = t.follow(own) // it raises a condition
		}
		t.writing.Unlock()
	}
	return nil
}

// isWrong implements judge. A deposed master could lack a new token, so it confirms its term.
func (m *Master) isWrong(ctx context.Context, hash string) bool {
	all, _ := m.cfg.Table.current()
	if _, isKnown := all[hash]; isKnown || m.damage != nil {
		return false
	}
	return m.cfg.Lease == nil || m.cfg.Lease.Commit(ctx) == nil
}

// change lets edit modify a copy of the tokens, and stores the result.
func (m *Master) change(ctx context.Context, edit func(tokens) error) error {
	t := m.cfg.Table
	t.writing.Lock()
	defer t.writing.Unlock()
	own, _ := t.current()
	committed := m.committed()
	next := committed.merged(own)
	if err := edit(next); err != nil {
		return err
	}
	if m.cfg.Lease == nil {
		if err := t.save(next); err != nil {
			return err
		}
		t.set(next)
		return nil
	}
	if changes := difference(committed, next); len(changes) > 0 {
		if err := m.cfg.Lease.Commit(ctx, changes...); err != nil {
			return err
		}
	}
	_ = t.follow(next) // the ledger has the change, and Run repeats a failed save
	return nil
}

// committed returns the tokens in the ledger, or none on a fixed master.
func (m *Master) committed() tokens {
	all := tokens{}
	if m.cfg.Lease == nil {
		return all
	}
	for r := range m.cfg.Lease.All(ledger.Senders) {
		var t token
		if json.Unmarshal(r.Value, &t) == nil {
			all[r.Key] = t
		}
	}
	return all
}

func difference(old, next tokens) (changes []ledger.Change) {
	for hash, t := range next {
		if t != old[hash] {
			value, _ := json.Marshal(t) // can't fail
			changes = append(changes, ledger.Put(ledger.Senders, hash, value))
		}
	}
	for hash := range old {
		if _, isKept := next[hash]; !isKept {
			changes = append(changes, ledger.Delete(ledger.Senders, hash))
		}
	}
	return changes
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	answer := func(ctx context.Context, hash []byte) ([]byte, error) {
		return strconv.AppendBool(nil, m.isWrong(ctx, string(hash))), nil
	}
	mux.HandleLate(cmdIsWrong, session.InBackground(checksPerSecond, 2*sha256.Size, answer))

	return func(ctx context.Context) {
		l := &link{session: s}
		remove := m.links.Add(s.Name(), l)
		defer remove()
		if s.WaitPeerHas(ctx, feature) && m.damage == nil {
			m.keepInSync(ctx, l)
		}
		<-ctx.Done()
	}
}

// keepInSync sends the tokens to a worker now and after each change, until ctx ends.
func (m *Master) keepInSync(ctx context.Context, l *link) {
	for ctx.Err() == nil {
		_, changed := m.cfg.Table.current()
		var retry <-chan time.Time
		if state, err := m.send(ctx, l); err != nil || state.Unsaved {
			retry = time.After(retryTime)
		}
		wakeup.WaitUntil(ctx, changed, retry)
	}
}

// send gives a worker the tokens, and takes over the removals that only the worker knows.
func (m *Master) send(ctx context.Context, l *link) (state workerState, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	l.sending.Lock()
	defer l.sending.Unlock()
	all, _ := m.cfg.Table.current()
	if l.session.PeerIsRestricted() {
		all = withoutReceipts(all)
	}
	payload, _ := json.Marshal(all) // can't fail
	reply, err := fanout.Send(ctx, l.session, cmdTokens, payload, maxMessage)
	if err != nil {
		return state, err
	}
	if json.Unmarshal(reply, &state) != nil {
		return workerState{}, fanout.ErrMalformed
	}

	if len(state.Receipts) == 0 {
		return state, nil
	}
	return state, m.change(ctx, func(all tokens) error {
		for hash, t := range all.where(token.isValid) {
			receipt, isRemoved := state.Receipts[hash]
			isCredible := receipt == t.Receipt || !l.session.PeerIsRestricted()
			if isRemoved && isCredible {
				all.remove(hash)
				m.cfg.Log.Info("A worker knows that a sender's token was removed; the token ends again.",
					slog.String("sender", t.Name))
			}
		}
		return nil
	})
}

// withoutReceipts returns a copy in which only the removed tokens have their receipts.
func withoutReceipts(all tokens) tokens {
	hidden := all.removed()
	for hash, t := range all.where(token.isValid) {
		t.Receipt = ""
		hidden[hash] = t
	}
	return hidden
}
