package agentapi

import (
	"encoding/json"
	"slices"
	"sort"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/recording"
)

// recorded is a request recorded from Wazuh's API process, with the sub-requests that
// it sent to other nodes.
type recorded struct {
	Note      string          `json:"note"`
	Role      string          `json:"role"`
	Asked     string          `json:"asked"`
	Function  string          `json:"function"`
	Arguments json.RawMessage `json:"f_kwargs"`
	Options   struct {
		Broadcasting bool            `json:"broadcasting"`
		Permissions  json.RawMessage `json:"rbac_permissions"`
	} `json:"options"`
	Local []struct {
		To      string          `json:"to"`
		Request json.RawMessage `json:"request"`
		Reply   json.RawMessage `json:"reply"`
	} `json:"local_socket"`
	Reply json.RawMessage `json:"reply"`
}

func recordings(t *testing.T, name string) []recorded {
	t.Helper()
	return recording.Lines[recorded](t, "golden/dapi/"+name)
}

// hasFunction reports whether Changes implements the function.
func (w *fixture) hasFunction(function string) bool {
	return slices.ContainsFunc(w.changes.Functions(), func(f dapi.Function) bool { return f.Key() == function })
}

// normalised decodes an outcome for comparison. It sorts the failed items and their
// IDs, whose order is unspecified.
func normalised(t *testing.T, o result.Outcome) any {
	t.Helper()
	var v map[string]any
	check.Must(t, json.Unmarshal(o.JSON(), &v))
	a, ok := o.Result.(*result.Affected)
	if !ok {
		return v
	}
	object := v["__wazuh_result__"].(map[string]any)["__object__"].(map[string]any)
	delete(object, "failed_items_keys")
	delete(object, "failed_items_values")
	var failed []string
	for _, f := range a.Failed {
		ids := slices.Clone(f.IDs)
		slices.SortFunc(ids, result.ID.Compare)
		text, err := json.Marshal(ids)
		check.Must(t, err)
		failed = append(failed, string(f.Err.InnerJSON())+string(text))
	}
	sort.Strings(failed)
	object["failed"] = failed
	return v
}

func decoded(t *testing.T, reply json.RawMessage) result.Outcome {
	t.Helper()
	o, err := result.Decode(reply, result.Limits{})
	check.Must(t, err)
	return o
}

// TestChanges_Recorded replays the recorded group changes in order, on a node set up
// like the recorded one.
func TestChanges_Recorded(t *testing.T) {
	w := newFixture(t, "m3", func(int) bool { return true })
	compared := 0
	for _, r := range recordings(t, "groups.jsonl") {
		if !w.hasFunction(r.Function) {
			continue
		}
		compared++
		got := w.ask(apiCall{function: r.Function, args: string(r.Arguments), permissions: string(r.Options.Permissions)})
		if diff := cmp.Diff(normalised(t, decoded(t, r.Reply)), normalised(t, got)); diff != "" {
			t.Errorf("%s %s (-recorded +ours):\n%s", r.Function, r.Arguments, diff)
		}
	}
	if compared < 14 {
		t.Errorf("only %d compared", compared)
	}
}

// TestCommands_Recorded replays each recorded sub-request on its node. It compares each
// node's reply and the merged reply with the recording.
func TestCommands_Recorded(t *testing.T) {
	all := func(int) bool { return true }
	worlds := map[string]*fixture{}
	for _, node := range []string{"m3", "w3", "w4"} {
		worlds[node] = newFixture(t, node, all)
		// The earliest requests were recorded while the workers' databases had no
		// agents, so they need a second set of fixtures.
		worlds[node+" at first"] = newFixture(t, node, func(int) bool { return node == "m3" })
	}
	for _, w := range worlds {
		w.listen()
	}
	compared := 0
	for _, r := range slices.Concat(recordings(t, "agents-distributed.jsonl"), recordings(t, "rbac.jsonl")) {
		if r.Role != "master" || r.Asked == "" || !worlds["m3"].hasFunction(r.Function) {
			continue
		}
		at := ""
		if r.Note != "" {
			at = " at first"
		}
		compared += replayParts(t, r, func(node string) *fixture { return worlds[node+at] })
	}
	if compared < 30 {
		t.Errorf("only %d compared", compared)
	}
}

// replayParts replays the requests that the recorded master sent to its workers on
// behalf of r. It returns the number of replies that it compared with the recording.
func replayParts(t *testing.T, r recorded, world func(node string) *fixture) (compared int) {
	t.Helper()
	whole := apiCall{r.Function, string(r.Arguments), string(r.Options.Permissions), r.Options.Broadcasting, false}
	sum := result.Outcome{}
	elsewhere := []string{"011"}
	for _, part := range r.Local {
		w := world(part.To)
		var request struct {
			Arguments struct {
				Agents []string `json:"agent_list"`
			} `json:"f_kwargs"`
		}
		if part.To == "" {
			continue
		}
		check.Must(t, json.Unmarshal(part.Request, &request))
		elsewhere = append(elsewhere, request.Arguments.Agents...)
		if w == nil {
			continue
		}
		ask := whole
		ask.worker, ask.args = true, arguments(t, request.Arguments.Agents)
		got := w.ask(ask)
		if diff := cmp.Diff(normalised(t, decoded(t, part.Reply)), normalised(t, got)); diff != "" {
			t.Errorf("%s %s on %s (-recorded +ours):\n%s", r.Function, ask.args, part.To, diff)
		}
		compared++
		sum = merged(sum, got)
	}
	w := world("m3")
	if w.node == "m3" && len(ownPart(t, r, elsewhere)) > 0 {
		whole.args = arguments(t, ownPart(t, r, elsewhere))
		sum = merged(w.ask(whole), sum)
	}
	// Don't compare the merged reply if Wazuh merged nothing. For a request without
	// arguments it returns only the first node's reply, and a request with node_id goes
	// to only one node.
	if sum == (result.Outcome{}) || string(r.Arguments) == "{}" || strings.Contains(string(r.Arguments), "node_id") {
		return compared
	}
	want := decoded(t, r.Reply)
	for _, o := range []result.Outcome{want, sum} {
		if a, ok := o.Result.(*result.Affected); ok { // ignore failed nodes: package dapi adds those, not this package
			a.Failed = slices.DeleteFunc(a.Failed, func(f result.Failure) bool {
				return slices.ContainsFunc(f.IDs, func(id result.ID) bool { return strings.HasPrefix(id.String(), "w") })
			})
		}
	}
	if diff := cmp.Diff(normalised(t, want), normalised(t, sum)); diff != "" {
		t.Errorf("%s %s, all parts (-recorded +ours):\n%s", r.Function, r.Arguments, diff)
	}
	return compared + 1
}

func merged(a, b result.Outcome) result.Outcome {
	switch {
	case a == (result.Outcome{}):
		return b
	case b == (result.Outcome{}):
		return a
	}
	return result.Merge(a, b)
}

func arguments(t *testing.T, ids []string) string {
	if ids == nil {
		return "{}"
	}
	text, err := json.Marshal(map[string][]string{"agent_list": ids})
	check.Must(t, err)
	return string(text)
}

// ownPart returns the agents named in r that the master handled itself, which are those
// not listed in elsewhere.
func ownPart(t *testing.T, r recorded, elsewhere []string) (own []string) {
	var a struct {
		Agents nameList `json:"agent_list"`
	}
	check.Must(t, json.Unmarshal(r.Arguments, &a))
	ids := a.Agents.names
	if strings.Contains(string(r.Arguments), `"*"`) {
		ids = []string{"001", "002", "003", "004", "012"}
	}
	for _, id := range ids {
		if !slices.Contains(elsewhere, id) {
			own = append(own, id)
		}
	}
	return own
}
