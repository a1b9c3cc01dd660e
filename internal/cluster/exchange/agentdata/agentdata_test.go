package agentdata

import (
	"context"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/testkit/pairtest"
)

// repeat answers a number with a text of that length.
func repeat(_ context.Context, request []byte) ([]byte, error) {
	n, err := strconv.Atoi(string(request))
	return []byte(`"` + strings.Repeat("x", n) + `"`), err
}

func TestAsk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isAbsent atomic.Bool
		cluster := &fanout.Cluster{Self: "m", Expected: func() []string {
			if isAbsent.Load() {
				return []string{"c"}
			}
			return nil
		}}
		m := NewMaster(cluster, repeat)
		go m.Run(t.Context())
		a, b := &Worker{Answer: repeat}, &Worker{Answer: repeat}
		pairtest.Connect(t, "a", false, pairtest.Of(cluster.Offer, m.Offer), pairtest.Of(a.Offer))
		pairtest.Connect(t, "b", false, pairtest.Of(cluster.Offer, m.Offer), pairtest.Of(b.Offer))
		expect := func(node, request string, replies int, absent, calm bool) {
			t.Helper()
			pairtest.Quiet(3100 * time.Millisecond)
			roll, err := a.Ask(t.Context(), Question{Node: node, Request: []byte(request)})
			if err != nil || len(roll.Replies) != replies || roll.Absent != absent || (roll.Calm >= 3*time.Second) != calm {
				t.Errorf("got %d replies, absent %v, calm %v, %v", len(roll.Replies), roll.Absent, roll.Calm, err)
			}
		}
		expect("", "1", 2, false, true)
		expect("b", "300000", 1, false, false)
		expect("", "300000", 0, true, false) // too long for a roll call
		isAbsent.Store(true)
		expect("", "1", 2, true, false)
		isAbsent.Store(false)
		expect("", "1", 2, false, false)
		expect("", "1", 2, false, true)
		pairtest.Connect(t, "older", false, pairtest.Of(cluster.Offer, m.Offer), pairtest.Of())
		expect("", "1", 2, false, false)
		if _, err := a.Ask(t.Context(), Question{Request: []byte(strings.Repeat("1", maxRequest))}); err == nil {
			t.Error("a long request is accepted")
		}
	})
}
