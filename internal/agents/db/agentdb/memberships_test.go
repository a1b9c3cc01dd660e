package agentdb

import (
	"errors"
	"fmt"
	"iter"
	"runtime"
	"strings"
	"testing"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// fleetOf returns a roster of n connected agents.
func fleetOf(n int) *roster {
	r := new(roster)
	for i := 1; i <= n; i++ {
		r.apply([]*record{{
			id: agent.ID(i), name: fmt.Sprint("host-", i), ip: fmt.Sprintf("10.%d.%d.%d", i>>16, i>>8&255, i&255), hasIP: true, addedAt: 1,
			status: agent.Active, node: fmt.Sprint("w", i%5), group: fmt.Sprint("default,g", i%50), grouped: true,
		}}, nil, nil)
	}
	return r
}

func TestRoster_TakesUnder100BytesAnAgent(t *testing.T) {
	const agents = 50_000
	before := liveBytes()
	r := fleetOf(agents)
	if each := float64(liveBytes()-before) / agents; each >= 100 {
		t.Errorf("an agent takes %.1f bytes", each)
	}
	runtime.KeepAlive(r)
}

// A removal and a change touch one block, and searches for pending work skip the others.
func TestRoster_AChangeTouchesOneBlock(t *testing.T) {
	r := fleetOf(20 * blockSize)
	last := &r.blocks[len(r.blocks)-2].entries[0]
	r.apply([]*record{{id: 700, syncreq: true, syncDirty: true, groupsPending: true}}, []agent.ID{3}, nil)
	if b, e := r.find(19 * blockSize); e != last || b.id(e) != 19*blockSize {
		t.Error("a later agent has moved")
	}
	for _, flag := range []trait{traitSyncreq, traitSyncDirty, traitGroupsPending, traitUnknownTime} {
		read := 0
		for _, b := range r.blocks {
			if b.mayHave(flag) {
				read++
			}
		}
		if read != 1 {
			t.Errorf("a search for flag %d reads %d blocks", flag, read)
		}
	}
}

func TestRoster_KeepsOversizedValues(t *testing.T) {
	r := new(roster)
	for _, name := range []string{"short", strings.Repeat("n", 70_000), "short again"} {
		r.apply([]*record{{id: 1, name: name, ip: "192.0.2.1", addedAt: 5}}, nil, nil)
		if c, _ := r.get(1); c.name != name || c.ip != "192.0.2.1" || c.addedAt != 5 {
			t.Errorf("a name of %d bytes came back with %d, address %q", len(name), len(c.name), c.ip)
		}
	}
	if len(r.oversized) != 0 {
		t.Error("the long name is still in memory")
	}
}

// countingLease counts the memberships that are read from a ledger.
type countingLease struct {
	ledger.Lease
	read int
}

func (l *countingLease) Get(table ledger.Table, key string) (ledger.Record, bool) {
	if table == ledger.Members {
		l.read++
	}
	return l.Lease.Get(table, key)
}

func (l *countingLease) All(table ledger.Table) iter.Seq[ledger.Record] {
	if table == ledger.Members || table == ledger.Keys {
		l.read += 1 << 20
	}
	return l.Lease.All(table)
}

func TestLead_ReadsOnlyTheBucketsThatDiffer(t *testing.T) {
	var l ledgertest.Ledger
	ctx, s := t.Context(), eligibleNode(t, "default", "web")
	l.Feed().Observe(ledger.Members, s.MembersObserver())
	addAgent(t, s, 4098, "in the bucket of agent 2")
	for _, id := range []agent.ID{1, 2, 3, 4098} {
		check.Must(t, join(ctx, s, id, "default"))
	}
	lease := lead(t, s, &l)
	takeOver := func(want int) {
		t.Helper()
		s.Follow()
		next := &countingLease{Lease: l.Elect()}
		check.Must(t, s.Lead(ctx, next))
		if next.read != want {
			t.Errorf("the takeover read %d memberships, want %d", next.read, want)
		}
	}
	check.Must(t, lease.Commit(ctx, agentrecord.SetGroups(2, "web")))
	takeOver(2)
	wantGroups(t, s, "[default web] map[001:default 002:web 003:default 4098:default]")
	takeOver(0)
}

func TestStoreMemberships_BoundsTheWaiting(t *testing.T) {
	s := eligibleNode(t, "default")
	s.maxWaitingBytes = 3 * waitingOverhead
	store := func(id agent.ID, groups string) error {
		_, err := s.StoreMemberships(t.Context(), groupbatch.Batch{Entries: []groupbatch.Entry{{ID: id, Groups: groups}}}, nil)
		return err
	}
	check.Must(t, errors.Join(store(10, "default"), store(11, "default"), store(12, "default")))
	if err := store(13, "default"); !errors.Is(err, errTooManyWaiting) {
		t.Errorf("one too many: %v", err)
	}
	check.Must(t, errors.Join(store(1, "default"), store(10, ""), store(13, "default")))
	check.Must(t, s.Lead(t.Context(), nil))
	if n, _ := s.Waiting(); n != 0 || !errors.Is(store(2, "default"), errNotWorker) {
		t.Errorf("a master has %d waiting memberships, or accepts a batch", n)
	}
	checkRoster(t, s)
}

// After SQL has changed the table "belongs", the counts aren't used until the rows agree with it.
func TestCheckMemberships_FollowsTheTable(t *testing.T) {
	ctx, s := t.Context(), eligibleNode(t, "default", "web")
	check.Must(t, join(ctx, s, 1, "default"))
	_, err := s.SQL(ctx, "UPDATE belongs SET id_group = (SELECT max(id) FROM `group`)", true)
	check.Must(t, err)
	if _, ok := s.GroupSizes(); ok {
		t.Error("the outdated counts are trusted")
	}
	check.Must(t, s.CheckMemberships(ctx))
	if sizes, ok := s.GroupSizes(); !ok || fmt.Sprint(sizes) != "map[web:1]" {
		t.Errorf("counts %v, trusted: %t", sizes, ok)
	}
	checkRoster(t, s)
}

// FollowAgents inserts many rows with one statement, together with the memberships that wait for
// them. It skips agents that exist or are repeated.
func TestFollowAgents_StoresWaitingMemberships(t *testing.T) {
	const last = 2*rowsAtOnce + 10
	ctx, s := t.Context(), eligibleNode(t, "default", "web")
	var batch groupbatch.Batch
	rows := []NewAgent{{ID: 5, Name: "first"}}
	for id := agent.ID(1); id <= last; id++ {
		batch.Entries = append(batch.Entries, groupbatch.Entry{ID: id, Groups: []string{"web,default", "", "missing"}[id%3]})
		rows = append(rows, NewAgent{ID: id, Name: "later", InternalKey: ptr(id.String())})
	}
	total, err := s.StoreMemberships(ctx, batch, nil)
	check.Must(t, errors.Join(err, s.FollowAgents(ctx, rows)))
	checkRoster(t, s)
	if got := dump(t, s, "SELECT count(*) AS n, (SELECT name FROM agent WHERE id = 5) AS five FROM belongs"); got != fmt.Sprintf(`[{"n":%d,"five":"first"}]`, last/3*2) {
		t.Errorf("memberships: %s", got)
	}
	if n, _ := s.Waiting(); n != (last+1)/3 || s.MembershipSums().Total() != total || s.Size() != last+1 {
		t.Errorf("%d of %d agents wait; the total has changed: %t", n, s.Size(), s.MembershipSums().Total() != total)
	}
}
