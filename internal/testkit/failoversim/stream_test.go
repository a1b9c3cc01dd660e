package failoversim

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

// This file checks the stream of keys and memberships from the master to the other nodes.

// The situations in which the stream must lead a worker to the master's state.
const (
	sawGap        = "gap"        // a worker connected, and the master's journal had the edits that it had missed
	sawOverflow   = "overflow"   // the master's journal had dropped the edits that a worker had missed
	sawSnapshot   = "snapshot"   // a worker replaced its keys with the master's
	sawPieces     = "pieces"     // a worker needed several requests to fetch the master's keys
	sawCompaction = "compaction" // a worker compacted its keys because the master had
	sawDay        = "day"        // the plain worker returned after a day, with outdated keys

	sawGroupsOverflow = "overflow of groups" // the master had forgotten the changes of groups that a worker lacked
	sawGroupsPieces   = "pieces of groups"   // a repair of groups took several pieces
)

var situations = []string{sawGap, sawOverflow, sawSnapshot, sawPieces, sawCompaction, sawDay, sawGroupsOverflow, sawGroupsPieces}

// The limits of a run with settings.smallLimits.
const (
	smallJournal                   = 600 // bytes: about four edits of client.keys
	smallChunk   keysync.ChunkSize = 32
	smallBatch                     = 4 // changes of groups that the master remembers, and agents in a piece
)

// small returns limit in a run with small limits, and otherwise 0.
func small[T ~int](s *sim, limit T) T {
	if s.smallLimits {
		return limit
	}
	return 0
}

// groupSource applies smallBatch to the master's database.
type groupSource struct {
	*agentdb.Store
	sim *sim
}

func (g groupSource) MembershipChanges(since uint64) (b groupbatch.Batch, number uint64, complete bool) {
	b, number, complete = g.Store.MembershipChanges(since)
	if !g.sim.smallLimits || number-since <= smallBatch {
		return b, number, complete
	}
	g.sim.stream.count(sawGroupsOverflow)
	return groupbatch.Batch{Total: b.Total}, number, false
}

func (g groupSource) MembershipsIn(buckets *groupbatch.Buckets, after agent.ID) groupbatch.Batch {
	b := g.Store.MembershipsIn(buckets, after)
	if g.sim.smallLimits && len(b.Entries) > smallBatch {
		g.sim.stream.count(sawGroupsPieces)
		b.Entries, b.Scope.Last = b.Entries[:smallBatch], b.Entries[smallBatch-1].ID
	}
	return b
}

// stream records what the workers have been through.
type stream struct {
	mu         sync.Mutex
	situations map[string]int
	committed  map[string]bool  // the lines of client.keys that a ledger has ever had
	versions   map[version]bool // the versions of client.keys that a master has had
}

// version is one state of a Text.
type version struct {
	text     *keytable.Text
	checksum uint64
}

func (s *stream) noteVersion(text *keytable.Text) {
	v := version{text, text.Summary().Checksum}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.versions[v] = true
}

// noteRepair counts a repair as an overflow if the master's journal once had the worker's version.
func (w *worker) noteRepair(r keysync.Repair) {
	s, text := &w.sim.stream, w.dialled.Load().table.Text()
	_, _, known := text.EditsSince(r.Checksum)
	s.mu.Lock()
	defer s.mu.Unlock()
	if !known && s.versions[version{text, r.Checksum}] {
		s.situations[sawOverflow]++
	}
}

// noteLog counts the requests for keys after which another one is needed.
func (s *stream) noteLog(line []byte) {
	if _, left, ok := bytes.Cut(line, []byte(" chunks_left=")); ok && left[0] != '0' {
		s.count(sawPieces)
	}
}

func (s *stream) count(situation string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.situations[situation]++
}

// Reset implements ledger.Observer.
func (s *stream) Reset() {}

// Changed implements ledger.Observer.
func (s *stream) Changed(_, after *ledger.Record) {
	if after == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if l, ok := agentrecord.ParseLine(*after); ok {
		s.committed[l.Text.Reveal()] = true
	}
}

func (s *stream) isCommitted(line string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.committed[line]
}

// Offer implements member.Exchange, to see how far behind the worker is when it connects.
func (w *worker) Offer(*session.Session, *session.Mux) func(context.Context) {
	if edits, _, _ := w.dialled.Load().table.Text().EditsSince(w.table.Text().Summary().Checksum); len(edits) > 0 {
		w.sim.stream.count(sawGap)
	}
	return nil
}

// watchKeys returns a task that counts the snapshots and compactions since this call. It also checks
// that a master never gives the worker a key that isn't committed.
func (w *worker) watchKeys() func(context.Context) error {
	last, changed := w.table.State()
	size := last.Text.Summary().Size
	return func(ctx context.Context) error {
		for {
			select {
			case <-changed:
			case <-ctx.Done():
				return nil
			}
			var state keytable.State
			if state, changed = w.table.State(); state.Text != last.Text {
				w.snapshots.Add(1)
				w.sim.stream.count(sawSnapshot)
			} else if state.Text.Summary().Size < size {
				w.sim.stream.count(sawCompaction)
			}
			last, size = state, state.Text.Summary().Size
			for l := range state.Text.Lines() {
				if l.Kind == keytable.Live && !w.sim.stream.isCommitted(l.Text) {
					w.fail("follow the keys", fmt.Errorf("no ledger has had the line %q", l.Text))
				}
			}
		}
	}
}

// agentsOf returns a process's client.keys, and the name and groups of each agent in its database.
func agentsOf(p *process) (content map[string]string, err error) {
	l, ctx := p.opened.Load(), context.Background()
	if l == nil {
		return nil, fmt.Errorf("%s hasn't opened its home", p.name)
	}
	text, err := l.root.ReadFile(layout.Keys)
	if err != nil {
		return nil, err
	}
	content = map[string]string{layout.Keys: string(text), "table of keys": string(l.table.Text().Bytes())}
	names := map[agent.ID]string{}
	if err := l.agents.EachAgent(ctx, func(id agent.ID, name string, _ agentdb.KeyHash) { names[id] = name }); err != nil {
		return nil, err
	}
	delete(names, agent.Manager)
	groups, err := l.agents.GroupsOf(ctx, slices.Collect(maps.Keys(names)))
	for id, name := range names {
		content[id.String()] = name + " in " + strings.Join(groups[id], ",")
	}
	return content, err
}

// awaitWorkers waits until the stream alone has made the keys and memberships of all other nodes
// equal to the master's. With onlyKeys it ignores the databases.
func (s *sim) awaitWorkers(onlyKeys bool) bool {
	var difference string
	equal := s.await("all workers have the master's agents", func() bool {
		m := s.leader()
		difference = "there is no master"
		if m == nil {
			return false
		}
		want, err := agentsOf(m.process)
		for _, n := range append(s.except(m.node), s.worker) {
			if n.witness {
				continue
			}
			got, gotErr := agentsOf(n.process.Load())
			if err != nil || gotErr != nil || got[layout.Keys] != want[layout.Keys] || !onlyKeys && !maps.Equal(got, want) {
				difference = fmt.Sprintf("%s differs from %s (%v, %v):\n%s", n.name, m.name, gotErr, err, cmp.Diff(want, got))
				return false
			}
		}
		return true
	})
	if !equal {
		s.fail("%s", difference)
	}
	synctest.Wait() // watchKeys may not have counted the last change yet
	return equal
}

// workerFailures are the faults of the plain worker.
var workerFailures = []failure{
	{name: "isolate the worker", begin: func(n *node) func() { return n.cut(n.sim.nodes, true, true) }},
	{name: "mute the worker", begin: func(n *node) func() { return n.cut(n.sim.nodes, true, false) }},
	{name: "kill the worker", begin: func(n *node) func() { n.kill(); return n.restart }},
	{name: "cut the worker's power", begin: (*node).cutPower},
	{name: "delete the worker's database", begin: func(n *node) func() {
		n.kill()
		files, err := filepath.Glob(filepath.Join(n.home, databaseFile+"*"))
		check.Must(n.sim.t, err)
		for _, name := range files {
			check.Must(n.sim.t, os.Remove(name))
		}
		return n.restart
	}},
}

// leaveForADay stops the plain worker, and returns the function that brings it back a day later.
// No client may run during that call. The cluster rests too, because a day of heartbeats would
// take minutes.
func (s *sim) leaveForADay() (comeBack func()) {
	s.worker.kill()
	return func() {
		restart := s.nodes[0].killAll()
		time.Sleep(24 * time.Hour)
		restart()
		s.withClients(2, func() {
			if s.awaitCluster() {
				s.work()
			}
		})
		own, _ := os.ReadFile(filepath.Join(s.worker.home, layout.Keys)) // a missing file is outdated too
		if m := s.leader(); m != nil && !slices.Equal(own, m.table.Text().Bytes()) {
			s.stream.count(sawDay)
		}
		s.worker.restart()
	}
}

// This test brings about each situation on purpose, and checks that a worker replaces its keys only
// when it must.
func TestStream_LeadsAWorkerThroughEachSituation(t *testing.T) {
	simulate(t, 1, settings{size: 3, purge: true, wipes: true, smallLimits: true, thinkTime: 300 * time.Millisecond}, func(s *sim) {
		if !s.awaitCluster() || !s.awaitWorkers(false) {
			return
		}
		m, c := s.leader(), s.newClient(9)
		s.calm.Store(true) // no request gets a short timeout
		step := func(do func(), want ...string) {
			s.stream.mu.Lock()
			clear(s.stream.situations)
			s.stream.mu.Unlock()
			do()
			s.awaitWorkers(false)
			s.stream.mu.Lock()
			defer s.stream.mu.Unlock()
			got := s.stream.situations
			if slices.ContainsFunc(want, func(situation string) bool { return got[situation] == 0 }) || got[sawSnapshot] > 0 != slices.Contains(want, sawSnapshot) {
				s.fail("a step has caused %v instead of %q", got, want)
			}
		}
		replaceAgent := func(times int) {
			for range times {
				old, _ := s.register.last(key{agents, 1}.String())
				c.enrol(m, key{agents, 1}, old)
				time.Sleep(100 * time.Millisecond)
			}
		}
		step(func() {
			s.worker.kill()
			c.enrol(m, key{agents, 1})
			c.setGroups(m, operation{key: key{members, 1}, verb: agentdb.GroupsOverride, arg: "web"})
			s.worker.restart()
		}, sawGap)
		step(func() { replaceAgent(fixedAgents / 2) }, sawCompaction)
		step(func() {
			s.worker.kill()
			replaceAgent(5)
			for id := 2; id <= 2+smallBatch; id++ {
				c.setGroups(m, operation{key: key{members, id}, verb: agentdb.GroupsOverride, arg: "db"})
			}
			s.worker.restart()
		}, sawOverflow, sawSnapshot, sawGroupsOverflow, sawGroupsPieces)
		step(func() {
			s.worker.kill()
			check.Must(s.t, os.Remove(filepath.Join(s.worker.home, layout.Keys)))
			s.worker.restart()
		}, sawSnapshot, sawPieces)
		step(func() {
			comeBack := s.leaveForADay()
			c.enrol(m, key{agents, 2})
			comeBack()
		}, sawDay, sawSnapshot)
		s.finish()
	}).report(t)
}
