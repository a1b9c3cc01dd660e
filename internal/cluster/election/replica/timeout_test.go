package replica

import (
	"context"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// impairment decides the fate of size bytes on their way between two nodes. It may block,
// and returns false to lose them and all that follows.
type impairment func(a, b string, size int) bool

type impairedNet struct {
	Network
	name   string
	impair impairment
}

func (n impairedNet) Dial(ctx context.Context, address, protocol string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, address, protocol)
	return &impairedConn{Conn: conn, passes: func(size int) bool { return n.impair(n.name, address, size) }}, err
}

type impairedConn struct {
	net.Conn
	passes func(size int) bool
	stuck  atomic.Bool
}

func (c *impairedConn) Write(p []byte) (int, error) {
	if c.stuck.Load() || !c.passes(len(p)) {
		c.stuck.Store(true)
		return len(p), nil
	}
	return c.Conn.Write(p)
}

// impaired is like formed with three nodes, whose requests go through impair.
func impaired(t *testing.T, impair impairment, test func(*testing.T, *cluster)) {
	t.Helper()
	simulate(t, three, func(t *testing.T, c *cluster) {
		for _, name := range three {
			c.start(name, func(cfg *Config) { cfg.Net = impairedNet{cfg.Net, name, impair} })
		}
		c.awaitVoters(c.nodes["a"], three...)
		test(t, c)
	})
}

func (c *cluster) haveTimeout(want time.Duration) bool {
	for _, n := range c.nodes {
		if n.Status().Timeout != want.Seconds() {
			return false
		}
	}
	return true
}

func TestTimeout_GrowsUntilElectionsSettle(t *testing.T) {
	var stalling atomic.Bool
	const period, stall = 5 * time.Second, 1700 * time.Millisecond
	impaired(t, func(string, string, int) bool {
		if phase := time.Duration(time.Now().UnixNano()) % period; stalling.Load() && phase < stall {
			time.Sleep(stall - phase)
		}
		return true
	}, func(t *testing.T, c *cluster) {
		stalling.Store(true)
		c.eventually("all members wait longer", 6*period, func() bool { return c.haveTimeout(4 * time.Second) })
		time.Sleep(3 * period)
		n, lease := c.master()
		time.Sleep(5 * period)
		check.Must(t, lease.Err())
		if !long.AllCases() {
			return // minutes of heartbeats take too long
		}
		stalling.Store(false)
		c.eventually("the timeout is the configured one", delayWindow+2*peerTimeoutTTL+period, func() bool { return c.haveTimeout(defaultTimeout) })
		time.Sleep(time.Second)
		check.Must(t, lease.Err())
		if log := n.log.String(); !strings.Contains(log, "Raised the election's timeout to 4s") || !strings.Contains(log, "Lowered the election's timeout to 500ms") {
			t.Error("the log lacks the changes")
		}
		c.isolate(n.name, true)
		c.eventually("the master steps down as early as before", 2*defaultTimeout, func() bool { return lease.Err() != nil })
	})
}

func TestTimeout_RealFailuresLeaveItAlone(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		for round := range 4 {
			old, _ := c.master()
			if round%2 == 0 {
				c.kill(old.name)
				c.master()
				c.start(old.name)
			} else {
				c.isolate(old.name, true)
				time.Sleep(3 * time.Second)
				c.isolate(old.name, false)
			}
			time.Sleep(4 * time.Second)
			if !c.haveTimeout(defaultTimeout) {
				t.Fatalf("failover %d has changed the timeout", round)
			}
		}
	})
}

func TestTimeout_OneMembersStallsReachAll(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		for range 2 {
			due := time.Now()
			time.Sleep(900 * time.Millisecond)
			c.nodes["c"].timeout.observe(due)
		}
		c.eventually("all members wait longer", time.Second, func() bool { return c.haveTimeout(2 * time.Second) })
	})
}

func TestAdaptiveTimeout(t *testing.T) {
	const ms = time.Millisecond
	for name, tt := range map[string]struct {
		delays []time.Duration
		pause  time.Duration
		want   time.Duration
	}{
		"one freeze":            {[]time.Duration{5000 * ms}, 0, 500 * ms},
		"a freeze and a hiccup": {[]time.Duration{5000 * ms, 300 * ms}, 0, 1000 * ms},
		"harmless delays":       {[]time.Duration{250 * ms, 250 * ms, 250 * ms}, 0, 500 * ms},
		"the bound":             {[]time.Duration{9000 * ms, 9000 * ms}, 0, maxTimeout},
		"outages":               {[]time.Duration{time.Minute, time.Minute}, 0, 500 * ms},
		"rare stalls":           {[]time.Duration{900 * ms, 900 * ms, 900 * ms}, 100 * time.Second, 2000 * ms},
		"old stalls":            {[]time.Duration{3000 * ms, 3000 * ms, 300 * ms, 300 * ms}, 100 * time.Second, 1000 * ms},
	} {
		synctest.Test(t, func(t *testing.T) {
			timeout := adaptiveTimeout{base: 500 * ms}
			for _, length := range tt.delays {
				due := time.Now()
				time.Sleep(length)
				timeout.observe(due)
				timeout.observe(due) // a second request that the same stall has held up
				time.Sleep(tt.pause)
			}
			if got := timeout.get(); got != tt.want {
				t.Errorf("%s: got %v, want %v", name, got, tt.want)
			}
			timeout.notePeer(time.Hour)
			if timeout.get() != maxTimeout {
				t.Errorf("%s: a peer has set the timeout to %v", name, timeout.get())
			}
		})
	}
}
