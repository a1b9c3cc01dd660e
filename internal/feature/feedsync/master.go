package feedsync

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
)

const (
	// roundPause is the pause between two rounds with a worker. It grows while they fail.
	roundPause = 5 * time.Second
	// reportWait is how long a report waits for the workers' rounds.
	reportWait = 3 * time.Second
)

// feedsDiffer means that a connected worker has other feeds of vulnerabilities than the master, so
// that its alerts may disagree with the master's answers (docs/reference/vulnerabilities.md#copies).
var feedsDiffer = status.Declaration{
	Name:     "feeds-differ:",
	Subject:  "NODE",
	Severity: status.Warning,
	Title:    "A node lacks the master's feeds of vulnerabilities",
}

var errUntrusted = errors.New("the master takes no feed from a plain worker")

// Master is the master's end of the exchange. It sends all requests, so a worker can't push a feed.
type Master struct {
	supplier *Supplier
	store    *Store
	cluster  *fanout.Cluster
	peers    fanout.Peers[peer]
	taking   sync.Mutex // held while the master fetches files, so that it takes each from one worker
}

// peer is a connected worker.
type peer struct {
	session  *session.Session
	asks     chan chan<- error      // each message asks for a round, and takes its outcome
	outdated atomic.Pointer[string] // how its release of Testudo makes its feeds differ; may be nil
}

// NewMaster makes a node's own setting the cluster's. The caller runs the Supplier.
func NewMaster(s *Supplier, cluster *fanout.Cluster) *Master {
	s.Store.setRole(true)
	return &Master{supplier: s, store: s.Store, cluster: cluster}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	answer := func(ctx context.Context, r Request) (Answer, error) {
		if s.PeerIsRestricted() && r.Op != OpList {
			return Answer{}, errcode.RunOnMasterOrLogIn(m.cluster.Self)
		}
		return m.Handle(ctx, r)
	}
	fanout.HandleSlow(mux, Command.Name, maxMessage, operator.Handle(Command, answer))

	return func(ctx context.Context) {
		p := &peer{session: s, asks: make(chan chan<- error)}
		remove := m.peers.Add(s.Name(), p)
		defer remove()
		if s.WaitPeerHas(ctx, feature) {
			m.serve(ctx, p)
		}
		<-ctx.Done()
	}
}

func (p *peer) send(ctx context.Context, r Request) (Answer, error) {
	return fanout.Call(ctx, p.session, nodeCommand, r, maxMessage)
}

// serve runs a round with a worker after each change, and at intervals while scanning is on.
func (m *Master) serve(ctx context.Context, p *peer) {
	health := m.supplier.Health.Scope()
	defer health.ClearOwn()
	var outcome chan<- error
	backoff := retry.Policy{First: roundPause, Max: 2 * time.Minute}.Start()
	for {
		v := m.store.view()
		err := m.round(ctx, p, v)
		tick := v.tick(roundPause)
		if err == nil {
			backoff.Reset()
			health.ClearOwn()
		} else {
			tick = time.After(backoff.Next())
		}
		isRelevant := v.whyOff == "" || errors.Is(err, errUntrusted)
		if err != nil && isRelevant && ctx.Err() == nil {
			raiseDifference(health, p.session.Name(), err)
		}
		if outcome != nil {
			outcome <- err
			outcome = nil
		}
		select {
		case <-ctx.Done():
			return
		case outcome = <-p.asks:
		case <-v.changed:
		case <-tick:
		}
	}
}

func raiseDifference(health *status.Board, node string, err error) {
	remedy := "Check that node's disk and log. The master keeps trying."
	if errors.Is(err, errUntrusted) {
		remedy = "Give the master current feeds with 'testudo vulnerabilities update' or 'testudo vulnerabilities import FILE'."
	}
	detail := fmt.Sprintf("The feeds of %s differ from the master's: %s.", node, logging.Printable(err.Error()))
	health.Raise(feedsDiffer.For(node), detail, remedy)
}

// round tells a worker the master's choice, and makes their files equal.
func (m *Master) round(ctx context.Context, p *peer, v *view) error {
	answer, err := p.send(ctx, Request{Op: OpBegin, Choice: v.master, Removed: v.removed})
	if err != nil || v.master == unsupplied {
		return err
	}
	if len(answer.Editions) > maxFeeds || len(answer.Removed) > maxFeeds {
		return fmt.Errorf("it lists more than %d feeds", maxFeeds)
	}
	if !p.session.PeerIsRestricted() {
		if err := m.store.adoptRemovals(answer.Removed); err != nil {
			return err
		}
	}
	if !v.master.spreadsFeeds() {
		return nil
	}

	// A later version of Testudo may know more kinds of feeds, and an earlier one fewer.
	theirs := answer.Editions.filter(func(name feed.Name, _ Edition) bool { return checkName(name) == nil })
	v = m.store.view()
	p.outdated.Store(new(describeOutdated(p.session.Name(), v, &answer)))
	known := v.present.filter(func(name feed.Name, _ Edition) bool { return answer.knows(name) })
	giveErr := m.give(ctx, p, known.laterThan(theirs), theirs)
	takeErr := m.take(ctx, p, theirs.laterThan(v.removed)) // also after an error, because it moves other files
	return cmp.Or(giveErr, takeErr)
}

// describeOutdated says how the feeds of a worker with an earlier release differ, or returns "".
func describeOutdated(node string, v *view, theirs *Answer) string {
	unknown := slices.DeleteFunc(v.present.names(), theirs.knows)
	kept := v.removed.laterThan(theirs.Editions).filter(func(name feed.Name, _ Edition) bool { return theirs.Editions.has(name) })
	var effects []string
	if len(unknown) > 0 {
		effects = append(effects, fmt.Sprintf("doesn't scan with %s", unknown))
	}
	if len(kept) > 0 && theirs.isOf04() {
		effects = append(effects, fmt.Sprintf("keeps the removed %s", kept.names()))
	}
	if len(effects) == 0 {
		return ""
	}
	return fmt.Sprintf("Until its upgrade, %s %s.", node, strings.Join(effects, ", and "))
}

func (c choice) spreadsFeeds() bool { return c == on || c == afterImport }

// give sends the master's later editions to a worker.
func (m *Master) give(ctx context.Context, p *peer, later, theirs Editions) error {
	if len(later) == 0 {
		return nil
	}
	upload := rand.Text()
	if err := copyFiles(ctx, m.store.transfer, p.send, upload, later.without(theirs)); err != nil {
		return err
	}
	_, err := p.send(ctx, Request{Op: OpInstall, Upload: upload, Editions: later})
	return err
}

// take fetches a worker's later editions. A restricted worker can only return a file that the master
// has lost, because the master knows its digest.
func (m *Master) take(ctx context.Context, p *peer, theirs Editions) error {
	if len(theirs.laterThan(m.store.view().present)) == 0 {
		return nil
	}
	m.taking.Lock()
	defer m.taking.Unlock()
	v := m.store.view()
	later := theirs.laterThan(v.present)
	wanted := later
	if p.session.PeerIsRestricted() {
		wanted = v.lost.filter(func(name feed.Name, e Edition) bool { return e.Digest == later[name].Digest })
	}
	upload := rand.Text()
	if err := copyFiles(ctx, p.send, m.store.transfer, upload, wanted.without(v.present)); err != nil {
		return err
	}
	if err := m.store.adopt(upload, wanted); err != nil {
		return err
	}
	if left := later.without(wanted).without(v.present); len(left) > 0 {
		return fmt.Errorf("it has later editions of %s, and %w", left.names(), errUntrusted)
	}
	return nil
}

// Handle answers an operator's request.
func (m *Master) Handle(ctx context.Context, r Request) (Answer, error) {
	if r.Op != OpList {
		return m.supplier.handle(ctx, r)
	}
	m.store.refresh()
	outdated, gaps := m.confirm(ctx) // first, because the rounds may bring files
	answer, err := m.supplier.handle(ctx, r)
	if answer.Report.IsScanning {
		answer.Report.MissingNodes = gaps
		answer.Report.Nodes = stragglers(gaps)
		answer.Report.Outdated = outdated
	}
	return answer, err
}

// confirm runs a round with each worker. It returns sentences about the workers with an earlier release,
// and the nodes that may lack the master's feeds.
func (m *Master) confirm(ctx context.Context) (outdated []string, gaps []fanout.Gap) {
	sentences, gaps := fanout.Ask(ctx, m.cluster, fanout.Question[string]{
		Feature: feature,
		Timeout: reportWait,
		Only:    func(node string) bool { return node != m.cluster.Self },
		Worker: func(ctx context.Context, s *session.Session) (string, error) {
			p := m.peers.Get(s.Name())
			if p == nil {
				return "", fanout.ErrAbsent
			}
			err := p.awaitRound(ctx)
			if sentence := p.outdated.Load(); sentence != nil {
				return *sentence, err
			}
			return "", err
		},
	})
	for _, sentence := range sentences {
		if sentence != "" {
			outdated = append(outdated, sentence)
		}
	}
	sort.Strings(outdated)
	return outdated, gaps
}

// awaitRound asks for a new round with a worker, and returns its outcome.
func (p *peer) awaitRound(ctx context.Context) error {
	outcome := make(chan error, 1)
	select {
	case p.asks <- outcome:
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case err := <-outcome:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// stragglers says what the gaps mean for the feeds.
func stragglers(gaps []fanout.Gap) []Straggler {
	list := make([]Straggler, len(gaps))
	for i, gap := range gaps {
		list[i] = Straggler{Name: gap.Node, Reason: gap.Detail}
		switch gap.Reason {
		case fanout.Absent:
			list[i].Reason += ", and gets them when it returns"
		case fanout.TimedOut:
			list[i].Reason = "it hasn't confirmed them yet"
			list[i].IsPending = true
		}
	}
	return list
}
