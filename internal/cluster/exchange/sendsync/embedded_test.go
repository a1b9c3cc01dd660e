package sendsync

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/pairtest"
)

// withEmbedded returns an option that makes f the master's embedded authd.
func withEmbedded(f Embedded) func(*MasterConfig) {
	return func(c *MasterConfig) {
		c.Embedded, c.Features = map[string]Embedded{"authd": f}, []string{session.FeatureEnrol}
	}
}

// testudoWorker connects a worker that negotiates the Testudo features.
func testudoWorker(t *testing.T, m *Master, name string) *Worker {
	t.Helper()
	w := NewWorker(WorkerConfig{})
	_, _, _ = pairtest.Connect(t, name, false, pairtest.Of(m.Offer), pairtest.Of(w.Offer))
	awaitSession(w)
	return w
}

var authd = []byte(`{"daemon_name": "authd", "message": {"function":"get"}}`)

// A daemon that runs in the master's process is called directly, not through its
// socket, for 4.7.5 and Testudo workers alike. Answers that are too large for one frame
// arrive too.
func TestEmbedded_Answers(t *testing.T) {
	home := newHome(t)
	startDaemon(t, home, "authd", func(context.Context, string) string { return "from the socket" })
	size := 0
	m, _ := master(home, withEmbedded(func(_ context.Context, _ string, message []byte) []byte {
		return []byte(string(message) + strings.Repeat("x", size))
	}))
	old, _, _ := worker(t, m, "old")
	ours := testudoWorker(t, m, "new")
	if old.PeerHas(session.FeatureEnrol) || !ours.PeerHas(session.FeatureEnrol) || ours.PeerHas("other") || NewWorker(WorkerConfig{}).PeerHas(session.FeatureEnrol) {
		t.Error("PeerHas reports the wrong features")
	}
	for _, size = range []int{0, maxInline, 3 * maxInline} {
		for name, w := range map[string]*Worker{"old": old, "new": ours} {
			got, err := w.Ask(t.Context(), "17", authd)
			if want := `{"function":"get"}` + strings.Repeat("x", size); err != nil || string(got) != want {
				t.Errorf("%s, %d: %.50q, %v", name, size, got, err)
			}
		}
	}
}

// A master without an embedded authd doesn't offer the enrolment feature.
func TestEmbedded_NoFeature(t *testing.T) {
	m, _ := master(newHome(t))
	if testudoWorker(t, m, "w1").PeerHas(session.FeatureEnrol) {
		t.Error("a master without an embedded authd offers the feature")
	}
}

// A daemon that runs in the master's process handles many requests at once. Each worker
// may have only a limited number in progress, so that it can't starve the other
// workers.
func TestEmbedded_ManyAtATime(t *testing.T) {
	arrived, may := make(chan string, 2*embeddedWaiting), make(chan struct{})
	m, _ := master(newHome(t), withEmbedded(func(ctx context.Context, _ string, message []byte) []byte {
		arrived <- string(message)
		select {
		case <-may:
		case <-ctx.Done():
		}
		return message
	}))
	first, second := testudoWorker(t, m, "w1"), testudoWorker(t, m, "w2")
	first.cfg.Open = 2 * embeddedWaiting
	var asking sync.WaitGroup
	busy := make(chan error, embeddedWaiting)
	for i := range embeddedWaiting + 1 {
		asking.Go(func() {
			if _, err := first.Ask(t.Context(), fmt.Sprint(i), authd); err != nil {
				busy <- err
			}
		})
	}
	if err := <-busy; !strings.HasPrefix(err.Error(), fmt.Sprintf("Error %d - ", errcode.Busy)) {
		t.Errorf("%v, want busy", err)
	}
	for range embeddedParallel / 2 {
		<-arrived
	}
	asking.Go(func() {
		if answer, err := second.Ask(t.Context(), "1", authd); err != nil {
			t.Errorf("%q, %v of the other worker", answer, err)
		}
	})
	<-arrived // the second worker's request doesn't wait for those of the first
	close(may)
	asking.Wait()
	close(busy)
	for err := range busy {
		t.Error(err)
	}
}

func TestEmbedded_Fails(t *testing.T) {
	m, _ := master(newHome(t), func(c *MasterConfig) { c.AnswerTime, c.MessageBytes = 50*time.Millisecond, 100 },
		withEmbedded(func(ctx context.Context, _ string, _ []byte) []byte {
			<-ctx.Done()
			return nil
		}))
	w := testudoWorker(t, m, "w1")
	for request, want := range map[string]string{
		string(authd): "Error 1014 - Error communicating with socket: auth does not answer",
		`{"daemon_name": "authd", "message": "` + strings.Repeat("x", 101) + `"}`: "Error 1014 - Error communicating with socket: auth: message longer than the limit",
	} {
		_, err := w.Ask(t.Context(), "17", []byte(request))
		if text, ok := errors.AsType[session.PlainError](err); !ok || string(text) != want {
			t.Errorf("%v\nwant %s", err, want)
		}
	}
}

func TestWorker_InlineAnswerWithoutClient(t *testing.T) {
	_, m := peerMaster(t, time.Minute, pairtest.ByHand(make(chan string, 9)))
	if _, err := m.Request(t.Context(), cmdInline, []byte("17")); !errcode.Has(err, errcode.Unspecified) {
		t.Errorf("%v, want 1000", err)
	}
	if answer, err := m.Request(t.Context(), cmdInline, []byte("17 x")); err != nil || string(answer) != textForwarded {
		t.Errorf("%q, %v", answer, err)
	}
}

// A late answer to an abandoned request must not reach the client's next request.
func TestEmbedded_LateAnswer(t *testing.T) {
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	m, _ := master(newHome(t), withEmbedded(func(ctx context.Context, _ string, _ []byte) []byte {
		giveUp()
		<-ctx.Done()
		return nil
	}))
	w := testudoWorker(t, m, "w1")
	if _, err := w.Ask(ctx, "enrolment", authd); err == nil {
		t.Fatal("the request got an answer")
	}
	if _, _, _, err := w.enter("enrolment"); err != nil || w.deliver("enrolment", answer{}) {
		t.Errorf("the next request took the late answer; error %v", err)
	}
}
