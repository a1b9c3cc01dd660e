package wdb

import (
	"errors"
	"strings"
	"testing"
)

// Unexpected replies are errors, not panics. The error for a refusal omits the
// request's arguments, which may contain a key.
func TestConn_OddReplies(t *testing.T) {
	f := newFakeServer(t, func(request string) string { return strings.TrimPrefix(request, "global x ") })
	c, err := Connect(t.Context(), f.path)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for _, reply := range []string{"okay", "nonsense", "ign x"} {
		if _, _, err := c.Call(t.Context(), "global x "+reply); err == nil {
			t.Errorf("%s was accepted", reply)
		}
	}
	_, _, err = c.Call(t.Context(), "global x err no such thing")
	refused, ok := errors.AsType[*RefusedError](err)
	if !ok || refused.Text != "no such thing" || err.Error() != "global x: no such thing" {
		t.Errorf("got %v", err)
	}
	if _, _, err := c.Call(t.Context(), strings.Repeat("x", MaxRequest+1)); err == nil || errors.Is(err, ErrLost) {
		t.Errorf("a request too long: %v", err)
	}
	if payload, more, err := c.Call(t.Context(), "global x due []"); err != nil || !more || string(payload) != "[]" {
		t.Errorf("got %s, %t, %v", payload, more, err)
	}
}
