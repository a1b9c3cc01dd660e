package fanout

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/pairtest"
	"testudo/internal/testkit/stall"
)

var count = operator.Command[operator.None, int]{Name: "t_count"}

func countQuestion() Question[int] {
	return Question[int]{
		Feature: "count",
		Own:     func(context.Context) (int, error) { return 1, nil },
		Worker: func(ctx context.Context, s *session.Session) (int, error) {
			return Call(ctx, s, count, nil, 8)
		},
	}
}

// answering returns a worker's end that has the feature of countQuestion.
func answering(answer operator.Handler) func(*pairtest.End) {
	return func(e *pairtest.End) {
		e.Mux.Offer("count")
		HandleSlow(e.Mux, count.Name, MaxRequest, answer)
	}
}

func replying(text string, err error) func(*pairtest.End) {
	return answering(func(context.Context, []byte) ([]byte, error) { return []byte(text), err })
}

func hang(ctx context.Context, _ []byte) ([]byte, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestAsk_GivesEachNodeAnAnswerOrAReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cluster{Self: "m", Expected: func() []string { return []string{"gone", "m", "good", "gone"} }}
		for name, end := range map[string]func(*pairtest.End){
			"good":      replying("2", nil),
			"failing":   replying("", errcode.New(errcode.RequestTimeout, nil)),
			"malformed": replying("two", nil),
			"older":     pairtest.Of(),
			"oversized": replying("123456789", nil),
			"silent":    answering(hang),
			"stopping": func(e *pairtest.End) {
				answering(hang)(e)
				time.AfterFunc(time.Second, func() { e.Close(nil) })
			},
		} {
			pairtest.Connect(t, name, false, pairtest.Of(c.Offer), end)
		}
		pairtest.Connect(t, "wazuh", true, pairtest.Of(c.Offer), pairtest.Of())
		synctest.Wait()

		began := time.Now()
		answers, gaps := Ask(t.Context(), c, countQuestion())
		if !slices.Equal(InOrder(c, answers), []int{1, 2}) || time.Since(began) != defaultTimeout {
			t.Errorf("answers %v after %s", answers, time.Since(began))
		}
		want := []Gap{
			{"failing", Failed, "it gives no answer: "},
			{"gone", Absent, "it isn't connected"},
			{"malformed", Malformed, "its answer is malformed: "},
			{"older", TooOld, "it runs an older Testudo"},
			{"oversized", Malformed, "its answer is too long"},
			{"silent", TimedOut, "it doesn't answer in time"},
			{"stopping", Absent, "it disconnected before it answered"},
			{"wazuh", Wazuh, "it runs Wazuh"},
		}
		beginsAlike := func(got, want Gap) bool {
			return got.Node == want.Node && got.Reason == want.Reason && strings.HasPrefix(got.Detail, want.Detail)
		}
		if !slices.EqualFunc(gaps, want, beginsAlike) {
			t.Errorf("gaps %q, want %q", gaps, want)
		}
		if absent := c.Absent(); !slices.Equal(absent, []string{"gone"}) {
			t.Errorf("absent: %q", absent)
		}
	})
}

func TestAsk_SelectsNodes(t *testing.T) {
	c := &Cluster{Self: "m", Expected: func() []string { return []string{"gone"} }}
	q := countQuestion()
	q.Only = Named("m")
	q.Own = func(context.Context) (int, error) { return 1, errors.New("its disk is full") }
	answers, gaps := Ask(t.Context(), c, q)
	if len(answers) > 0 || !slices.Equal(gaps, []Gap{{"m", Failed, "its disk is full"}}) {
		t.Errorf("answers %v, gaps %q", answers, gaps)
	}
}

// A worker that has just connected looks like Wazuh until it names its features.
func TestAsk_WaitsForAnIntroduction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cluster{Self: "m"}
		_, worker, _ := pairtest.Connect(t, "w", true, pairtest.Of(c.Offer), replying("2", nil))
		synctest.Wait()
		time.AfterFunc(introductionTime/2, func() { _ = worker.Introduce(t.Context()) })
		if answers, gaps := Ask(t.Context(), c, countQuestion()); answers["w"] != 2 {
			t.Errorf("answers %v, gaps %q", answers, gaps)
		}
	})
}

func TestAsk_BoundsTheOpenRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Cluster{Self: "m"}
		var open atomic.Int64
		slow := func(context.Context, []byte) ([]byte, error) {
			defer open.Add(-1)
			if n := open.Add(1); n > maxParallel {
				t.Errorf("%d requests are open", n)
			}
			time.Sleep(defaultTimeout - time.Second)
			return []byte("2"), nil
		}
		for i := range maxParallel + 2 {
			pairtest.Connect(t, fmt.Sprint("w", i), false, pairtest.Of(c.Offer), answering(slow))
		}
		synctest.Wait()
		if _, gaps := Ask(t.Context(), c, countQuestion()); len(gaps) > 0 {
			t.Errorf("the wait for a turn counts as a worker's time: %q", gaps)
		}
	})
}

func TestWithFailure(t *testing.T) {
	gaps := []Gap{{"a", Absent, "it isn't connected"}}
	gaps = WithFailure(gaps, "a", "it isn't connected")
	gaps = WithFailure(gaps, "b", "")
	gaps = WithFailure(gaps, "c", "its disk is full")
	if len(gaps) != 2 || gaps[1] != (Gap{"c", Failed, "its disk is full"}) {
		t.Errorf("gaps %q", gaps)
	}
}

func TestAsk_NamesAMasterWhoseDiskHangs(t *testing.T) {
	q := countQuestion()
	q.Timeout = time.Millisecond
	q.Own = func(context.Context) (int, error) {
		<-t.Context().Done()
		return 1, nil
	}
	answers, gaps := Ask(t.Context(), &Cluster{Self: "m", Disks: stall.Watch(t)}, q)
	if len(answers) > 0 || !slices.Equal(gaps, []Gap{{"m", TimedOut, "its disk doesn't answer"}}) {
		t.Errorf("answers %v, gaps %q", answers, gaps)
	}
}
