package agentgroups

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/pairtest"
)

func newAgent(id int) agent.ID { return agent.ID(id) }

// groupStrings returns the recorded agent-groups messages in order. Where a message
// refers to an uploaded payload by ID, the ID is replaced by the payload. It skips the
// test if the recording is absent.
func groupStrings(t *testing.T) (list []pairtest.Recorded) {
	t.Helper()
	strs := map[string]string{}
	for _, r := range pairtest.Recording(t) {
		switch r.Command {
		case "str_upd":
			id, text, _ := strings.Cut(r.Text, " ")
			strs[id] = text
		case cmdChanges, cmdFull:
			r.Text = strs[r.Text]
			list = append(list, r)
		case cmdChangesDone, cmdFullDone, cmdAsk:
			list = append(list, r)
		}
	}
	return list
}

// recordedAgents returns the group assignments and the checksum in a recorded message.
func recordedAgents(t *testing.T, text string) (agents []entry, hash string) {
	t.Helper()
	str, err := chunks.Decode([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range str.Chunks {
		g, err := chunks.ParseGroups(c)
		if err != nil {
			t.Fatal(err)
		}
		var some []entry
		if err := json.Unmarshal(g.Data, &some); err != nil {
			t.Fatal(err)
		}
		agents, hash = append(agents, some...), g.Hash
	}
	return agents, hash
}

// The test replays a recorded master's messages to our worker. The worker must reply with
// the recorded results. After its groups are changed locally, it must also send the
// recorded request for a full sync.
func TestRecording_MasterToOurWorker(t *testing.T) {
	frames := groupStrings(t)
	inBubble(t, func(t *testing.T) {
		done := make(chan string, 9)
		dst := newSink()
		agents, hash := recordedAgents(t, frames[0].Text)
		for _, a := range agents {
			dst.set(a.ID)
		}
		master, worker, _ := pairtest.Connect(t, "w1", true, fakeMaster(done), pairtest.Of(NewWorker(WorkerConfig{Mismatches: 2}, dst).Offer))
		seen := map[string]int{}
		for i, f := range frames {
			seen[f.Command]++
			if f.FromWorker() {
				got := <-done
				want := f.Command + " " + f.Text
				if f.Command != cmdAsk {
					got, want = untimed(t, got), untimed(t, want)
				}
				if got != want {
					t.Errorf("%d: our worker says %s, the real one %s", i, got, want)
				}
				continue
			}
			if f.At > 70 && seen[cmdFull] == 0 && seen["broken"] == 0 { // in the recording, the worker's groups were changed locally at this time
				seen["broken"]++
				dst.set(agents[0].ID, "web")
			}
			if err := sendMessage(t, master, f.Command, f.Text); err != nil {
				t.Errorf("%d: %v", i, err)
			}
			synctest.Wait()
		}
		if seen[cmdChanges] != 9 || seen[cmdFull] != 1 || seen[cmdAsk] != 1 || seen["broken"] != 1 || dst.groups.hash() != hash {
			t.Errorf("played %v, the checksum is %s, want %s", seen, dst.groups.hash(), hash)
		}
		worker.Log.Want(t, "Checksum comparison failed (1/2).", "Checksum comparison failed (2/2).", "Groups of 1 agents differed from the master's: 001 (was web, is ")
	})
}

// untimed returns a worker's result message with its duration set to zero, so that
// results can be compared.
func untimed(t *testing.T, report string) string {
	t.Helper()
	command, text, _ := strings.Cut(report, " ")
	r, err := chunks.ParseResult([]byte(text))
	if err != nil {
		t.Error(err)
	}
	r.Took = 0
	return command + " " + string(r.JSON())
}

// This test plays a recorded Wazuh worker's messages to our master. Given the same
// groups, our master must send the same bytes as the recorded master did.
func TestRecording_WorkerToOurMaster(t *testing.T) {
	frames := groupStrings(t)
	inBubble(t, func(t *testing.T) {
		agents, hash := recordedAgents(t, frames[0].Text)
		src := newSource()
		src.perChunk = 1000
		for _, a := range agents {
			src.set(a.ID, a.Groups...)
		}
		if got := src.groups.hash(); got != hash {
			t.Fatalf("checksum %s, want %s", got, hash)
		}
		m, _ := runMaster(t, src, delayed)
		got := make(chan pairtest.Recorded, 99)
		_, worker, _ := pairtest.Connect(t, "w1", true, pairtest.Of(m.Offer), func(e *pairtest.End) {
			for _, command := range []string{cmdChanges, cmdFull} {
				e.Mux.Handle(command, func(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
					text, err := s.TakeString(string(payload))
					got <- pairtest.Recorded{Command: command, Text: string(bytes.Clone(text))}
					return session.OK(payload), err
				})
			}
		})
		for i, f := range frames {
			if f.FromWorker() {
				if _, err := worker.Request(t.Context(), f.Command, []byte(f.Text)); err != nil {
					t.Errorf("%d: %s: %v", i, f.Command, err)
				}
				continue
			}
			select {
			case g := <-got:
				if g.Command != f.Command || g.Text != f.Text {
					t.Errorf("%d: our master sends %s %s\nthe real one %s %s", i, g.Command, g.Text, f.Command, f.Text)
				}
			case <-time.After(time.Minute):
				t.Fatalf("%d: our master sends nothing, the real one %s", i, f.Command)
			}
		}
		if src.left() != 0 || src.full != 1 {
			t.Errorf("%d agents left, everything read %d times", src.left(), src.full)
		}
	})
}
