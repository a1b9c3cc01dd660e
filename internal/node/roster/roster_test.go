package roster

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/layout"
)

// When a killed master restarts, it lists its former workers as absent and not
// synchronised. The other members of the election and the registered nodes are absent too.
func TestExpect(t *testing.T) {
	r := Roster{Self: "promoted", Dir: t.TempDir()}
	path := filepath.Join(r.Dir, layout.ClusterDB)
	err := os.MkdirAll(filepath.Dir(path), 0o700)
	if err == nil {
		r.States, err = filestate.Open(t.Context(), path, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer r.States.Close()
	checked := time.Unix(2000, 0)
	for name, role := range map[string]string{"former": "master", "promoted": "worker", "w1": "worker", "z": "worker"} {
		r.States.SetNode(filestate.NodeState{Node: name, Role: role, ConnectedSince: time.Unix(1000, 0), LastCheck: checked, InStepSince: checked})
	}
	if err := r.States.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	master := member.NewMaster(member.MasterConfig{})
	members := []replica.Member{{Name: "promoted"}, {Name: "w1"}, {Name: "w2", Address: "192.0.2.2:1516"}, {Name: "x", Witness: true}}
	cluster := fanout.Cluster{Self: r.Self}
	cluster.Expected = r.Expect(t.Context(), master, Sources{
		Members:    func() []replica.Member { return members },
		Registered: []string{"promoted", "w1", "w2", "w3"},
		IsFormer:   func(name string) bool { return name == "z" },
	})
	members = append(members, replica.Member{Name: "later"})
	if names := cluster.Names(); !slices.Equal(names, []string{"promoted", "later", "w1", "w2", "w3"}) {
		t.Errorf("expected: %q", names)
	}
	if absent := master.Absent(); len(absent) != 3 || absent[0].Name != "w1" || !absent[0].Ended.Equal(checked) || absent[1].Address != "192.0.2.2" {
		t.Errorf("absent: %+v", absent)
	}
	if err := r.States.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	if stored, err := r.Nodes(t.Context()); err != nil || len(stored) != 5 || !stored[2].InStepSince.IsZero() {
		t.Errorf("stored: %+v, %v", stored, err)
	}
}
