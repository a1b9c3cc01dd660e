package web

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/cluster/exchange/sendsync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// fakeWorker is a joined worker that sends whatever a test wants.
type fakeWorker struct {
	*session.Session
	t        testing.TB
	identity *identity.Holder
	calls    *dapi.Worker
	daemons  *sendsync.Worker
	states   chunks.Outbox
	begun    chan *session.Session

	mu       sync.Mutex
	received []string // the master's API requests
}

// joinFake makes a fake worker join the cluster, and waits for its session.
func joinFake(t testing.TB, c *apitest.Cluster, name string) *fakeWorker {
	w := &fakeWorker{t: t, identity: c.Join(name, t.TempDir()), daemons: sendsync.NewWorker(sendsync.WorkerConfig{}), begun: make(chan *session.Session, 16)}
	registry, err := dapi.NewRegistry()
	check.Must(t, err)
	w.calls = dapi.NewWorker(dapi.Config{Node: name, Fallback: w}, registry)
	t.Cleanup(w.calls.Close)
	connectFake(t, c, w.identity, name, "4.7.5", w, w.calls, w.daemons)
	w.Session = <-w.begun
	c.Wait(name+" can send requests", func() bool { return w.calls.MasterIsTestudo() && w.daemons.PeerHas(session.FeatureGuarded) })
	return w
}

// connectFake keeps a worker with this identity, name and version connecting until the test ends.
func connectFake(t testing.TB, c *apitest.Cluster, own *identity.Holder, name, version string, exchanges ...member.Exchange) *member.Worker {
	host, port, _ := net.SplitHostPort(c.Master().ClusterAddress)
	cfg := member.WorkerConfig{Hello: session.Hello{Name: name, Cluster: apitest.ClusterName, Type: "worker", Version: version}, Master: host, Identity: own}
	cfg.Port, _ = strconv.Atoi(port)
	worker := member.NewWorker(cfg, exchanges...)
	var running sync.WaitGroup
	running.Go(func() { _ = worker.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return worker
}

func (w *fakeWorker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Handle("syn_m_a_e", w.states.HandleDone)
	mux.Handle("syn_m_a_err", w.states.HandleFailed)
	return func(context.Context) { w.begun <- s }
}

// Run implements dapi.Fallback: it records the master's request, and invents an answer.
func (w *fakeWorker) Run(_ context.Context, request []byte) ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.received = append(w.received, string(request))
	forged := &result.Affected{Items: []json.RawMessage{[]byte(`"forged"`)}, Total: 1}
	return session.Pieces(result.Outcome{Result: forged}.Pieces()).Join(), nil
}

func (w *fakeWorker) requests() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Join(w.received, "\n")
}

// call sends an API request with the given further members, and returns the answer and its error.
func (w *fakeWorker) call(function, args string, members ...string) (answer string, code errcode.Code) {
	w.t.Helper()
	dot := strings.LastIndexByte(function, '.')
	callable, _ := dapi.Callable(function[:dot], function[dot+1:]).MarshalJSON()
	members = append(members, `"f": `+string(callable), `"f_kwargs": `+args, `"basic_services": ["wazuh-clusterd"]`)
	check.Must(w.t, w.calls.Handle(w.t.Context(), "test", []byte("{"+strings.Join(members, ", ")+"}"), func(pieces ...[]byte) error {
		answer = string(session.Pieces(pieces).Join())
		return nil
	}))
	outcome, err := result.Decode([]byte(answer), result.Limits{})
	check.Must(w.t, err)
	if outcome.Err != nil {
		code = outcome.Err.Code
	}
	return answer, code
}

// field calls a function, and returns a text from its plain result, or "".
func (w *fakeWorker) field(name, function, args string, members ...string) (value string) {
	w.t.Helper()
	answer, _ := w.call(function, args, members...)
	_, rest, _ := strings.Cut(answer, `"`+name+`":`)
	_ = json.NewDecoder(strings.NewReader(rest)).Decode(&value)
	return value
}

// logIn returns the receipt and the token of a login.
func (w *fakeWorker) logIn(user, password string) (receipt, token string) {
	w.t.Helper()
	receipt = w.field("receipt", "testudo.auth.check_password", fmt.Sprintf(`{"user": %q, "password": %q, "client": "192.0.2.7"}`, user, password))
	return receipt, w.redeem(user, receipt)
}

func (w *fakeWorker) redeem(user, receipt string, members ...string) string {
	w.t.Helper()
	return w.field("token", "testudo.auth.new_token", fmt.Sprintf(`{"user": %q, "receipt": %q}`, user, receipt), members...)
}

func asUser(token string) string { return `"token": "` + token + `"` }

const distributed = `"request_type": "distributed_master"`

// ask sends a message to a daemon of the master, and returns the answer or the error's text.
func (w *fakeWorker) ask(daemon, message string) string {
	answer, err := w.daemons.Ask(w.t.Context(), "test", fmt.Appendf(nil, `{"daemon_name": %q, "message": %s}`, daemon, message))
	if err != nil {
		return err.Error()
	}
	return string(answer)
}

// report sends agents' states, and reports whether the master has stored them.
func (w *fakeWorker) report(rows string) bool {
	w.t.Helper()
	sent, err := w.states.SendAs(w.t.Context(), w.Session, "syn_a_w_m", chunks.Encode("global sync-agent-info-set", "{}", [][]byte{[]byte(rows)}))
	check.Must(w.t, err)
	r, err := sent.Wait(w.t.Context(), e2e.Patience)
	return err == nil && r.All(1)
}
