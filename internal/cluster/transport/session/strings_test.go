package session

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/errcode"
)

func TestStrings_WholeString(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	id := fx.p.OK("new_str", "11")
	for _, chunk := range []string{"hello ", "", "wor", "ld and more than was announced"} {
		if got := fx.p.OK("str_upd", id+" "+chunk); got != "String updated" {
			t.Errorf("answer %q", got)
		}
	}
	if got, err := fx.TakeString(id); err != nil || string(got) != "hello world" {
		t.Errorf("%q, %v", got, err)
	}
	if _, err := fx.TakeString(id); !errors.Is(err, ErrUnknownString) {
		t.Errorf("a second time: %v", err)
	}
}

func TestStrings_EmptyString(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	if got, err := fx.TakeString(fx.p.OK("new_str", "0")); err != nil || len(got) != 0 {
		t.Errorf("%q, %v", got, err)
	}
}

func TestStrings_Refused(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	id := fx.p.OK("new_str", "3")
	for _, c := range []struct{ command, payload, want string }{
		{"new_str", "", "length expected"},
		{"new_str", "-1", "length expected"},
		{"new_str", "12a", "length expected"},
		{"new_str", "99999999999999999999", "length expected"},
		{"new_str", "268435457", "limit reached"},
		{"str_upd", "123 x", "unknown string id"},
		{"str_upd", id, "expected"},
		{"str_upd", "x" + id + " x", "unknown string id"},
		{"str_upd", "-1 x", "unknown string id"},
		{"err_str", "x", "length expected"},
	} {
		name, text := fx.p.Ask(c.command, c.payload)
		e := errcode.Parse([]byte(text))
		if name != "err" || e.Code != errcode.Unspecified || e.Class != errcode.ClassInternal || !strings.Contains(text, c.want) {
			t.Errorf("%s %q: %s %s", c.command, c.payload, name, text)
		}
	}
	for _, id := range []string{"", "x", "-1", "4294967296", "1 2"} {
		if _, err := fx.TakeString(id); !errors.Is(err, ErrUnknownString) {
			t.Errorf("take %q: %v", id, err)
		}
	}
}

// The command err_str abandons the transfer of a long string. It identifies the
// transfer by the string's size, because the peer never learned the transfer's ID.
func TestStrings_Abandoned(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	begun, other := fx.p.OK("new_str", "5"), fx.p.OK("new_str", "6")
	fx.p.OK("str_upd", begun+" x")
	untouched := fx.p.OK("new_str", "5")
	if got := fx.p.OK("err_str", "5"); got != untouched {
		t.Errorf("removed %s, want %s", got, untouched)
	}
	if got := fx.p.OK("err_str", "5"); got != "None" {
		t.Errorf("removed %s, want None", got)
	}
	fx.p.OK("str_upd", other+" y")
	fx.p.Refused("str_upd", untouched+" z", "unknown string id")
}

func TestStrings_Expire(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{StringAge: 10 * time.Minute}}).run()
		left, fed := fx.p.OK("new_str", "10"), fx.p.OK("new_str", "10")
		for range 4 {
			time.Sleep(4 * time.Minute)
			fx.p.OK("str_upd", fed+" x")
		}
		fx.p.Refused("str_upd", left+" x", "unknown string id")
		fx.strings.mu.Lock()
		defer fx.strings.mu.Unlock()
		if fx.strings.announced != 10 || len(fx.strings.open) != 1 {
			t.Errorf("%d bytes announced in %d strings", fx.strings.announced, len(fx.strings.open))
		}
	})
}

func TestSendString(t *testing.T) {
	for _, size := range []int{0, 1, 1000, chunkBytes, 3*chunkBytes + 1} {
		fx := newFixture(t, Config{}).run()
		text := bytes.Repeat([]byte("0123456789"), size/10+1)[:size]
		sent := begin(func() (string, error) { return fx.SendString(context.Background(), text) })
		if f := fx.p.Reply("new_str", "ok", "2233545809"); string(f.Payload) != fmt.Sprint(size) {
			t.Errorf("announced %q", f.Payload)
		}
		var got []byte
		for len(got) < size {
			f := fx.p.Reply("str_upd", "ok", "String updated")
			id, chunk, ok := bytes.Cut(f.Payload, []byte{' '})
			if !ok || string(id) != "2233545809" {
				t.Fatalf("chunk %.40q", f.Payload)
			}
			got = append(got, chunk...)
		}
		if o := <-sent; o.err != nil || o.value != "2233545809" || !bytes.Equal(got, text) {
			t.Errorf("%d bytes: id %q, %v, arrived %d", size, o.value, o.err, len(got))
		}
	}
}

// When a long string is sent to a Testudo peer, several chunks are sent without waiting
// for the reply to the first.
func TestSendString_SeveralChunksOnTheWay(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.OK(introduce, `{"release": "0.5", "features": []}`)
	text := bytes.Repeat([]byte("0123456789"), chunkBytes)[:6*chunkBytes]
	sent := begin(func() (string, error) { return fx.SendString(context.Background(), text) })
	fx.p.Reply("new_str", "ok", "7")
	var got []byte
	for len(got) < len(text) {
		var counters []uint32
		for range min(chunkWindow, (len(text)-len(got)+chunkBytes-3)/(chunkBytes-2)) {
			f := fx.p.Expect("str_upd")
			_, chunk, _ := bytes.Cut(f.Payload, []byte{' '})
			got = append(got, chunk...)
			counters = append(counters, f.Counter)
		}
		for _, c := range counters {
			fx.p.Send(c, "ok", "String updated")
		}
	}
	if o := <-sent; o.err != nil || o.value != "7" || !bytes.Equal(got, text) {
		t.Errorf("id %q, %v, arrived %d", o.value, o.err, len(got))
	}
	sent = begin(func() (string, error) { return fx.SendString(context.Background(), text) })
	fx.p.Reply("new_str", "ok", "8")
	fx.p.Reply("str_upd", "err", "no room")
	var remote *RemoteError
	if o := <-sent; !errors.As(o.err, &remote) {
		t.Errorf("%v, want the refusal", o.err)
	}
	fx.calls.mu.Lock()
	defer fx.calls.mu.Unlock()
	if len(fx.calls.open) > 0 {
		t.Errorf("%d requests are still waited for", len(fx.calls.open))
	}
}

func TestSendString_ToASession(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	id := fx.p.OK("new_str", "4")
	fx.p.OK("str_upd", id+" text")
	if got, err := fx.TakeString(id); string(got) != "text" {
		t.Error(err)
	}
}

func TestSendString_Failures(t *testing.T) {
	t.Run("not answered", func(t *testing.T) {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{}).run()
			sent := begin(func() (string, error) { return fx.SendString(context.Background(), make([]byte, 233)) })
			fx.p.Expect("new_str")
			if f := fx.p.Reply("err_str", "ok", "None"); string(f.Payload) != "233" {
				t.Errorf("err_str %q", f.Payload)
			}
			if o := <-sent; !isTimeout(o.err) {
				t.Errorf("%v, want 3020", o.err)
			}
		})
	})
	t.Run("refused", func(t *testing.T) {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{}).run()
			sent := begin(func() (string, error) { return fx.SendString(context.Background(), make([]byte, 233)) })
			fx.p.Reply("new_str", "err", "no room")
			var remote *RemoteError
			if o := <-sent; !errors.As(o.err, &remote) {
				t.Errorf("%v, want the refusal", o.err)
			}
			fx.p.Quiet(time.Minute)
		})
	})
	for _, id := range []string{"", "x", "12 34", strings.Repeat("9", 6<<20)} {
		fx := newFixture(t, Config{}).run()
		sent := begin(func() (string, error) { return fx.SendString(context.Background(), make([]byte, 233)) })
		fx.p.Reply("new_str", "ok", id)
		if o := <-sent; !errors.Is(o.err, ErrUnknownString) {
			t.Errorf("id %.40q: %v, want %v", id, o.err, ErrUnknownString)
		}
	}
}
