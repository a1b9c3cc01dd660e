package session

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/peertest"
)

// received is the result of Delivery.Wait.
type received struct {
	text string
	err  error
}

// waitForPackage registers a handler for "syn_i_w_m" deliveries. The handler calls
// Wait, blocks on release, and then sends the result to got.
func waitForPackage(limit time.Duration, got chan<- received, release <-chan struct{}) func(*Mux) {
	return func(m *Mux) {
		m.HandleDelivery("syn_i_w_m", func(ctx context.Context, d *Delivery) {
			u, err := d.Wait(ctx, limit)
			r := received{err: err}
			if u != nil {
				b, _ := io.ReadAll(u.Reader())
				r.text = string(b)
			}
			<-release
			if u != nil {
				_ = u.Close()
			}
			got <- r
		})
	}
}

func open() <-chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}

// uploaded uploads a file and returns its path without the leading slash, as the
// command that ends a package expects it.
func uploaded(p *peertest.Peer, name, text string) string {
	p.T.Helper()
	path := "/queue/cluster/w1/" + name
	p.OK("new_file", path)
	p.OK("file_upd", path+" "+text)
	p.OK("file_end", path+" "+digest(text))
	return path[1:]
}

func TestDelivery_Arrives(t *testing.T) {
	got := make(chan received, 1)
	fx := newFixture(t, Config{}).run(waitForPackage(time.Minute, got, open()))
	task := fx.p.OK("syn_i_w_m", "")
	if len(task) != 36 {
		t.Errorf("task %q is no UUID", task)
	}
	path := uploaded(fx.p, "a.zip", "content")
	if answer := fx.p.OK("syn_i_w_m_e", task+" "+path); answer != "File correctly received" {
		t.Errorf("answer %q", answer)
	}
	if r := <-got; r.err != nil || r.text != "content" {
		t.Errorf("%q, %v", r.text, r.err)
	}
	fx.p.Refused("syn_i_w_m_e", task+" "+path, `"code": 3027`)
	if left := fx.files(); len(left) != 0 {
		t.Errorf("left on disk: %v", left)
	}
}

func TestDelivery_PeerReportsFailure(t *testing.T) {
	report := string(errcode.New(errcode.RequestTimeout, "syn_i_w_m").JSON())
	for _, c := range []struct {
		name, payload string
		refused       bool
	}{
		{"of the task", "TASK " + report, false},
		{"of none", "None " + report, false},
		{"of another", "a378ce9b-5833-49cb-8cae-238bd8c652eb " + report, false},
		{"without a space", "None", true},
		{"no JSON", "None oops", true},
		{"empty", "", true},
	} {
		got := make(chan received, 1)
		fx := newFixture(t, Config{}).run(waitForPackage(time.Minute, got, open()))
		task := fx.p.OK("syn_i_w_m", "")
		payload := strings.Replace(c.payload, "TASK", task, 1)
		if c.refused {
			fx.p.Refused("syn_i_w_m_r", payload, `"code": 1000`)
		} else if answer := fx.p.OK("syn_i_w_m_r", payload); answer != "Error received" {
			t.Errorf("%s: answer %q", c.name, answer)
		}
		// In every case the waiting delivery fails.
		var remote *RemoteError
		if r := <-got; !errors.As(r.err, &remote) {
			t.Errorf("%s: %v", c.name, r.err)
		}
	}
}

func TestDelivery_FailureWithoutADelivery(t *testing.T) {
	fx := newFixture(t, Config{}).run(waitForPackage(time.Minute, make(chan received, 1), open()))
	fx.p.OK("syn_i_w_m_r", "None "+string(errcode.New(errcode.Unspecified, "no\nspace").JSON()))
	if log := fx.lines.String(); !strings.Contains(log, "Error in synchronization process: Error 1000") || strings.Contains(log, "no\nspace") {
		t.Errorf("log: %s", log)
	}
}

func TestDelivery_TimesOut(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		got := make(chan received, 1)
		fx := newFixture(t, Config{}).run(waitForPackage(2*time.Minute, got, open()))
		began := time.Now()
		task := fx.p.OK("syn_i_w_m", "")
		// Each piece of the file that arrives restarts the two-minute timeout.
		path := "/queue/cluster/w1/slow.zip"
		fx.p.OK("new_file", path)
		for range 3 {
			time.Sleep(90 * time.Second)
			fx.p.OK("file_upd", path+" x")
		}
		f := fx.p.Expect("cancel_task")
		id, text, _ := strings.Cut(string(f.Payload), " ")
		if e := errcode.Parse([]byte(text)); id != task || e.Code != errcode.ReceiveTimeout || e.Class != errcode.ClassCluster {
			t.Errorf("cancel_task %q", f.Payload)
		}
		if took := time.Since(began); took != 390*time.Second {
			t.Errorf("cancelled after %v", took)
		}
		// The sender finishes the upload, but the delivery has already timed out, so
		// its final command is refused.
		fx.p.OK("file_end", path+" "+digest("xxx"))
		fx.p.Refused("syn_i_w_m_e", task+" "+path[1:], `"code": 3027`)
		fx.p.Send(f.Counter, "ok", "Request received correctly")
		if r := <-got; !errcode.Has(r.err, errcode.ReceiveTimeout) {
			t.Errorf("%v, want 3039", r.err)
		}
		if left := fx.files(); len(left) != 0 {
			t.Errorf("left on disk: %v", left)
		}
	})
}

// An uploaded file is deleted if the delivery's handler returns without calling Wait.
func TestDelivery_NobodyWaits(t *testing.T) {
	arrived := make(chan struct{})
	fx := newFixture(t, Config{}).run(func(m *Mux) {
		m.HandleDelivery("syn_i_w_m", func(context.Context, *Delivery) { <-arrived })
	})
	task := fx.p.OK("syn_i_w_m", "")
	fx.p.OK("syn_i_w_m_e", task+" "+uploaded(fx.p, "a.zip", "x"))
	close(arrived)
	fx.p.Close()
	_ = fx.end()
	if left := fx.files(); len(left) != 0 {
		t.Errorf("left on disk: %v", left)
	}
}

func TestDelivery_WrongPath(t *testing.T) {
	for _, path := range []string{"queue/cluster/w1/none.zip", "etc/client.keys", "/etc/passwd", ""} {
		got := make(chan received, 1)
		fx := newFixture(t, Config{}).run(waitForPackage(time.Minute, got, open()))
		fx.p.Refused("syn_i_w_m_e", fx.p.OK("syn_i_w_m", "")+" "+path, `"code": 1000`)
		if r := <-got; !errors.Is(r.err, ErrUnknownUpload) && !errors.Is(r.err, ErrUploadPath) {
			t.Errorf("%q: %v", path, r.err)
		}
	}
	fx := newFixture(t, Config{}).run(waitForPackage(time.Minute, make(chan received, 1), open()))
	fx.p.Refused("syn_i_w_m_e", "no-space", `"code": 1000`)
}

// A new announcement supersedes a delivery whose package has not arrived.
func TestDelivery_Superseded(t *testing.T) {
	got := make(chan received, 2)
	fx := newFixture(t, Config{}).run(waitForPackage(time.Minute, got, open()))
	first, second := fx.p.OK("syn_i_w_m", ""), fx.p.OK("syn_i_w_m", "")
	if r := <-got; !errors.Is(r.err, ErrSuperseded) {
		t.Errorf("the first: %v, want %v", r.err, ErrSuperseded)
	}
	path := uploaded(fx.p, "a.zip", "x")
	fx.p.Refused("syn_i_w_m_e", first+" "+path, `"code": 3027`)
	fx.p.OK("syn_i_w_m_e", second+" "+uploaded(fx.p, "b.zip", "y"))
	if r := <-got; r.err != nil || r.text != "y" {
		t.Errorf("the second: %q, %v", r.text, r.err)
	}
}

// While the handler is busy with one delivery, only the newest of the following ones
// stays queued. The others never reach the handler.
func TestDelivery_OneAfterTheOther(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		got, release := make(chan received, 10), make(chan struct{}, 10)
		fx := newFixture(t, Config{}).run(waitForPackage(time.Minute, got, release))
		first := fx.p.OK("syn_i_w_m", "")
		fx.p.OK("syn_i_w_m_e", first+" "+uploaded(fx.p, "first.zip", "first"))
		synctest.Wait()
		for range 100 {
			task := fx.p.OK("syn_i_w_m", "")
			fx.p.OK("syn_i_w_m_e", task+" "+uploaded(fx.p, "between.zip", "between"))
			fx.p.OK("syn_i_w_m", "") // a new announcement deletes the file that was just uploaded
		}
		last := fx.p.OK("syn_i_w_m", "")
		fx.p.OK("syn_i_w_m_e", last+" "+uploaded(fx.p, "last.zip", "last"))
		if left := fx.files(); len(left) != 2 {
			t.Errorf("on disk: %v", left)
		}
		release <- struct{}{}
		release <- struct{}{}
		for _, want := range []string{"first", "last"} {
			if r := <-got; r.err != nil || r.text != want {
				t.Errorf("%q, %v; want %q", r.text, r.err, want)
			}
		}
		synctest.Wait()
		if len(got) != 0 || len(fx.inbound.open) != 0 {
			t.Errorf("%d tasks more, %d deliveries open", len(got), len(fx.inbound.open))
		}
	})
}

// Wait returns ErrClosed when the session ends.
func TestDelivery_SessionEnds(t *testing.T) {
	got := make(chan received, 1)
	fx := newFixture(t, Config{}).run(waitForPackage(time.Hour, got, open()))
	fx.p.OK("syn_i_w_m", "")
	fx.p.Close()
	_ = fx.end()
	if r := <-got; !errors.Is(r.err, ErrClosed) {
		t.Errorf("%v, want %v", r.err, ErrClosed)
	}
}
