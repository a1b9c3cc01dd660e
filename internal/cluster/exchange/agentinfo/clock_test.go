package agentinfo

import (
	"fmt"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/testkit/pairtest"
)

func TestMaster_StoresTimesByItsOwnClock(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dst := newSink()
		_, worker, _ := pairtest.Connect(t, "w1", false, pairtest.Of(NewMaster(MasterConfig{}, dst).Offer), pairtest.ByHand(make(chan string, 8), cmdDone))
		for _, round := range []struct{ lead, delay time.Duration }{{-time.Hour, 0}, {0, 0}, {0, 15 * time.Second}, {time.Hour, 0}} {
			clock, want := time.Now().Add(round.lead), time.Now().Unix()-30
			if _, err := worker.Request(t.Context(), cmdPermission, fmt.Append(nil, clock.Add(-round.delay).UnixMilli())); err != nil {
				t.Fatal(err)
			}
			chunk := fmt.Appendf(nil, `[{"id":1,"last_keepalive":%d}]`, clock.Unix()-30)
			id := worker.SendText(t, string(chunks.Encode(setCommand, payload, [][]byte{chunk})))
			if _, err := worker.Request(t.Context(), cmdString, []byte(id)); err != nil {
				t.Fatal(err)
			}
			pairtest.Quiet(10 * time.Second)
			if got := dst.agents[1].Alive; got != want {
				t.Errorf("%v: the keep-alive is %d s off", round, got-want)
			}
		}
	})
}

func TestToOwnClock(t *testing.T) {
	const whole = `[{"id":7,"name":"\"last_keepalive\":500","last_keepalive":%d,"disconnection_time":0},{"disconnection_time":%[1]d}]`
	if got := toOwnClock(fmt.Appendf(nil, whole, 500), wholeTimes, 100); string(got) != fmt.Sprintf(whole, 400) {
		t.Errorf("whole: %s", got)
	}
	const brief = "7 %d a 0 0 123;8 - n - - ff;9 %[1]d d %[1]d 3 1f;"
	if got := toOwnClock(fmt.Appendf(nil, brief, 500), briefTimes, -100); string(got) != fmt.Sprintf(brief, 600) {
		t.Errorf("brief: %s", got)
	}
}
