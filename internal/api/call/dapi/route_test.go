package dapi

import (
	"testing"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

func TestRoute(t *testing.T) {
	const worker, master = false, true
	const runHere, fanOut, refuse = "run here", "fan out", "refuse"
	for _, c := range []struct {
		master      bool
		requestType RequestType
		fromCluster bool
		want        string
	}{
		{master, LocalAny, false, runHere},
		{master, LocalMaster, false, runHere},
		{master, LocalMaster, true, runHere},
		{master, DistributedMaster, false, fanOut},
		{master, DistributedMaster, true, runHere},
		{master, "nonsense", false, refuse},

		{worker, LocalAny, false, runHere},
		{worker, LocalMaster, false, refuse},
		{worker, LocalMaster, true, refuse},
		{worker, DistributedMaster, false, refuse},
		{worker, DistributedMaster, true, runHere},
		{worker, "nonsense", false, refuse},
	} {
		route := func(single bool) string {
			e := &engine{cfg: Config{Single: single}, master: c.master}
			e.planner = planner{own: "m3", agents: recordedAgents, nodes: func() []string { return []string{"m3"} }}
			switch p, err := e.route(t.Context(), &Request{Type: c.requestType, FromCluster: c.fromCluster}); {
			case err != nil:
				return refuse
			case p.here:
				return runHere
			}
			return fanOut
		}
		if got := route(false); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
		if got := route(true); got != runHere {
			t.Errorf("with distribution disabled, %+v: got %v", c, got)
		}
	}
}

// Each combination of entry point and request type reaches the right node.
func TestRequest_ReachesTheRightNode(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		w.join("w4", plain, nil)
		who := func(requestType RequestType, args, more string) []byte {
			return ask{"wazuh.cluster.get_node_wrapper", args, requestType, allNodes + more}.JSON()
		}
		onMaster := func(request []byte) ([]byte, error) { return w.Ask(t.Context(), "7", request) }
		onWorker := func(request []byte) ([]byte, error) { return w3.Ask(t.Context(), "7", request) }
		forwarded := func(request []byte) ([]byte, error) { return w.AskNode(t.Context(), "7", "w4", request) }
		for name, c := range map[string]struct {
			ask     func([]byte) ([]byte, error)
			request []byte
			want    string // node name or error number
		}{
			"any, of the master":                {onMaster, who(LocalAny, "", ""), "m3"},
			"any, of a worker":                  {onWorker, who(LocalAny, "", ""), "m3"},
			"any, forwarded":                    {forwarded, who(LocalAny, "", ""), "w4"},
			"the master, of a worker":           {onWorker, who(LocalMaster, "", ""), "m3"},
			"the master, forwarded":             {forwarded, who(LocalMaster, "", ""), "1000"},
			"a node, of a worker":               {onWorker, who(DistributedMaster, `{"node_id": "w4"}`, ""), "w4"},
			"itself, of a worker":               {onWorker, who(DistributedMaster, `{"node_id": "w3"}`, ""), "w3"},
			"the master, by name":               {onWorker, who(DistributedMaster, `{"node_id": "m3"}`, ""), "m3"},
			"a node, of the master":             {onMaster, who(DistributedMaster, `{"node_id": "w4"}`, ""), "w4"},
			"a list of one":                     {onMaster, who(DistributedMaster, `{"node_list": ["w3"]}`, ""), "w3"},
			"forwarded, distributed":            {forwarded, who(DistributedMaster, "", ""), "1000"},
			"forwarded, routed already":         {forwarded, who(DistributedMaster, "", `, "from_cluster": true`), "w4"},
			"routed already, of the master":     {onMaster, who(DistributedMaster, "", `, "from_cluster": true`), "m3"},
			"a type that does not exist":        {onMaster, who("nonsense", "", ""), "1000"},
			"all, whose items cannot be merged": {onWorker, who(DistributedMaster, `{"node_list": "*"}`, `, "broadcasting": true`), "1000"},
		} {
			answer, err := c.ask(c.request)
			if err != nil {
				t.Errorf("%s: %v", name, err)
				continue
			}
			want := `{"node":"` + c.want + `","cluster":"wazuh","type":"` + map[bool]string{true: "master", false: "worker"}[c.want == "m3"] + `"}`
			if c.want == "1000" {
				if got := code(t, answer); got != errcode.Unspecified {
					t.Errorf("%s: got %s", name, answer)
				}
			} else if got := items(t, answer); got != want {
				t.Errorf("%s: got %s, want %s", name, got, want)
			}
		}
	})
}

func TestForward_UnknownNode(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		for _, node := range []string{"w9", "m3", ""} {
			_, err := w.AskNode(t.Context(), "7", node, ask{function: "wazuh.cluster.get_node_wrapper"}.JSON())
			if e := errcode.From(err); !errcode.Has(err, errcode.UnknownNode) || e.Extra != nil || e.Class != errcode.ClassCluster {
				t.Errorf("%q: %v", node, err)
			}
		}
	})
}

func TestWorker_WithoutAMaster(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		alone := NewWorker(Config{Node: "w3"}, functions(t))
		defer alone.Close()
		if _, err := alone.Ask(t.Context(), "7", ask{function: "test.sleep"}.JSON()); !errcode.Has(err, errcode.NotConnected) {
			t.Errorf("got %v", err)
		}
	})
}

// For a malformed request, a local program gets an error return. If the master
// forwarded the request to a worker, the worker sends a normal answer that contains the
// error.
func TestUndecodable(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w3 := w.join("w3", plain, nil)
		_, onMaster := w.Ask(t.Context(), "7", []byte("{"))
		_, onWorker := w3.Ask(t.Context(), "7", []byte("{"))
		for where, err := range map[string]error{"master": onMaster, "worker": onWorker} {
			if !errcode.Has(err, errcode.Unspecified) {
				t.Errorf("%s: %v", where, err)
			}
		}
		answer := mustAskNode(t, w, "w3", []byte("{"))
		if o := read(t, answer); o.Err == nil || o.Err.Code != errcode.Unspecified || o.Result != result.Result(nil) {
			t.Errorf("forwarded: %s", answer)
		}
	})
}

func mustAskNode(t *testing.T, w *world, node string, request []byte) []byte {
	t.Helper()
	answer, err := w.AskNode(t.Context(), "7", node, request)
	return mustAsk(t, answer, err)
}
