package httpinput

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// shippers sends requests to an Input. The token "removed-NAME" or "unknown-NAME" has ended.
type shippers struct {
	*Input
	t *testing.T
}

func newShippers(t *testing.T) shippers {
	in := newInput(t)
	identify := in.cfg.Identify
	in.cfg.Identify = func(ctx context.Context, token string) (Sender, error) {
		switch kind, name, _ := strings.Cut(token, "-"); kind {
		case "removed":
			return Sender{Name: name}, &EndedToken{Hash: token, Name: name, Removed: time.Unix(86400, 0), HasSuccessor: true}
		case "unknown":
			return Sender{}, &EndedToken{Hash: token, Name: name}
		}
		return identify(ctx, token)
	}
	go in.Run(t.Context())
	return shippers{in, t}
}

// send makes some requests, each after a pause.
func (s shippers) send(token, address string, times int, pause time.Duration) {
	for range times {
		time.Sleep(pause)
		r := httptest.NewRequest(http.MethodPost, EventsPath, nil)
		r.SetBasicAuth("", token)
		s.Answer(Request{HTTP: r, Body: r.Body, From: netip.MustParseAddr(address), Accepted: func() {}})
	}
}

// want checks the number of conditions, and that they have these texts.
func (s shippers) want(count int, texts ...string) {
	s.t.Helper()
	all := s.cfg.Health.All()
	if len(all) != count {
		s.t.Fatalf("got the conditions %v, want %d", all, count)
	}
	for _, text := range texts {
		if !strings.Contains(fmt.Sprint(all), text) {
			s.t.Errorf("the conditions %v lack %q", all, text)
		}
	}
}

func TestEndedToken_IsReportedUntilItsSenderSucceedsOrStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShippers(t)
		s.send("removed-app", "192.0.2.1", 100, time.Millisecond) // the requests that were under way
		s.want(0)
		s.send("removed-app", "192.0.2.1", 1, minTrying)
		s.want(1, "sender-token-removed", "Sender app at 192.0.2.1", "removed on 1970-01-02", "'testudo senders add app --renew'")
		s.send("app", "192.0.2.2", 1, 0)
		s.send("other", "192.0.2.1", 1, 0)
		s.want(1)
		s.send("app", "192.0.2.1", 1, 0)
		s.want(0)

		s.send("removed-app", "192.0.2.1", 1, time.Second) // a second shipper has the same address
		s.send("app", "192.0.2.1", 1, 0)
		s.want(1)
		time.Sleep(minQuiet + time.Minute)
		s.want(0)

		s.send("unknown-hourly", "192.0.2.3", minTries, time.Hour)
		time.Sleep(time.Hour)
		s.want(1, "sender-token-unknown", "Sender hourly at 192.0.2.3", "backup", "'testudo senders add hourly'")
		time.Sleep(forgetTime)
		s.want(0)
		s.endedTokens.mu.Lock()
		defer s.endedTokens.mu.Unlock()
		if n := len(s.endedTokens.all) + len(s.endedTokens.byAddress); n > 0 {
			t.Errorf("%d refused clients stay", n)
		}
	})
}

func TestEndedToken_StrangersHideNoSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShippers(t)
		s.send("wrong", "192.0.2.9", 100, time.Second)
		s.send("removed-app", "192.0.2.1", minTries-1, minTrying)
		for i := range 2 * maxRefusedClients {
			s.send(fmt.Sprint("unknown-guess", i), "192.0.2.9", 1, time.Millisecond)
		}
		s.want(0)
		s.send("removed-app", "192.0.2.1", 1, 0)
		s.send("unknown-billing", "192.0.2.2", minTries, minTrying)
		for i := range 20 {
			s.send(fmt.Sprint("unknown-forged", i), "192.0.2.9", minTries, minTrying)
		}
		s.want(2, "Sender app", "Sender billing", "So do 16 more")
		s.endedTokens.mu.Lock()
		defer s.endedTokens.mu.Unlock()
		if n := len(s.endedTokens.all); n > maxRefusedClients {
			t.Errorf("got %d refused clients", n)
		}
	})
}

func TestEndedToken_AddressesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShippers(t)
		for i := range maxNamed {
			s.send(fmt.Sprint("unknown-forged", i), "192.0.2.9", minTries, minTrying)
		}
		s.send("unknown-billing", "192.0.2.2", minTries, minTrying)
		s.want(1, "Sender billing at 192.0.2.2", "'testudo senders add NAME'")
	})
}
