package agentmodel

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"
	"testing"

	"testudo/internal/lab/eventmix"
)

// messagesOf returns the messages of both phases of a small workload.
func messagesOf(t *testing.T, mix string) (initial, changes []string) {
	t.Helper()
	w, err := NewWorkload(mix, 3, 100)
	if err != nil {
		t.Fatal(err)
	}
	collect := func(messages iter.Seq2[int, eventmix.Event]) (texts []string) {
		for agent, e := range messages {
			if !json.Valid(e.Text) {
				t.Fatalf("not JSON: %s", e.Text)
			}
			texts = append(texts, fmt.Sprintf("%d %s", agent, e.Append(nil)))
		}
		return texts
	}
	return collect(w.Initial()), collect(w.Changes(1000))
}

func TestWorkload_IsRepeatable(t *testing.T) {
	for mix, wantInitial := range map[string]int{"fim": 300, "inventory": 300, "sca": 3 * (policyChecks + 2), "windows": 0} {
		t.Run(mix, func(t *testing.T) {
			initial, changes := messagesOf(t, mix)
			if len(initial) != wantInitial || len(changes) < 1000 || len(changes) > 1000+policyChecks+2 {
				t.Errorf("got %d initial messages and %d changes", len(initial), len(changes))
			}
			initialAgain, changesAgain := messagesOf(t, mix)
			if !slices.Equal(initial, initialAgain) || !slices.Equal(changes, changesAgain) {
				t.Error("a second workload has other messages")
			}
		})
	}
}

func TestWorkload_SharesOfFileChanges(t *testing.T) {
	_, changes := messagesOf(t, "fim")
	for kind, want := range map[string]int{"modified": 600, "added": 200, "deleted": 200} {
		if got := strings.Count(strings.Join(changes, "\n"), `"type":"`+kind+`"`); got != want {
			t.Errorf("%d files are %s, want %d", got, kind, want)
		}
	}
}
