package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/testkit/freeport"
)

// newEligibleHome creates the home of "m", which lists itself and "b" as masters.
func newEligibleHome(t *testing.T) *testHome {
	return newHome(t, func(s *home.Spec) {
		s.Masters = []config.MasterEntry{{Name: "m", Address: "127.0.0.1"}, {Name: "b", Address: "192.0.2.2:1516"}}
		s.MastersKey = config.Secret(strings.Repeat("ab", 32))
	})
}

func TestMasters_StoppedNode(t *testing.T) {
	b := newEligibleHome(t)
	b.write(layout.MastersKey, "secret\n")
	b.chmod(layout.MastersKey, 0o644)
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "masters", Error, "etc/masters.key isn't a key", "Copy it")
	wantFinding(t, r, "files", Warning, "Any user can read etc/masters.key", "chmod o-r")
	wantFinding(t, r, "masters", Warning, "With two members", "a witness")
	wantFinding(t, r, "ports", Fine, "is free", "")
}

func TestMasters_StandbyWithoutMajority(t *testing.T) {
	b := newEligibleHome(t)
	commands := fakeNode(`{"name": "wazuh", "node_name": "m", "node_type": "worker"}`)
	commands.Operator[failover.Command.Name] = func(context.Context, []byte) ([]byte, error) {
		return json.Marshal(failover.Report{Replica: &replica.Status{Name: "m", State: replica.StateCandidate, Members: []replica.Member{
			{Name: "b", Address: "192.0.2.9:1516", Voter: true}, {Name: "c", Address: "192.0.2.3:1516", Voter: true},
		}}})
	}
	b.serve(commands)
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "masters", Error, "doesn't reach a majority", "promote")
	wantFinding(t, r, "masters", Warning, "b is at 192.0.2.9:1516, not 192.0.2.2:1516; c isn't listed; m isn't a member", "correct the list")
	wantFinding(t, r, "masters", Warning, "The member c (192.0.2.3:1516) doesn't answer", "Start it")
	if text := formatFindings(r); r.Role != "worker" || strings.Contains(text, "but etc/ossec.conf says") {
		t.Errorf("the role is %s, with the findings:\n%s", r.Role, text)
	}
}

func TestMasters_PlainWorkerTriesAll(t *testing.T) {
	up, down := fmt.Sprint("127.0.0.1:", freeport.New(t)), fmt.Sprint("127.0.0.1:", freeport.New(t))
	b := newHome(t, func(s *home.Spec) {
		s.Role, s.Masters = "worker", []config.MasterEntry{{Name: "a", Address: down}, {Name: "b", Address: up}}
	})
	b.listen("tcp", up)
	wantFinding(t, Examine(t.Context(), b.dir), "ports", Warning, "Some of the masters can't be reached: a at "+down, "firewall")
}
