package request

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/link/listener"
)

// fakeAgent is a Sender with one simulated agent.
type fakeAgent struct {
	mu       sync.Mutex
	peer     listener.Peer
	err      error                                   // returned by Peer
	onAsked  func(counter, text string, attempt int) // called for each request
	attempts int
	acks     int // number of acks that the Client sent for the agent's answers
	full     int // number of upcoming sends that fail with ErrQueueFull
}

func (a *fakeAgent) Peer(string) (listener.Peer, error) { return a.peer, a.err }

func (a *fakeAgent) Reply(_ listener.Peer, message []byte) error {
	counter, text, _ := strings.Cut(strings.TrimPrefix(string(message), "#!-req "), " ")
	a.mu.Lock()
	defer a.mu.Unlock()
	if text == "ack" {
		a.acks++
		return nil
	}
	if a.full > 0 {
		a.full--
		return listener.ErrQueueFull
	}
	a.attempts++
	go a.onAsked(counter, text, a.attempts)
	return nil
}

func TestAsk(t *testing.T) {
	tcp := listener.Peer{ID: "007"}
	udp := listener.Peer{ID: "007", UDP: true}
	for name, test := range map[string]struct {
		peer     listener.Peer
		err      error
		react    func(d *Client, counter string, attempt int)
		want     string
		wantErr  error
		attempts int
		acks     int
		took     time.Duration
	}{
		"answer": {peer: tcp, want: "ok {}", attempts: 1, react: func(d *Client, counter string, _ int) {
			d.Answer(tcp, []byte(counter+" ok {}"))
		}},
		"answer of another agent": {peer: tcp, wantErr: ErrTimeout, attempts: 1, took: time.Minute, react: func(d *Client, counter string, _ int) {
			d.Answer(listener.Peer{ID: "008"}, []byte(counter+" ok"))
		}},
		"empty answer": {peer: tcp, want: "", attempts: 1, react: func(d *Client, counter string, _ int) { d.Answer(tcp, []byte(counter+" ")) }},
		"silent agent": {peer: tcp, wantErr: ErrTimeout, attempts: 1, took: time.Minute, react: func(*Client, string, int) {}},
		"unknown":      {err: listener.ErrUnknownAgent, wantErr: listener.ErrUnknownAgent},
		"gone":         {err: listener.ErrNotConnected, wantErr: ErrCannotSend},
		"UDP": {peer: udp, want: "ok", attempts: 1, acks: 1, took: 5 * time.Second, react: func(d *Client, counter string, _ int) {
			d.Answer(udp, []byte(counter+" ack"))
			time.Sleep(5 * time.Second)
			d.Answer(udp, []byte(counter+" ok"))
		}},
		"UDP, lost twice": {peer: udp, want: "ok", attempts: 3, acks: 2, took: 2 * time.Second, react: func(d *Client, counter string, attempt int) {
			if attempt == 3 {
				d.Answer(udp, []byte(counter+" ok"))
				d.Answer(udp, []byte(counter+" ok")) // duplicate answer
			}
		}},
		"UDP, always lost": {peer: udp, wantErr: ErrAttempts, attempts: 4, took: 4 * time.Second, react: func(*Client, string, int) {}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d, a := New(Config{}), &fakeAgent{peer: test.peer, err: test.err}
				a.onAsked = func(counter, text string, attempt int) {
					if text != "agent getconfig client" {
						t.Errorf("the agent is asked %q", text)
					}
					test.react(d, counter, attempt)
				}
				d.Attach(a)
				began := time.Now()
				answer, err := d.Ask(t.Context(), "007", []byte("agent getconfig client"))
				if string(answer) != test.want || !errors.Is(err, test.wantErr) {
					t.Errorf("got %q, %v, want %q, %v", answer, err, test.want, test.wantErr)
				}
				if took := time.Since(began); took != test.took {
					t.Errorf("took %v, want %v", took, test.took)
				}
				synctest.Wait()
				if a.attempts != test.attempts || a.acks != test.acks || len(d.open) > 0 {
					t.Errorf("%d attempts, %d acknowledgements, %d requests left; want %d, %d, 0", a.attempts, a.acks, len(d.open), test.attempts, test.acks)
				}
			})
		})
	}
}

// TestAsk_Bounds checks that requests beyond Config.MaxOpen fail with ErrBusy after
// waiting.
func TestAsk_Bounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(Config{MaxOpen: 2, ResponseTime: 15 * time.Second})
		d.Attach(&fakeAgent{peer: listener.Peer{ID: "007"}, onAsked: func(string, string, int) {}})
		var all sync.WaitGroup
		var mu sync.Mutex
		errs := map[string]int{}
		for range 5 {
			all.Go(func() {
				_, err := d.Ask(t.Context(), "007", []byte("com restart"))
				mu.Lock()
				defer mu.Unlock()
				errs[fmt.Sprint(err)]++
			})
		}
		all.Wait()
		if errs["err Response timeout"] != 2 || errs["err Internal error"] != 3 {
			t.Errorf("got %v", errs)
		}
	})
}

// TestAsk_FullQueue checks that a request is retried, for a limited time, while the
// agent's send queue is full.
func TestAsk_FullQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, peer := New(Config{}), listener.Peer{ID: "007"}
		a := &fakeAgent{peer: peer, full: 20}
		a.onAsked = func(counter, _ string, _ int) { d.Answer(peer, []byte(counter+" ok")) }
		d.Attach(a)
		if answer, err := d.Ask(t.Context(), "007", []byte("x")); string(answer) != "ok" || err != nil {
			t.Errorf("got %q, %v", answer, err)
		}
		a.full = 1 << 20
		if _, err := d.Ask(t.Context(), "007", []byte("x")); !errors.Is(err, ErrCannotSend) {
			t.Errorf("got %v, want ErrCannotSend", err)
		}
	})
}

func TestAsk_Canceled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New(Config{})
		d.Attach(&fakeAgent{peer: listener.Peer{ID: "007"}, onAsked: func(string, string, int) {}})
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := d.Ask(ctx, "007", nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	})
}

func FuzzAnswer(f *testing.F) {
	f.Add("1a2b ok")
	f.Add(" ack")
	f.Fuzz(func(t *testing.T, text string) {
		d := New(Config{})
		d.Attach(&fakeAgent{})
		d.Answer(listener.Peer{ID: "007", UDP: true}, []byte(text))
	})
}
