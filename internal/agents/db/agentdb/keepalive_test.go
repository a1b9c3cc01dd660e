package agentdb

import (
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func TestAgentState(t *testing.T) {
	s := start(t)
	ctx := t.Context()
	expect := func(step string, want AgentState) {
		t.Helper()
		if got, err := s.AgentState(ctx, 1, "w1"); err != nil || got != want {
			t.Errorf("%s: got %+v, %v, want %+v", step, got, err, want)
		}
	}
	data := Data{ID: 1, NodeName: new("w1"), ConnectionStatus: new("active"), GroupConfigStatus: new("synced"), Version: new("Wazuh v4.7.5")}
	expect("unknown agent", AgentState{})
	check.Must(t, s.InsertGroup(ctx, "default"))
	check.Must(t, s.InsertAgent(ctx, NewAgent{ID: 1, Name: "a"}))
	expect("enrolled", AgentState{Known: true})
	check.Must(t, s.SetGroups(ctx, GroupChange{Mode: GroupsOverride, Sync: synced, Data: []AgentGroups{{ID: 1, Groups: []string{"default"}}}}))
	check.Must(t, s.UpdateKeepalive(ctx, 1, "active", syncReq))
	expect("active without a report", AgentState{Known: true, Groups: "default"})
	check.Must(t, s.UpdateData(ctx, data))
	expect("reported", AgentState{Known: true, Groups: "default", UpToDate: true})
	check.Must(t, s.UpdateKeepalive(ctx, 1, "pending", syncReq))
	expect("pending", AgentState{Known: true, Groups: "default"})
	check.Must(t, s.UpdateData(ctx, data))
	data.NodeName = new("m1")
	check.Must(t, s.UpdateData(ctx, data))
	expect("at another node", AgentState{Known: true, Groups: "default"})
	check.Must(t, s.UpdateArrival(ctx, 1, "w1", syncReq))
	expect("back", AgentState{Known: true, Groups: "default"})
	if r, _ := s.roster.get(1); r.node != "w1" || r.status != agent.Pending || !r.syncreq {
		t.Errorf("after its arrival the agent is %s at %s", r.status, r.node)
	}
}

func seenAt(at time.Time, ids ...agent.ID) []Seen {
	agents := make([]Seen, len(ids))
	for i, id := range ids {
		agents[i] = Seen{id, at}
	}
	return agents
}

func TestUpdateSeen(t *testing.T) {
	s := start(t)
	ctx := t.Context()
	for id, status := range map[agent.ID]string{1: "active", 2: "disconnected", 3: "pending"} {
		if err := s.InsertAgent(ctx, NewAgent{ID: id, Name: id.String()}); err != nil {
			t.Fatal(err)
		}
		if err := s.UpdateConnectionStatus(ctx, id, status, synced, 0); err != nil {
			t.Fatal(err)
		}
	}
	arrived := time.Now().Add(-time.Minute)
	check.Must(t, s.UpdateSeen(ctx, seenAt(arrived, 1, 2, 3, 4), syncReq))
	check.Must(t, s.UpdateSeen(ctx, seenAt(arrived.Add(-time.Minute), 1), syncReq))
	if r, _ := s.roster.get(1); r.keepalive != arrived.Unix() {
		t.Errorf("the keep-alive is %d, want its latest arrival, %d", r.keepalive, arrived.Unix())
	}
	for id, want := range map[agent.ID]bool{1: true, 2: false, 3: false} {
		r, _ := s.roster.get(id)
		if seen := r.keepalive != nullTime; seen != want || r.syncreq != want {
			t.Errorf("agent %v: seen %v, to be reported %v; want %v", id, seen, r.syncreq, want)
		}
	}
}

// BenchmarkUpdateSeen writes 1,000 keep-alives, which is one second's worth for 10,000
// agents.
func BenchmarkUpdateSeen(b *testing.B) {
	s := start(b)
	insert(b, s, 10000)
	ids := make([]agent.ID, 10000)
	for i := range ids {
		ids[i] = agent.ID(i + 1)
		if err := s.UpdateKeepalive(b.Context(), ids[i], "active", synced); err != nil {
			b.Fatal(err)
		}
	}
	b.ResetTimer()
	b.ReportAllocs()
	for i := range b.N {
		from := i % 10 * 1000
		if err := s.UpdateSeen(b.Context(), seenAt(time.Now(), ids[from:from+1000]...), synced); err != nil {
			b.Fatal(err)
		}
	}
}

func TestResetConnectionsAt(t *testing.T) {
	s := start(t)
	ctx := t.Context()
	for id, node := range []string{"manager", "m1", "w1", ""} {
		if id > 0 {
			if err := s.InsertAgent(ctx, NewAgent{ID: agent.ID(id), Name: "a"}); err != nil {
				t.Fatal(err)
			}
		}
		data := Data{ID: agent.ID(id), ConnectionStatus: new("active"), GroupConfigStatus: new("synced"), NodeName: new(node)}
		if err := s.UpdateData(ctx, data); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.ResetConnectionsAt(ctx, "m1", synced); err != nil {
		t.Fatal(err)
	}
	for id, want := range []agent.Status{agent.Active, agent.Disconnected, agent.Active, agent.Disconnected} {
		if r, _ := s.roster.get(agent.ID(id)); r.status != want {
			t.Errorf("agent %d is %s, want %s", id, r.status, want)
		}
	}
}
