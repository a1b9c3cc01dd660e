package session

import (
	"context"
	"errors"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
)

func TestIntroduce(t *testing.T) {
	for _, c := range []struct {
		name, answer, text string
		testudo            bool
	}{
		{"one of ours", "ok", `{"release": "0.5", "features": ["push", "digest"]}`, true},
		{"a newer one of ours", "ok", `{"release": "0.10", "features": ["push", "other"], "cipher": {"x": 1}}`, true},
		{"a 4.7.5 node", "err", "unknown command 'b'testudo''", false},
		{"nonsense", "ok", "yes", false},
		{"far too much", "ok", `{"release": "0.5", "features": ["` + strings.Repeat("x", 5000) + `"]}`, false},
	} {
		fx := newFixture(t, Config{}).run()
		done := begin(func() (struct{}, error) { return struct{}{}, fx.Introduce(t.Context()) })
		if f := fx.p.Reply(introduce, c.answer, c.text); !strings.Contains(string(f.Payload), FeatureLarge) {
			t.Errorf("introduction %q", f.Payload)
		}
		if o := <-done; o.err != nil {
			t.Errorf("%s: %v", c.name, o.err)
		}
		if fx.PeerIsTestudo() != c.testudo || fx.PeerHas(FeaturePush) != c.testudo || fx.PeerHas(FeatureLarge) {
			t.Errorf("%s: Testudo %v, push %v, large %v", c.name, fx.PeerIsTestudo(), fx.PeerHas(FeaturePush), fx.PeerHas(FeatureLarge))
		}
	}
}

// The session survives a master that is too busy to answer.
func TestIntroduce_NotAnswered(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		if err := fx.Introduce(t.Context()); err != nil || fx.PeerIsTestudo() {
			t.Errorf("%v, Testudo %v", err, fx.PeerIsTestudo())
		}
		fx.Close(nil)
		if err := fx.Introduce(context.Background()); !errors.Is(err, ErrClosed) {
			t.Errorf("afterwards %v, want %v", err, ErrClosed)
		}
	})
}

func TestIntroduce_Answer(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.Refused(introduce, "yes", `"code": 1000`)
	if fx.PeerIsTestudo() {
		t.Error("nonsense made a Testudo node")
	}
	if got := fx.p.OK(introduce, `{"release": "0.5", "features": ["push"]}`); !strings.Contains(got, FeatureDigest) || !fx.PeerHas(FeaturePush) {
		t.Errorf("answer %q", got)
	}
}

func TestCancel(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	text := string(errcode.New(errcode.ReceiveTimeout, nil).JSON())
	for _, task := range []string{"None", "b9e8f8a5-unknown", ""} {
		if got := fx.p.OK("cancel_task", task+" "+text); got != "Request received correctly" {
			t.Errorf("task %q: %q", task, got)
		}
	}
	for _, payload := range []string{"", "None", "None oops", "None {"} {
		fx.p.Refused("cancel_task", payload, `"code": 1000`)
	}
}

func TestEcho(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	for _, text := range []string{"", "x", strings.Repeat("\x00\xff", 1000), strings.Repeat("y", 2*controlBytes)} {
		if got := fx.p.OK("echo", text); got != text {
			t.Errorf("echo of %d bytes has %d", len(text), len(got))
		}
	}
}

func TestSession_Accessors(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	if fx.Name() != "w1" || fx.Worker() != worker || fx.Log() == nil {
		t.Errorf("%s, %+v", fx.Name(), fx.Worker())
	}
	if fx.RemoteAddr().String() != "server:1" || fx.LocalAddr() != "client" {
		t.Errorf("%s, %s", fx.RemoteAddr(), fx.LocalAddr())
	}
	before := fx.LastHeard()
	fx.p.OK("echo", "")
	if fx.LastHeard().Before(before) || fx.Opened().After(fx.LastHeard()) || fx.Cause() != nil {
		t.Errorf("heard %v, before %v, opened %v", fx.LastHeard(), before, fx.Opened())
	}
}
