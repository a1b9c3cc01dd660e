package sendsync

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/pairtest"
)

// The master limits the error reports that it holds for a worker that never
// acknowledges them.
func TestMaster_LimitsUnacknowledgedErrors(t *testing.T) {
	const most = 8
	m, _ := master(newHome(t), func(c *MasterConfig) { c.Failing = most })
	over := make(chan struct{})
	_, w, _ := pairtest.Connect(t, "w1", true, pairtest.Of(m.Offer), func(e *pairtest.End) {
		e.Mux.Handle(cmdError, func(context.Context, *session.Session, []byte) (session.Reply, error) {
			<-over
			return session.OK("Thanks"), nil
		})
	})
	defer close(over)
	question := []byte(`17 {"daemon_name":"` + strings.Repeat("x", 1000) + `","message":"m"}`)
	for range most {
		if _, err := w.Request(t.Context(), cmdAsk, question); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := w.Request(t.Context(), cmdAsk, question); !errcode.Has(err, errcode.Busy) {
		t.Errorf("%v, want busy", err)
	}
}

// An oversized message is refused at once, without waiting for the busy daemon.
func TestEmbedded_TooLongAtOnce(t *testing.T) {
	busy := make(chan struct{}, embeddedParallel)
	m, _ := master(newHome(t), withEmbedded(func(ctx context.Context, _ string, _ []byte) []byte {
		busy <- struct{}{}
		<-ctx.Done() // block until the session ends
		return nil
	}))
	w := testudoWorker(t, m, "w1")
	for range embeddedParallel / 2 {
		go func() { _, _ = w.Ask(context.Background(), "17", authd) }()
	}
	for range embeddedParallel / 2 {
		<-busy
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	_, err := w.Ask(ctx, "17", []byte(`{"daemon_name": "authd", "message": "`+strings.Repeat("x", embeddedBytes+1)+`"}`))
	want := "Error 1014 - Error communicating with socket: auth: message longer than the limit"
	if text, ok := errors.AsType[session.PlainError](err); !ok || string(text) != want {
		t.Errorf("%v\nwant %s", err, want)
	}
}
