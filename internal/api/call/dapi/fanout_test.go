package dapi

import (
	"fmt"
	"testing"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

const restart = "wazuh.agent.restart_agents"

// failures formats the failed items of an answer, each as "NUMBER [ids] ".
func failures(t *testing.T, data []byte) (text string) {
	t.Helper()
	a, ok := read(t, data).Result.(*result.Affected)
	if !ok {
		t.Fatalf("got %.400s, want affected items", data)
	}
	for _, f := range a.Failed {
		text += fmt.Sprint(int(f.Err.Code), " ", f.IDs, " ")
	}
	return text
}

func TestFanOut_MergesInOneAnswer(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		request := ask{restart, `{"agent_list": ["009", "008", "001", "077", "005", "011", "012"]}`, DistributedMaster, allNodes}.JSON()
		onMaster, err := w.Ask(t.Context(), "7", request)
		onMaster = mustAsk(t, onMaster, err)
		onWorker, err := w3.Ask(t.Context(), "7", request)
		onWorker = mustAsk(t, onWorker, err)
		if string(onMaster) != string(onWorker) {
			t.Errorf("the master says %s, the worker %s", onMaster, onWorker)
		}
		if got := items(t, onMaster); got != `"001" "005" "008" "009" "012"` {
			t.Errorf("affected %s", got)
		}
		if got := failures(t, onMaster); got != "1701 [077] 3022 [w9] " {
			t.Errorf("failed %s", got)
		}
		// As in Wazuh, the error for the unknown node w9 has the class WazuhError but
		// the title "Wazuh Cluster Error".
		for _, f := range read(t, onMaster).Result.(*result.Affected).Failed {
			if f.Err.Code == errcode.UnknownNode && (f.Err.Class != errcode.ClassBadRequest || f.Err.Heading() != "Wazuh Cluster Error" || f.Err.Extra != "w9") {
				t.Errorf("failed node: %s", f.Err.JSON())
			}
		}
	})
}

func TestMerge_OneErrorDoesNotHideAnother(t *testing.T) {
	failure := func(code errcode.Code, ids ...string) reply {
		return reply{outcome: result.Outcome{Err: &errcode.Error{Code: code, Class: errcode.ClassBadRequest, IDs: errcode.TextIDs(ids...)}}}
	}
	merge := func(replies ...reply) result.Outcome {
		return new(engine).merge(nil, plan{named: len(replies)}, replies).outcome
	}
	absent := failure(errcode.UnknownNode, "w9")
	items := reply{outcome: result.Outcome{Result: new(result.Affected)}}
	if got := merge(failure(errcode.CatchingUp), absent, items); got.Err == nil || got.Err.Code != errcode.CatchingUp {
		t.Errorf("with a node that has failed as a whole: %s", got.JSON())
	}
	if got := failures(t, merge(failure(errcode.PermissionDenied, "007"), absent, items).JSON()); got != "4000 [007] 3022 [w9] " {
		t.Errorf("failed %s", got)
	}
}

// If a node is disconnected and the user has no permission to read it, the error gives
// that cause without the node's name.
func TestFanOut_DeniedNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		const white = `, "rbac_permissions": {"rbac_mode": "white", "agent:restart": {"agent:id:001": "allow"}}`
		answer, err := w.Ask(t.Context(), "7", ask{restart, `{"agent_list": ["011", "001"]}`, DistributedMaster, allNodes + white}.JSON())
		if got := failures(t, mustAsk(t, answer, err)); got != "3022 [unknown-node] " {
			t.Errorf("failed %s", got)
		}
		answer, err = w.Ask(t.Context(), "7", ask{restart, `{"agent_list": ["011"]}`, DistributedMaster, allNodes + white}.JSON())
		o := read(t, mustAsk(t, answer, err))
		want := `{"__wazuh_exception__": {"__class__": "WazuhError", "__object__": {"type": "about:blank", "title": "Wazuh Cluster Error", "code": 3022, ` +
			`"extra_message": "the node that must answer isn't connected", "extra_remediation": null, "cmd_error": false, "dapi_errors": {}, "ids": ["unknown-node"]}}}`
		if d := diffJSON(t, o.JSON(), []byte(want)); d != "" {
			t.Errorf("(-want +got)\n%s", d)
		}
		answer, err = w.Ask(t.Context(), "7", ask{restart, `{"agent_list": ["011", "001"]}`, DistributedMaster, allNodes + white + `, "broadcasting": true`}.JSON())
		if got := failures(t, mustAsk(t, answer, err)); got != "3022 [w9] " {
			t.Errorf("of all: failed %s", got)
		}
	})
}

// Nodes work concurrently, so the request takes as long as the slowest node.
func TestFanOut_IsAsSlowAsTheSlowest(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		began := time.Now()
		answer, err := w.Ask(t.Context(), "7", ask{"test.sleep", `{"seconds": 8, "node_list": ["w4", "m3", "w3"]}`, DistributedMaster, allNodes}.JSON())
		if got := items(t, mustAsk(t, answer, err)); got != `"m3" "w3" "w4"` { // sorted as strings
			t.Errorf("got %s", got)
		}
		if took := time.Since(began); took > 9*time.Second {
			t.Errorf("took %v", took)
		}
	})
}

// If a broadcast names no nodes, all nodes run it, but only the first answer is
// returned, as in Wazuh.
func TestFanOut_Broadcast(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		request := ask{"test.sleep", `{"seconds": 1}`, DistributedMaster, allNodes + `, "broadcasting": true`}.JSON()
		go func() {
			time.Sleep(500 * time.Millisecond)
			if sleeping.of("w3") != 1 || sleeping.of("w4") != 1 {
				t.Error("a node does not run it")
			}
		}()
		answer, err := w.Ask(t.Context(), "7", request)
		if got := items(t, mustAsk(t, answer, err)); got != `"m3"` {
			t.Errorf("got %s", got)
		}
	})
}

func TestFanOut_NoNodes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		answer, err := w.Ask(t.Context(), "7", ask{restart, `{"agent_list": "*", "node_id": "nope"}`, DistributedMaster, allNodes}.JSON())
		if got := items(t, mustAsk(t, answer, err)) + failures(t, answer); got != "1730 [nope] " {
			t.Errorf("got %s", got)
		}
	})
}

// A node that disconnects while it runs the request becomes a failed item. The other
// nodes' results are kept.
func TestFanOut_NodeDisconnects(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w4 := w.join("w4", plain, nil)
		time.AfterFunc(3*time.Second, w4.cut)
		began := time.Now()
		answer, err := w3.Ask(t.Context(), "7", ask{"test.sleep", `{"seconds": 5, "node_list": ["w4", "w3", "m3"]}`, DistributedMaster, allNodes}.JSON())
		if got := items(t, mustAsk(t, answer, err)) + " " + failures(t, answer); got != `"m3" "w3" 3022 [w4] ` {
			t.Errorf("got %s", got)
		}
		if took := time.Since(began); took > 6*time.Second {
			t.Errorf("took %v", took)
		}
	})
}

// A request to a node that never answers fails with error 3021 after the timeout.
func TestFanOut_FrozenNode(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		began := time.Now()
		answer, err := w.Ask(t.Context(), "7", ask{"test.sleep", `{"seconds": 1000, "node_list": ["w4"]}`, DistributedMaster,
			allNodes + `, "wait_for_complete": true`}.JSON())
		if got := code(t, mustAsk(t, answer, err)); got != errcode.APITimeout {
			t.Errorf("got %s", answer)
		}
		if took := time.Since(began); took != 200*time.Second {
			t.Errorf("took %v", took)
		}
	})
}

// The merged answer and its totals don't depend on which node answers first.
func TestFanOut_OrderOfArrivalDoesNotMatter(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		var first []byte
		for _, millis := range []string{
			`{"m3": 1, "w3": 2, "w4": 3}`, `{"m3": 1, "w3": 3, "w4": 2}`, `{"m3": 2, "w3": 1, "w4": 3}`,
			`{"m3": 2, "w3": 3, "w4": 1}`, `{"m3": 3, "w3": 1, "w4": 2}`, `{"m3": 3, "w3": 2, "w4": 1}`,
		} {
			answer, err := w.Ask(t.Context(), "7", ask{"test.shuffle",
				`{"node_list": ["w4", "m3", "w3"], "items": {"m3": [1, 4, -9], "w3": [2, 5, -8], "w4": [3, 6, -9]}, "millis": ` + millis + `}`,
				DistributedMaster, allNodes}.JSON())
			if first == nil {
				first = mustAsk(t, answer, err)
			}
			if string(mustAsk(t, answer, err)) != string(first) {
				t.Errorf("%s: got %s, before %s", millis, answer, first)
			}
		}
		if got := items(t, first) + " " + failures(t, first); got != "1 2 3 4 5 6 1701 [9 8] " {
			t.Errorf("got %s", got)
		}
		if a, _ := read(t, first).Result.(*result.Affected); a.Total != 6 {
			t.Errorf("%d in all", a.Total)
		}
	})
}
