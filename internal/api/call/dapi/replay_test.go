package dapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/recording"
)

// exchange is a recorded request on a node's local socket, with its answer.
type exchange struct {
	Role    string          `json:"role"`
	Node    string          `json:"node"`
	Command string          `json:"command"`
	To      string          `json:"to"`
	Request json.RawMessage `json:"request"`
	First   []string        `json:"first_reply"`
	Final   string          `json:"final"`
	Reply   json.RawMessage `json:"reply"`
}

func recorded(t *testing.T, name string) []exchange {
	t.Helper()
	return recording.Lines[exchange](t, "golden/dapi/"+name)
}

// ask replays the request, using the recorded node and command.
func (e exchange) ask(ctx context.Context, w *world) ([]byte, error) {
	switch {
	case e.Command == "dapi_fwd":
		return w.AskNode(ctx, "7", e.To, e.Request)
	case e.Role == "master":
		return w.Ask(ctx, "7", e.Request)
	}
	return w.workers[e.Node].Ask(ctx, "7", e.Request)
}

func (e exchange) function() string {
	var r struct {
		F result.Callable `json:"f"`
	}
	_ = json.Unmarshal(e.Request, &r) // some recorded requests are malformed
	return r.F.Key()
}

// diffJSON compares two JSON texts, ignoring whitespace and member order. It returns ""
// if they are equal.
func diffJSON(t *testing.T, got, want []byte) string {
	t.Helper()
	var a, b any
	for _, v := range []struct {
		data []byte
		to   *any
	}{{got, &a}, {want, &b}} {
		dec := json.NewDecoder(bytes.NewReader(v.data))
		dec.UseNumber()
		if err := dec.Decode(v.to); err != nil {
			t.Fatalf("%.200s: %v", v.data, err)
		}
	}
	return cmp.Diff(b, a)
}

func TestReplay_Routing(t *testing.T) {
	for _, e := range recorded(t, "routing.jsonl") {
		t.Run(fmt.Sprintf("%s %s %s", e.Node, e.Command, e.To), func(t *testing.T) {
			forBothPeers(t, func(t *testing.T, plain bool) {
				w := newWorld(t, nil)
				w.join("w3", plain, nil)
				w.join("w4", plain, nil)
				answer, err := e.ask(t.Context(), w)
				if err != nil {
					t.Fatal(err)
				}
				if d := diffJSON(t, answer, e.Reply); d != "" {
					t.Errorf("(-recorded +ours)\n%s", d)
				}
			})
		})
	}
}

// stoppedAuth reports the daemon states of the recording: only wazuh-authd is stopped.
type stoppedAuth struct{}

func (stoppedAuth) State(name string) string {
	if name == "wazuh-authd" {
		return "stopped"
	}
	return "running"
}

// Bad requests get the recorded answers, except for unknown functions and for requests
// on which Wazuh itself fails.
func TestReplay_Errors(t *testing.T) {
	known := functions(t)
	for i, e := range recorded(t, "errors.jsonl") {
		t.Run(fmt.Sprintf("%d %s %s", i, e.Node, e.function()), func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				w := newWorld(t, func(c *Config) { c.Ready.Daemons = stoppedAuth{} })
				w.join("w3", true, nil)
				w.join("w4", true, nil)
				answer, err := e.ask(t.Context(), w)
				r, undecodable := DecodeRequest(e.Request, 1<<20)
				switch {
				case undecodable != nil:
					if e.Final != "dapi_err" || !errcode.Has(err, errcode.Unspecified) {
						t.Errorf("got %s %v, recorded %s %s", answer, err, e.Final, e.Reply)
					}
				case err != nil:
					t.Errorf("got %v, recorded %s", err, e.Reply)
				case known.find(r.Function) == nil:
					if o := read(t, answer); o.Err == nil || o.Err.Extra != "the function "+e.function()+" is not there on this node" {
						t.Errorf("got %s", answer)
					}
				case e.Role == "master" && r.Type == DistributedMaster && r.Args.Has("node_id"): // Wazuh fails on this request; Testudo routes it to the named node
					if got := items(t, answer); !strings.Contains(got, strings.Trim(string(r.Args.Get("node_id")), `"`)) {
						t.Errorf("got %s", got)
					}
				case r.Args.Has("sort"), r.Function.Name == "get_nodes_info" && r.Async: // skip the comparison: our stub functions return other data than Wazuh did
				default:
					// If a worker sends an unknown request type, Wazuh's error names
					// the worker, but Testudo's names the master.
					want := bytes.ReplaceAll(e.Reply, []byte(`{"w3":`), []byte(`{"m3":`))
					if d := diffJSON(t, answer, want); d != "" {
						t.Errorf("(-recorded +ours)\n%s", d)
					}
				}
			})
		})
	}
}

// When a node disconnects, Wazuh waits for 200 s or for ever. Testudo answers at once.
func TestReplay_NodeGone(t *testing.T) {
	want := []errcode.Code{errcode.UnknownNode, errcode.NodeAbsent, errcode.UnknownNode, errcode.UnknownNode, 0}
	gone := map[int]bool{0: true, 1: true, 4: true} // indexes of the cases in which worker w4 disconnects before the request
	for i, e := range recorded(t, "node-gone.jsonl") {
		t.Run(fmt.Sprintf("%d %s %s", i, e.Node, e.function()), func(t *testing.T) {
			forBothPeers(t, func(t *testing.T, plain bool) {
				w := newWorld(t, nil)
				w.join("w3", plain, nil)
				w4 := w.join("w4", plain, nil)
				if gone[i] {
					w4.cut()
				} else {
					time.AfterFunc(4*time.Second, w4.cut)
				}
				began := time.Now()
				answer, err := e.ask(t.Context(), w)
				took := time.Since(began)
				if gone[i] && took > 0 || took > 4*time.Second {
					t.Errorf("took %v", took)
				}
				var got errcode.Code
				if err != nil {
					got = errcode.From(err).Code
				} else {
					got = code(t, answer)
				}
				if got != want[i] {
					t.Errorf("got %s %v, want %d", answer, err, want[i])
				}
				if len(e.First) > 0 && e.First[0] == "err" {
					if d := diffJSON(t, errcode.From(err).JSON(), []byte(e.First[1])); d != "" {
						t.Errorf("(-recorded +ours)\n%s", d)
					}
				}
			})
		})
	}
}
