package sendsync

import (
	"context"
	"errors"
	"testing"

	"testudo/internal/installation/errcode"
)

func TestWatch_RemembersUntilAnAnswer(t *testing.T) {
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	var err error
	w := &Watch{ask: func(context.Context, string, []byte) ([]byte, error) { return nil, err }}
	for _, c := range []struct {
		ctx      context.Context
		err      error
		failures int
	}{
		{t.Context(), errcode.New(errcode.NotConnected, nil), 0},
		{gone, errors.New("the agent has gone"), 0},
		{t.Context(), errors.New("no authd"), 1},
		{t.Context(), errors.New("still no authd"), 2},
		{t.Context(), errcode.New(errcode.NotConnected, nil), 2},
		{t.Context(), nil, 0},
	} {
		err = c.err
		if _, got := w.Ask(c.ctx, "enrolment", nil); !errors.Is(got, c.err) {
			t.Errorf("got %v, want %v", got, c.err)
		}
		problem := w.Problem()
		if problem.Failures != c.failures || problem.Failures == 2 && problem.Text != "still no authd" {
			t.Errorf("after %v: %+v", c.err, problem)
		}
	}
}
