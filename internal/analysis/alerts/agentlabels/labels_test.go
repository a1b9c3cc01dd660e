package agentlabels

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/installation/agent"
)

// fakeDatabase returns a fixed answer or error and records the requests.
type fakeDatabase struct {
	answer   string
	err      error // returned by Query; if DeadlineExceeded, Query first waits for ctx to end
	requests []string
}

func (d *fakeDatabase) Query(ctx context.Context, request string) (string, error) {
	d.requests = append(d.requests, request)
	if errors.Is(d.err, context.DeadlineExceeded) {
		<-ctx.Done()
	}
	return "ok " + d.answer, d.err
}

// show returns the labels as they appear in alerts.log.
func show(labels *alert.Labels) string {
	text, _ := alert.New(alert.Options{}).AppendText(nil, &event.Event{}, &event.Verdict{Rule: &event.Rule{}}, labels)
	_, text2, _ := strings.Cut(string(text), "->\n")
	shown, _, _ := strings.Cut(text2, "Rule: ")
	return shown
}

func TestLabels_Keys(t *testing.T) {
	db := &fakeDatabase{answer: `[{"id":1,"key":"!\"secret\"","value":"x"},{"id":1,"key":"\"loc.room\"","value":"7"},
		{"id":1,"key":"plain","value":"y"},{"id":1,"key":"!plain","value":"y"},{"id":1,"key":"\"open","value":"y"},{"id":1,"key":"#\"_agent_ip\"","value":"10.0.0.5"}]`}
	for showHidden, want := range map[bool]string{false: "loc.room: 7\n", true: "secret: x\nloc.room: 7\n"} {
		c := NewLabelCache(db, LabelOptions{ShowHidden: showHidden})
		if got := show(c.Labels("001", time.Unix(100, 0))); got != want {
			t.Errorf("hidden %v: %q, want %q", showHidden, got, want)
		}
	}
	if db.requests[0] != "global get-labels 1" {
		t.Errorf("request %q", db.requests[0])
	}
}

func TestLabels_Own(t *testing.T) {
	c := NewLabelCache(&fakeDatabase{err: errors.New("must not be asked")}, LabelOptions{Own: []alert.Label{{Key: "site", Value: "hq"}}})
	if got := show(c.Labels("000", time.Unix(100, 0))); got != "site: hq\n" {
		t.Errorf("%q", got)
	}
}

func TestLabels_ReadsAgainOnlyAfterAChange(t *testing.T) {
	db, epoch := &fakeDatabase{answer: `[{"key":"\"a\"","value":"1"}]`}, uint32(0)
	c := NewLabelCache(db, LabelOptions{MaxAge: 10 * time.Second, Epoch: func(agent.ID) uint32 { return epoch }})
	for _, step := range []struct {
		second   int64
		epoch    uint32
		requests int
	}{{100, 0, 1}, {200, 0, 1}, {201, 1, 2}, {205, 2, 2}, {212, 2, 3}, {300, 2, 3}} {
		epoch = step.epoch
		c.Labels("001", time.Unix(step.second, 0))
		if len(db.requests) != step.requests {
			t.Errorf("second %d: %d requests, want %d", step.second, len(db.requests), step.requests)
		}
	}
}

// An agent's first alert can precede its first keep-alive, which has its address and labels.
func TestLabels_NewAgent(t *testing.T) {
	db, epoch, now := &fakeDatabase{answer: `[]`}, uint32(0), time.Unix(100, 0)
	c := NewLabelCache(db, LabelOptions{MaxAge: 10 * time.Second, Epoch: func(agent.ID) uint32 { return epoch }})
	c.Labels("001", now)
	c.Labels("001", now)
	db.answer, epoch = `[{"key":"\"a\"","value":"1"}]`, 1
	if got := show(c.Labels("001", now)); got != "a: 1\n" || len(db.requests) != 2 {
		t.Errorf("labels %q after %d requests", got, len(db.requests))
	}
}

func TestLabels_Age(t *testing.T) { synctest.Test(t, testAge) }

func testAge(t *testing.T) {
	db := &fakeDatabase{answer: `[{"key":"\"a\"","value":"1"}]`}
	c := NewLabelCache(db, LabelOptions{MaxAge: 10 * time.Second})
	for _, step := range []struct {
		second   int64
		answer   string
		err      error
		want     string
		requests int
	}{
		{100, "1", nil, "a: 1\n", 1},
		{110, "2", nil, "a: 1\n", 1}, // still cached
		{111, "2", nil, "a: 2\n", 2},
		{122, "3", errors.New("away"), "a: 2\n", 3}, // on error the old labels stay
		{122, "3", nil, "a: 2\n", 3},                // after an error the database isn't queried for a while
		{123, "3", nil, "a: 3\n", 4},
		{134, "4", context.DeadlineExceeded, "a: 3\n", 5},
		{163, "4", nil, "a: 3\n", 5}, // the pause is longer after a timeout
		{164, "4", nil, "a: 4\n", 6},
	} {
		db.answer, db.err = `[{"key":"\"a\"","value":"`+step.answer+`"}]`, step.err
		if got := show(c.Labels("7", time.Unix(step.second, 0))); got != step.want || len(db.requests) != step.requests {
			t.Errorf("second %d: %q after %d requests, want %q after %d", step.second, got, len(db.requests), step.want, step.requests)
		}
	}
}

func TestLabels_NoAgent(t *testing.T) {
	db := &fakeDatabase{answer: `[]`}
	c := NewLabelCache(db, LabelOptions{})
	for _, agent := range []string{"", "x", "-1", "1 2", "00000000001", strings.Repeat("x", 8000)} {
		if c.Labels(agent, time.Unix(100, 0)) != nil || len(db.requests) != 0 {
			t.Errorf("agent %.20q has labels, or the database was asked", agent)
		}
	}
	if got := c.count.Load(); got != 0 {
		t.Errorf("%d ids are kept", got)
	}
}

func BenchmarkLabels(b *testing.B) {
	c := NewLabelCache(&fakeDatabase{answer: `[]`}, LabelOptions{MaxAge: time.Minute})
	now := time.Now()
	b.ReportAllocs()
	for b.Loop() {
		c.Labels("001", now)
	}
}

type queryFunc func(request string) string

func (f queryFunc) Query(_ context.Context, request string) (string, error) { return f(request), nil }

func TestLabels_Groups(t *testing.T) {
	c := NewLabelCache(queryFunc(func(request string) string {
		if request == "global select-group-belong 1" {
			return `ok ["default","acme"]`
		}
		return `ok [{"key":"\"groups\"","value":"forged"}]`
	}), LabelOptions{Groups: true})
	text, _ := alert.New(alert.Options{}).AppendJSON(nil, &event.Event{AgentID: "001"}, &event.Verdict{}, c.Labels("001", time.Unix(100, 0)), alert.Alert)
	if want := `"agent":{"id":"001","labels":{"groups":"forged"},"groups":["default", "acme"]}`; !strings.Contains(string(text), want) {
		t.Errorf("%s lacks %s", text, want)
	}
}
