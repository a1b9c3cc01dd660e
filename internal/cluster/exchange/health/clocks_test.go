package health

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/pairtest"
)

const twoDays = 48 * time.Hour

func TestReadClock_NoDelayLooksLikeAWrongClock(t *testing.T) {
	asked := time.Now()
	for theirs, want := range map[time.Duration]time.Duration{0: 0, time.Minute: 0, time.Hour: 0, 2 * time.Hour: time.Hour, -time.Hour: -time.Hour} {
		if got := readClock(asked.Add(theirs), asked, asked.Add(time.Hour)).lead; got != want {
			t.Errorf("a reply with the time +%v: got %v, want %v", theirs, got, want)
		}
	}
}

func TestClockVerdict_NamesTheNodeThatDiffers(t *testing.T) {
	for name, test := range map[string]struct {
		workers []time.Duration
		jump    time.Duration
		want    string
	}{
		"all agree":             {[]time.Duration{20 * time.Second, -20 * time.Second}, 0, ""},
		"a worker":              {[]time.Duration{0, -twoDays}, 0, "w1: Its clock is 2 days behind, compared with most"},
		"the master":            {[]time.Duration{time.Minute, time.Minute}, 0, "m: Its clock is 60 seconds behind, compared with most"},
		"one of two":            {[]time.Duration{5 * time.Minute}, time.Hour, "w0: Its clock is 5 minutes ahead, compared with m,"},
		"the master has jumped": {[]time.Duration{-twoDays}, twoDays, "m: Its clock is 2 days ahead, compared with w0,"},
	} {
		leads := map[string]time.Duration{"m": 0}
		for i, lead := range test.workers {
			leads[fmt.Sprint("w", i)] = lead
		}
		v := newClockVerdict(leads, "m", test.jump)
		var got []string
		for _, node := range sorted.Keys(leads) {
			r := Report{Node: node}
			r.addClock(v)
			for _, f := range r.Findings {
				got = append(got, fmt.Sprintf("%.*s", len(test.want), node+": "+f.Text))
			}
		}
		if test.want == "" && got != nil || test.want != "" && (len(got) != 1 || got[0] != test.want) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestRound_TellsBothNodesThatTheirClocksDiffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		world := healthyWorld()
		world.members[0].Connected, world.members[0].LastKeepAlive = time.Now(), time.Now()
		m, w := world.master(), worker(link{connected: time.Now()}, true, status.NewBoard())
		m.cfg.Clock, w.cfg.Clock = trustedtime.Jumped(0), trustedtime.Jumped(0)
		_, _, stop := pairtest.Connect(t, "w1", false, pairtest.Of(m.cfg.Cluster.Offer, m.Offer), pairtest.Of(w.Offer))
		defer stop()
		synctest.Wait()

		m.clocks.note("w1", clockReading{lead: twoDays, at: time.Now()})
		if a := m.Round(t.Context()); len(a.Problems) != 1 || a.Problems[0].Name != ClockDiffers.Name || a.Problems[0].Node != "w1" {
			t.Errorf("got %s", describeProblems(a))
		}
		if time.Since(w.cfg.Clock.Earliest()) != twoDays || time.Until(m.cfg.Clock.Latest()) != twoDays {
			t.Errorf("the worker trusts %v, and the master allows for %v", w.cfg.Clock.Earliest(), m.cfg.Clock.Latest())
		}
		if a := m.Round(t.Context()); len(a.Problems) > 0 || !w.cfg.Clock.HasPassed(time.Now()) {
			t.Errorf("after a new reading, got %s", describeProblems(a))
		}
	})
}
