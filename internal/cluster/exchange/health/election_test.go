package health

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/cluster/election/replica"
)

// threeMembers returns the status of the master "a", with a healthy standby and witness.
func threeMembers() *replica.Status {
	return &replica.Status{
		Name: "a", State: replica.StateMaster, Master: "a", Term: 4, Reason: "b stopped answering", Majority: true,
		Members: []replica.Member{
			{Name: "a", Voter: true, Reachable: true},
			{Name: "b", Address: "192.0.2.2:1516", Voter: true, Reachable: true},
			{Name: "w", Voter: true, Witness: true, Reachable: true},
		},
	}
}

func TestElection_Findings(t *testing.T) {
	const leads = "note: a is the master, in election term 4. Reason for the last change: b stopped answering.\n"
	const effects = " " + StillWorks + " " + DoesNotWork + "\n"
	tests := []struct {
		name   string
		change func(*replica.Status)
		want   string
	}{
		{"well", func(*replica.Status) {}, leads},
		{"a standby is silent", func(s *replica.Status) { s.Members[1].Reachable = false },
			leads + "warning: The standby b (192.0.2.2:1516) doesn't answer the master. If one more voter fails, there is no master.\n"},
		{"a non-voter is silent", func(s *replica.Status) {
			s.Members = s.Members[:2]
			s.Members[1].Voter, s.Members[1].Reachable = false, false
		}, leads + "warning: The standby b (192.0.2.2:1516) doesn't answer the master.\n"},
		{"the witness has a problem", func(s *replica.Status) { s.Members[2].Problem = "its disk is full" },
			leads + "warning: The witness w has a problem: its disk is full.\n"},
		{"a standby doesn't judge the others", func(s *replica.Status) {
			s.Name, s.State, s.Members[2].Reachable = "b", replica.StateStandby, false
		}, leads},
		{"electing", func(s *replica.Status) { s.State, s.Master, s.Majority = replica.StateCandidate, "", false },
			"critical: There is no master; the master-eligible nodes are electing one." + effects},
		{"no majority", func(s *replica.Status) {
			s.State, s.Master, s.Majority = replica.StateCandidate, "", false
			s.Members[1].Reachable, s.Members[2].Reachable = false, false
		},
			"critical: There is no master: a doesn't reach a majority of the 3 voters." + effects},
		{"joining", func(s *replica.Status) {
			*s = replica.Status{Name: "a", State: replica.StateJoining, Problem: "b refuses the key"}
		},
			"warning: a hasn't joined the master-eligible nodes yet.\n"},
		{"the standby of two", func(s *replica.Status) {
			s.State, s.Master, s.Majority, s.Members = replica.StateStandby, "", false, s.Members[:2]
			s.Members[0].Voter, s.Members[1].Reachable = false, false
		}, "critical: There is no master, and a doesn't take over by itself, because it has no vote." + effects},
		{"a full disk doesn't mean that there is no master", func(s *replica.Status) {
			s.State, s.Master, s.Majority, s.Problem = replica.StateStandby, "", false, "its disk is full"
			s.Members[1].State = replica.StateMaster
		}, "warning: a takes no part in the election at present, although the others have a master.\n"},
		{"removed", func(s *replica.Status) { s.Removed = true }, ""},
	}
	for _, tt := range tests {
		s := threeMembers()
		tt.change(s)
		var got strings.Builder
		for _, f := range DescribeElection(s).Findings() {
			fmt.Fprintf(&got, "%s: %s\n", f.Severity, f.Text)
			if f.Severity != Note && f.Remedy == "" {
				t.Errorf("%s: no remedy for %q", tt.name, f.Text)
			}
		}
		if got.String() != tt.want {
			t.Errorf("%s: got\n%swant\n%s", tt.name, &got, tt.want)
		}
	}
}

func TestCheckMemberCount(t *testing.T) {
	for members, want := range []string{1: "only one", 2: "must promote", 3: "", 4: "no more failures than 3", 5: ""} {
		if f, ok := CheckMemberCount(members); ok != (want == "") || !strings.Contains(f.Text, want) {
			t.Errorf("%d members: %q, %t; want %q", members, f.Text, ok, want)
		}
	}
}
