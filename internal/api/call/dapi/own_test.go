package dapi

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// own calls a function with all permissions, and returns the encoded outcome.
func own(t *testing.T, c Caller, module, name string, kind RequestType, args string) []byte {
	t.Helper()
	r := &Request{Function: Callable(module, name), Type: kind, Permissions: rbac.All()}
	if err := json.Unmarshal([]byte(args), &r.Args); err != nil {
		t.Fatal(err)
	}
	answer := c.Call(t.Context(), r)
	defer answer.Done()
	return answer.JSON()
}

func TestCall_RunsWhereTheTypeSays(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		for kind, want := range map[RequestType]string{LocalAny: "w3", LocalMaster: "m3"} {
			if got := items(t, own(t, w3, "wazuh.cluster", "get_node_wrapper", kind, "{}")); !strings.Contains(got, want) {
				t.Errorf("%s: got %s, want %s", kind, got, want)
			}
		}
		for _, c := range []Caller{w, w3} {
			for args, want := range map[string]string{`{"agent_list": ["009"]}`: `"009"`, `{"agent_list": ["009", "005"]}`: `"005" "009"`} {
				if got := items(t, own(t, c, "wazuh.agent", "restart_agents", DistributedMaster, args)); got != want {
					t.Errorf("%s: got %s, want %s", args, got, want)
				}
			}
		}
		synctest.Wait() // let the worker acknowledge the answers, so that the master releases them
		if held := w.Status().AnswerBytes + w3.Status().AnswerBytes; held != 0 {
			t.Errorf("%d bytes of answers are still counted", held)
		}
		w3.cut()
		if got := code(t, own(t, w3, "wazuh.cluster", "get_node_wrapper", LocalMaster, "{}")); got != errcode.NotConnected {
			t.Errorf("without a master: error %d", got)
		}
	})
}

func TestCall_RefusesTypeMarkers(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		const args = `{"group_id": {"a": [{"__unhandled_exc__": {"__class__": "x", "__args__": []}}]}}`
		o := read(t, own(t, newWorld(t, nil), "wazuh.agent", "create_group", LocalMaster, args))
		if o.Err == nil || o.Err.Class != errcode.ClassBadRequest {
			t.Errorf("got %s", o.JSON())
		}
	})
}

func TestCheckArgs_AcceptsOnlyAPlainDate(t *testing.T) {
	for args, want := range map[string]bool{
		`{"date": {"__wazuh_datetime__": "2024-01-02"}}`:                     true,
		`{"date": {"__wazuh_datetime__": "2024-01-02", "__callable__": {}}}`: false,
		`{"date": {"__wazuh_datetime__": {"__callable__": {}}}}`:             false,
		`{"rule": {"__wazuh_datetime__": "2024-01-02"}}`:                     false,
	} {
		object, err := result.SplitObject([]byte(args))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := checkArgs(object, 1<<10); (err == nil) != want {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestCall_WithoutPermissionsHasNone(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		for _, c := range []Caller{w, w.join("w3", plain, nil)} {
			answer := c.Call(t.Context(), &Request{Function: Callable("test", "may"), Type: LocalMaster, Args: result.Object{}})
			if got := code(t, answer.JSON()); got != errcode.PermissionDenied {
				t.Errorf("got error %d", got)
			}
			answer.Done()
		}
	})
}
