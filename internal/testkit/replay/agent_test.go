package replay

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/event"
	"testudo/internal/testkit/recording"
)

// TestReplay_RealAgent feeds the file integrity, inventory and synchronisation messages
// of a real agent to the decoders and a real database. The agent must get the same replies
// as from Wazuh, which shows that the tables had the same checksums at every step.
func TestReplay_RealAgent(t *testing.T) {
	// During the recording "inventory", a row was deleted by hand, and the agent then
	// restored it. The test repeats that deletion (loss) at the same time (lossTime).
	const (
		lossTime = 24
		loss     = `agent 001 dbsync packages DELETED {"name":"bash","version":"5.2.15-2","architecture":"amd64","format":"deb","location":" "}`
	)
	for _, scenario := range []string{"file-integrity", "inventory"} {
		t.Run(scenario, func(t *testing.T) {
			p := newPipeline(t, false, nil, true)
			p.got = results{}
			var wantReplies string
			var summaries, wantSummaries []string
			isLost := false
			for _, line := range recording.Lines[agentRecord](t, "golden/agent/"+scenario+"-000.jsonl") {
				if scenario == "inventory" && line.T > lossTime && !isLost {
					if answer, err := p.database.Query(t.Context(), loss); !strings.HasPrefix(answer, "ok") {
						t.Fatal(answer, err)
					}
					isLost = true
				}
				const counters = "021210000000000:0001:"
				message := line.Message[min(len(counters), len(line.Message)):]
				if reply, ok := strings.CutPrefix(message, "#!-"); ok && strings.Contains(reply, " dbsync ") {
					wantReplies += "queue/alerts/ar (msg_to_agent) [] N!S 001 " + reply + "\n"
				}
				if kind, rest, _ := strings.Cut(message, ":"); kind == "5" || kind == "8" || kind == "d" {
					e := new(event.Event)
					if err := e.Parse(kind+":[001] (web-01) any->"+rest, time.Unix(1797632185, 0), host); err != nil {
						t.Fatal(err)
					}
					if toRules, err := p.modules.Decode(t.Context(), e); err != nil {
						t.Errorf("%s: %v", message, err)
					} else if toRules && e.IsFIM() {
						summaries = append(summaries, e.Full)
					}
				}
			}
			for _, a := range recording.Lines[managerRecord](t, "golden/agent/"+scenario+".manager.jsonl")[0].Alerts {
				if a.Location == "syscheck" {
					wantSummaries = append(wantSummaries, a.FullLog)
				}
			}
			if diff := cmp.Diff(wantReplies, p.got["sent"]) + cmp.Diff(wantSummaries, summaries); diff != "" || wantReplies == "" {
				t.Errorf("replies and alerts (-want +got):\n%s", diff)
			}
		})
	}
}

// agentRecord is a message from or to an agent.
type agentRecord struct {
	T       float64 // seconds since the connection began
	Message string
}

// managerRecord holds what Wazuh recorded for an agent's connection, such as its alerts.
type managerRecord struct {
	Alerts []struct {
		Location string
		FullLog  string `json:"full_log"`
	}
}
