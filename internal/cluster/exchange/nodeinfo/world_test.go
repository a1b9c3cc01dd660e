package nodeinfo

import (
	"testing"
	"time"

	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/agentinfo"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/recording"
)

// world holds the cluster state that the fake components of a Master report.
type world struct {
	name, address string
	members       []member.Member
	status        map[string]*Status
	active        map[string]int
}

func (w *world) master() *Master {
	return NewMaster(MasterConfig{
		Name: w.name, Address: w.address,
		Members: func() []member.Member { return w.members },
		Files:   filesOf{w}, Info: infoOf{w}, Groups: groupsOf{w}, Agents: w,
	})
}

func (w *world) ActiveAgents(node string) int { return w.active[node] }

type (
	filesOf  struct{ w *world }
	infoOf   struct{ w *world }
	groupsOf struct{ w *world }
)

func (f filesOf) Status(name string) (filesync.Status, bool) {
	s, ok := f.w.status[name]
	if !ok {
		return filesync.Status{}, false
	}
	return filesync.Status{
		Free: s.IntegrityFree, CheckStarted: s.Check.Started, CheckEnded: s.Check.Ended, SyncStarted: s.Sync.Started, SyncEnded: s.Sync.Ended,
		Synced: s.Files.Any, Missing: s.Files.Missing, Extra: s.Files.Extra, Shared: s.Files.Shared,
	}, true
}

func (i infoOf) Status(name string) (agentinfo.Status, bool) {
	s, ok := i.w.status[name]
	if !ok {
		return agentinfo.Status{}, false
	}
	return agentinfo.Status{Free: s.AgentInfoFree, Started: s.AgentInfo.Started, Ended: s.AgentInfo.Ended, Chunks: s.AgentInfo.Chunks}, true
}

func (g groupsOf) Status(name string) (agentgroups.WorkerStatus, bool) {
	s, ok := g.w.status[name]
	if !ok {
		return agentgroups.WorkerStatus{}, false
	}
	return agentgroups.WorkerStatus{Changes: groupStatus(s.Groups), Full: groupStatus(s.FullGroups)}, true
}

func groupStatus(t Transfer) agentgroups.Status {
	return agentgroups.Status{Started: t.Started, Ended: t.Ended, Chunks: t.Chunks}
}

// worldOf returns a fake cluster state for which a Master reports the health h.
func worldOf(h Health) *world {
	w := &world{status: map[string]*Status{}, active: map[string]int{}}
	for _, n := range h.Nodes {
		w.active[n.Name] = n.ActiveAgents
		if n.Status == nil {
			w.name, w.address = n.Name, n.Address
			continue
		}
		w.status[n.Name] = n.Status
		w.members = append(w.members, member.Member{
			Name: n.Name, Type: n.Type, Version: n.Version, Address: n.Address, LastKeepAlive: n.Status.LastKeepAlive,
		})
	}
	return w
}

var noon = time.Date(2026, 11, 22, 12, 0, 0, 123456000, time.UTC)

// smallCluster returns a master with two workers. W2 has only just connected.
func smallCluster() *world {
	return &world{
		name: "master", address: "192.0.2.1",
		members: []member.Member{
			{Name: "w1", Type: "worker", Version: "4.7.5", Address: "192.0.2.2", Connected: noon, LastKeepAlive: noon.Add(time.Minute)},
			{Name: "W2", Type: "worker", Version: "4.7.6", Address: "192.0.2.3", Connected: noon},
		},
		status: map[string]*Status{"w1": {
			IntegrityFree: true, Check: Span{noon, noon.Add(time.Second)}, Sync: Span{noon, noon.Add(time.Second)},
			Files: Files{Any: true, Missing: 3, Extra: 1, Shared: 2}, AgentInfo: Transfer{Span{noon, noon.Add(time.Second)}, 4},
			Groups: Transfer{Span{noon, noon.Add(time.Second)}, 1},
		}},
		active: map[string]int{"w1": 7, "master": 1},
	}
}

// wantFault fails the test unless err has the error code, and returns it as a
// *errcode.Error.
func wantFault(t *testing.T, err error, code errcode.Code) *errcode.Error {
	t.Helper()
	if !errcode.Has(err, code) {
		t.Fatalf("got %v, want error %d", err, code)
	}
	return errcode.From(err)
}

// recordedMessage is a message recorded on the local socket of a Wazuh node.
type recordedMessage struct {
	Dir     string `json:"dir"`
	Command string `json:"command"`
	Text    string `json:"payload_text"`
}

// recorded returns the messages of one recorded connection to a Wazuh node's local
// socket.
func recorded(t *testing.T, name string) []recordedMessage {
	t.Helper()
	return recording.Lines[recordedMessage](t, "golden/local/"+name+".jsonl")
}
