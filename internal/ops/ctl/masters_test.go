package ctl

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/node/failover"
)

// survivor returns the view of the standby "b" after the master "a" has died.
func survivor(now time.Time) *replica.Status {
	return &replica.Status{Name: "b", State: replica.StateCandidate, Term: 4, Members: []replica.Member{
		{Name: "a", Address: "192.0.2.1:1516", Voter: true},
		{
			Name: "b", Address: "192.0.2.2:1516", Voter: true, Reachable: true, State: replica.StateCandidate,
			Term: 4, LastTerm: 4, LastIndex: 90, Lag: 2, LastContact: now.Add(-time.Minute),
		},
		{Name: "c", Address: "192.0.2.3:1516", Voter: true, Reachable: true, State: replica.StateStandby, Term: 4, LastTerm: 3, LastIndex: 92},
	}}
}

// wantTexts checks that got contains each of want, ignoring the amount of white space. A
// text that starts with "no " must be absent.
func wantTexts(t *testing.T, got string, want ...string) {
	t.Helper()
	words := strings.Join(strings.Fields(got), " ")
	for _, text := range want {
		if part, absent := strings.CutPrefix(text, "no "); strings.Contains(words, part) == absent {
			t.Errorf("want %q in:\n%s", text, got)
		}
	}
}

func TestMastersText(t *testing.T) {
	now := time.Now()
	elected := survivor(now)
	elected.Master, elected.Majority, elected.Members[2].Problem = "c", true, "the disk is full"
	elected.Changes = []replica.Change{{Time: now.Add(-time.Hour), Term: 1, Master: "a", Reason: "founded"}, {Time: now, Term: 4, Master: "c", Reason: "a failed"}}
	tests := []struct {
		name   string
		report failover.Report
		well   bool
		want   []string
	}{
		{"fixed master", failover.Report{Mode: failover.ModeSingle, Node: "a"}, true, []string{"a is the master by its configuration"}},
		{"its worker", failover.Report{Mode: failover.ModeWorker, Node: "w1"}, true, []string{"its master is fixed"}},
		{"a follower", failover.Report{Node: "w1", Masters: []findmaster.Master{{Name: "w", Address: "x:1", Witness: true}}}, true, []string{"is elected", "w witness x:1"}},
		{"removed", failover.Report{Node: "b", Replica: &replica.Status{Removed: true}}, true, []string{"b was removed", "masters add b' on the master"}},
		{"joining", failover.Report{Replica: &replica.Status{Name: "b", State: replica.StateJoining, Problem: "the keys differ"}}, false, []string{
			"b hasn't joined", "Reason: the keys differ.", "no Doesn't work", "no promote",
		}},
		{"no master", failover.Report{Replica: survivor(now)}, false, []string{
			"There is no master", health.StillWorks, health.DoesNotWork, "a - yes 192.0.2.1:1516 - - - no answer", "b candidate yes 192.0.2.2:1516 4 2 1m0s well",
		}},
		{"elected", failover.Report{Replica: elected}, false, []string{
			"c is the master", "no Still works", "- the disk is full", "c 4 0s ago a failed a 1 1h0m ago founded",
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			wantTexts(t, MastersText(tt.report, now, 0), tt.want...)
			if got := AreMastersHealthy(tt.report); got != tt.well {
				t.Errorf("well: %t", got)
			}
		})
	}
}

func TestPromotionText_NamesANewerLog(t *testing.T) {
	now := time.Now()
	s := survivor(now)
	wantTexts(t, PromotionText(s, now, 0), "no newer log", // a higher term beats a longer log
		"b candidate 90 (term 4) 2 1m0s well c standby 92 (term 3)", "haven't reached b will be lost", "No answer from a.", "both sides acknowledge")
	s.Members[2].LastTerm = 4
	wantTexts(t, PromotionText(s, now, 0), "c has a newer log, so b copies it first", "haven't reached c will be lost")
	wantTexts(t, PromotionText(&replica.Status{Name: "b", State: replica.StateJoining}, now, 0), "founds a new cluster")
}
