package dapi

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

func inBubble(t *testing.T, f func(t *testing.T)) { t.Helper(); synctest.Test(t, f) }

// roster is a fixed list that implements Agents.
type roster []AgentNode

func (r roster) NodesOf(_ context.Context, ids []agent.ID) (list []AgentNode, err error) {
	for _, a := range r {
		if ids == nil || slices.Contains(ids, a.ID) {
			list = append(list, a)
		}
	}
	return list, nil
}

// recordedAgents holds the node of each agent at the time of the recordings.
var recordedAgents = roster{
	{0, "m3"}, {1, "m3"}, {2, "m3"}, {3, "m3"}, {4, "m3"}, {5, "w3"}, {6, "w3"}, {7, "w3"}, {8, "w3"},
	{9, "w4"}, {10, "w4"}, {11, "w9"}, {12, "unknown"},
}

// world is a test cluster: the master m3 and its workers.
type world struct {
	*Master
	t       *testing.T
	log     *check.Log
	workers map[string]*member

	mu    sync.Mutex
	names []string // connected workers
}

// member is a worker of the test cluster.
type member struct {
	*Worker
	master, worker *pairtest.End
	cut            func()
}

// node returns the configuration of a node, modified by change if that isn't nil.
func (w *world) node(name string, change func(*Config)) Config {
	cfg := Config{Node: name, Log: w.log.Logger()}
	if change != nil {
		change(&cfg)
	}
	return cfg
}

// newWorld starts the master m3. If change isn't nil, it modifies the master's
// configuration.
func newWorld(t *testing.T, change func(*Config)) *world {
	t.Helper()
	w := &world{t: t, log: check.NewLog(), workers: make(map[string]*member)}
	w.Master = NewMaster(w.node("m3", change), functions(t), recordedAgents, func() []string {
		w.mu.Lock()
		defer w.mu.Unlock()
		return append([]string{"m3"}, w.names...)
	})
	t.Cleanup(w.Close)
	return w
}

// join connects a worker. If plain is set, worker and master treat each other as 4.7.5
// nodes.
func (w *world) join(name string, plain bool, change func(*Config)) *member {
	w.t.Helper()
	m := &member{Worker: NewWorker(w.node(name, change), functions(w.t))}
	w.t.Cleanup(m.Close)
	var stop func()
	m.master, m.worker, stop = pairtest.Connect(w.t, name, plain, pairtest.Of(w.Offer), pairtest.Of(m.Offer))
	w.mu.Lock()
	w.names = append(w.names, name)
	w.mu.Unlock()
	m.cut = func() {
		w.mu.Lock()
		w.names = slices.DeleteFunc(w.names, func(n string) bool { return n == name })
		w.mu.Unlock()
		stop()
	}
	w.workers[name] = m
	synctest.Wait()
	return m
}

// forBothPeers runs f in a synctest bubble, once for Testudo peers and once for 4.7.5
// peers.
func forBothPeers(t *testing.T, f func(t *testing.T, plain bool)) {
	for _, plain := range []bool{false, true} {
		t.Run(map[bool]string{false: "Testudo", true: "4.7.5"}[plain], func(t *testing.T) {
			inBubble(t, func(t *testing.T) { f(t, plain) })
		})
	}
}

// ask describes a request for tests.
type ask struct {
	function    string
	args        string // "{}" when empty
	requestType RequestType
	extra       string // further JSON members, each preceded by a comma
}

func (a ask) JSON() []byte {
	module, name := a.function[:strings.LastIndex(a.function, ".")], a.function[strings.LastIndex(a.function, ".")+1:]
	text := `{"f": {"__callable__": {"__name__": "` + name + `", "__module__": "` + module + `", "__qualname__": "` + name +
		`", "__type__": "function"}}, "f_kwargs": ` + orDefault(a.args, "{}")
	if a.requestType != "" {
		text += `, "request_type": "` + string(a.requestType) + `"`
	}
	return []byte(text + a.extra + "}")
}

func orDefault(s, d string) string {
	if s == "" {
		return d
	}
	return s
}

// allNodes is a request's "nodes" JSON member, listing the nodes of the recorded
// cluster.
const allNodes = `, "nodes": ["m3", "w3", "w4"]`

// read decodes an answer.
func read(t *testing.T, data []byte) result.Outcome {
	t.Helper()
	o, err := result.Decode(data, result.Limits{})
	if err != nil {
		t.Fatalf("%.300s: %v", data, err)
	}
	return o
}

// items returns the affected items of an answer, joined by spaces. It fails the test
// for any other kind of answer.
func items(t *testing.T, data []byte) string {
	t.Helper()
	o := read(t, data)
	a, ok := o.Result.(*result.Affected)
	if !ok {
		t.Fatalf("got %.400s, want affected items", data)
	}
	list := make([]string, len(a.Items))
	for i, item := range a.Items {
		list[i] = string(item)
	}
	return strings.Join(list, " ")
}

// code returns the error number of an answer, or 0 for a result.
func code(t *testing.T, data []byte) errcode.Code {
	t.Helper()
	if o := read(t, data); o.Err != nil {
		return o.Err.Code
	}
	return 0
}

// mustAsk returns answer, or fails the test if err is set.
func mustAsk(t *testing.T, answer []byte, err error) []byte {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

// Ask calls Handle and returns the answer.
func (m *Master) Ask(ctx context.Context, client string, request []byte) (answer []byte, err error) {
	err = m.Handle(ctx, client, request, into(&answer))
	return answer, err
}

// AskNode calls Forward and returns the answer.
func (m *Master) AskNode(ctx context.Context, client, node string, request []byte) (answer []byte, err error) {
	err = m.Forward(ctx, client, node, request, into(&answer))
	return answer, err
}

// Ask calls Handle and returns the answer.
func (w *Worker) Ask(ctx context.Context, client string, request []byte) (answer []byte, err error) {
	err = w.Handle(ctx, client, request, into(&answer))
	return answer, err
}

// into returns a send function that stores the answer in *answer.
func into(answer *[]byte) func(...[]byte) error {
	return func(pieces ...[]byte) error {
		*answer = session.Pieces(pieces).Join()
		return nil
	}
}
