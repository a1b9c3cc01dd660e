// Package pairtest helps to test the synchronisation protocols between master and
// worker. It connects a master's and a worker's session in memory, and reads recorded
// traffic between two Wazuh nodes.
package pairtest

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/peertest"
	"testudo/internal/testkit/recording"
)

// End is one end of a connection: a session with its command handlers and background
// tasks.
type End struct {
	*session.Session
	Log *check.Log
	Mux *session.Mux

	// StartsEarly makes a master start its tasks before the worker has named its features, as a real one may.
	StartsEarly bool

	works []func(context.Context)
}

// Offer is a function that registers one protocol's command handlers on a session. It
// returns the protocol's background task, or nil.
type Offer = func(*session.Session, *session.Mux) func(context.Context)

// Of returns a setup function for Connect. It calls each [Offer] to register its
// command handlers on the End, and collects their background tasks.
func Of(offers ...Offer) func(*End) {
	return func(e *End) {
		for _, offer := range offers {
			if work := offer(e.Session, e.Mux); work != nil {
				e.works = append(e.works, work)
			}
		}
	}
}

// ByHand returns a setup function for Connect that answers the given commands with
// "ok". It sends each request to the channel "got", formatted as "COMMAND PAYLOAD".
func ByHand(got chan<- string, commands ...string) func(*End) {
	return func(e *End) {
		for _, command := range commands {
			e.Mux.Handle(command, func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
				got <- command + " " + string(payload)
				return session.OK("Thanks"), nil
			})
		}
	}
}

// Connect connects a master's End to a worker's, after setting them up with asMaster
// and asWorker. They run until stop is called or the test ends. If plain is set, they
// don't negotiate extensions and treat each other as Wazuh 4.7.5 nodes.
func Connect(t *testing.T, worker string, plain bool, asMaster, asWorker func(*End)) (m, w *End, stop func()) {
	t.Helper()
	return ConnectAs(t, "4.7.5", worker, plain, asMaster, asWorker)
}

// ConnectAs is like Connect, but the worker announces the given version in its hello
// message.
func ConnectAs(t *testing.T, version, worker string, plain bool, asMaster, asWorker func(*End)) (m, w *End, stop func()) {
	t.Helper()
	key := peertest.NewKey(t, peertest.Key)
	local, remote := memnet.Pipe()
	hello := session.Hello{Name: worker, Cluster: "wazuh", Type: "worker", Version: version}
	m = &End{Session: session.New(local, session.Config{Key: key}), Log: check.NewLog(), Mux: session.NewMux()}
	w = &End{Session: session.New(remote, session.Config{Key: key}), Log: check.NewLog(), Mux: session.NewMux()}
	asMaster(m)
	asWorker(w)
	var running sync.WaitGroup
	for _, e := range []*End{m, w} {
		e.Establish(hello, e.Mux, e.Log.Logger())
		running.Go(func() { _ = e.Run(context.Background()) })
	}
	if m.StartsEarly {
		m.startTasks()
	}
	if !plain {
		if err := w.Introduce(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	m.startTasks()
	w.startTasks()
	stop = sync.OnceFunc(func() {
		m.Close(nil)
		w.Close(nil)
		running.Wait()
	})
	t.Cleanup(stop)
	return m, w, stop
}

func (e *End) startTasks() {
	for _, work := range e.works {
		e.Go(work)
	}
	e.works = nil
}

// SendText sends text to the peer as a chunked transfer and returns the transfer's ID.
func (e *End) SendText(t *testing.T, text string) string {
	t.Helper()
	id, err := e.SendString(t.Context(), []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// Quiet advances synctest's clock by d and waits until all goroutines are blocked.
func Quiet(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// Recorded is one message of a connection between two real 4.7.5 nodes.
type Recorded struct {
	At      float64 `json:"t"`   // timestamp in seconds
	Dir     string  `json:"dir"` // direction; "c2s" means from worker to master
	Command string  `json:"command"`
	Text    string  `json:"payload_text"`
}

// FromWorker reports whether the worker sent the message.
func (r Recorded) FromWorker() bool { return r.Dir == "c2s" }

// Recording returns the recorded messages. It skips the test if the recording is
// missing.
func Recording(t *testing.T) []Recorded {
	t.Helper()
	return recording.Lines[Recorded](t, "golden/cluster/main-worker.jsonl")
}
