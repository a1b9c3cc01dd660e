package outage

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/testkit/check"
)

// alone runs a test with a lone master that has run for one minute.
func alone(t *testing.T, name string, test func(*node)) {
	t.Run(name, func(t *testing.T) {
		simulate(t, "a", func(_ *cluster, nodes map[string]*node) {
			nodes["a"].start().lead()
			time.Sleep(time.Minute)
			test(nodes["a"])
		})
	})
}

// returnAfter starts a stopped master after a pause, and lets it run for one minute.
func (n *node) returnAfter(pause time.Duration) {
	time.Sleep(pause)
	n.start().lead()
	time.Sleep(time.Minute)
}

func TestLoneNode_NamesEachOutageOnce(t *testing.T) {
	for name, c := range map[string]struct {
		end             func(*node)
		pause           time.Duration
		outages, alerts string
	}{
		"restart":     {(*node).stop, 20 * time.Second, "", ""},
		"brief crash": {(*node).kill, time.Minute, "", ""},
		"short stop":  {(*node).stop, 10 * time.Minute, "1m0s-11m0s", "note"},
		"short crash": {(*node).kill, 10 * time.Minute, "1m0s-11m0s", "warning"},
		"long stop":   {(*node).stop, 4 * day, "1m0s-96h1m0s", "critical"},
		"long crash":  {(*node).kill, 4 * day, "1m0s-96h1m0s", "critical"},
	} {
		alone(t, name, func(a *node) {
			c.end(a)
			a.returnAfter(c.pause)
			a.expect(c.outages, c.alerts)
			a.kill()
			a.returnAfter(time.Second)
			a.expect(c.outages, "")
		})
	}
}

func TestLoneNode_OtherOutages(t *testing.T) {
	alone(t, "suspended", func(a *node) {
		a.suspended.Store(int64(day))
		time.Sleep(time.Minute)
		a.expect("1m0s-24h1m0s", "critical")
	})
	alone(t, "paused with its monotonic clock", func(a *node) {
		a.uptime.mu.Lock() // so that it sees both jumps at once
		a.suspended.Store(int64(3 * time.Second))
		a.setClock(day)
		a.uptime.mu.Unlock()
		time.Sleep(time.Minute)
		a.expect("1m0s-24h1m0s", "critical")
	})
	alone(t, "stalled", func(a *node) {
		a.isStalled.Store(true)
		time.Sleep(20 * time.Minute)
		a.isStalled.Store(false)
		time.Sleep(time.Minute)
		a.expect("1m0s-21m0s", "critical")
	})
	alone(t, "killed before its alert", func(a *node) {
		a.kill()
		time.Sleep(day)
		a.start().lead()
		a.kill()
		a.returnAfter(0)
		a.expect("1m0s-24h1m0s", "critical")
	})
	alone(t, "longer than a month", func(a *node) {
		a.kill()
		a.returnAfter(40 * day)
		a.expect("1m0s-960h1m0s", "")
		time.Sleep(implausibleWait)
		a.expect("1m0s-960h1m0s", "critical")
	})
	alone(t, "promoted in place of a lost master", func(a *node) {
		a.kill()
		a.predecessor = "lost"
		a.returnAfter(day)
		a.expect("1m0s-24h1m0s?lost", "warning")
	})
	alone(t, "without a history", func(a *node) {
		a.stop()
		check.Must(a.t, os.Remove(filepath.Join(a.dir, layout.Uptime)))
		a.returnAfter(day)
		a.expect("", "")
	})
	alone(t, "another release has run", func(a *node) {
		a.stop()
		a.newestAlert = a.origin.Add(23 * time.Hour)
		a.returnAfter(day)
		a.expect("23h0m0s-24h1m0s?a", "warning")
	})
}

func TestLoneNode_WrongClock(t *testing.T) {
	for _, offset := range []time.Duration{year, 4 * day, -4 * day, -20 * year} {
		alone(t, "steps by "+offset.String(), func(a *node) {
			a.setClock(offset)
			time.Sleep(time.Minute)
			a.expect("", "")
			a.setClock(0)
			time.Sleep(time.Minute)
			a.kill()
			a.returnAfter(4 * day)
			a.expect("3m0s-96h3m0s", "critical")
		})
		alone(t, "starts at "+offset.String(), func(a *node) {
			a.stop()
			a.setClock(offset)
			a.start().lead()
			time.Sleep(5 * time.Second)
			a.setClock(0)
			time.Sleep(95 * time.Second)
			a.expect("", "")
			a.kill() // before the record is corrected
			a.returnAfter(4 * day)
			time.Sleep(correctionTime)
			found, _ := a.master.Outages(a.t.Context())
			if len(found) != 1 || (found[0].Until.Sub(found[0].From)-4*day).Abs() > minOutage {
				a.t.Errorf("the outages are %v", found)
			}
		})
		alone(t, "is corrected by a restart from "+offset.String(), func(a *node) {
			a.stop()
			a.setClock(offset)
			a.start().lead()
			time.Sleep(5 * time.Second)
			a.kill()
			a.setClock(0)
			a.returnAfter(0)
			a.expect("", "")
			time.Sleep(correctionTime + time.Minute)
			a.expect("", "")
			if stored := a.master.store.Get(listKey); stored != nil {
				a.t.Errorf("the table has %s", stored)
			}
		})
	}
	alone(t, "a false alert is corrected", func(a *node) {
		a.stop()
		a.setClock(4 * day)
		a.returnAfter(time.Hour)
		a.expect("1m0s-97h1m0s", "critical")
		a.setClock(0)
		a.expect("1m0s-1h1m0s", "")
		time.Sleep(correctionTime + time.Minute)
		a.expect("1m0s-1h1m0s", "correction")
	})
	alone(t, "a false outage hides no crash", func(a *node) {
		a.stop()
		a.setClock(year)
		a.start().lead()
		time.Sleep(5 * time.Second)
		a.setClock(0)
		time.Sleep(5 * time.Second)
		a.kill()
		a.returnAfter(10 * time.Minute)
		time.Sleep(correctionTime)
		a.expect("1m0s-11m0s", "warning")
	})
	alone(t, "a clock that is set back into an outage doesn't shorten it", func(a *node) {
		a.stop()
		a.returnAfter(4 * day)
		a.expect("1m0s-96h1m0s", "critical")
		a.setClock(-2 * day)
		a.trusted = trustedtime.Jumped(-2 * day)
		a.lead()
		time.Sleep(10 * time.Minute)
		a.setClock(0)
		time.Sleep(time.Minute)
		a.expect("1m0s-96h1m0s", "")
	})
	alone(t, "a boot with the time of the shutdown", func(a *node) {
		a.stop()
		a.boot = "second"
		a.setClock(-day)
		a.returnAfter(day)
		a.setClock(0)
		time.Sleep(time.Minute)
		a.expect("1m0s-24h1m0s", "critical")
	})
	alone(t, "a clock that is behind deletes nothing", func(a *node) {
		a.stop()
		a.returnAfter(4 * day)
		a.expect("1m0s-96h1m0s", "critical")
		for offset, lasts := range map[time.Duration]time.Duration{-2 * day: time.Minute, -year: 10 * time.Minute} {
			a.setClock(offset)
			time.Sleep(lasts)
			a.setClock(0)
			time.Sleep(time.Minute)
			a.expect("1m0s-96h1m0s", "")
		}
	})
}

// together runs a test with the master a and the workers b and c, which have run for one minute.
func together(t *testing.T, name string, test func(a, b, c *node)) {
	t.Run(name, func(t *testing.T) {
		simulate(t, "a b c", func(_ *cluster, nodes map[string]*node) {
			nodes["a"].start().lead()
			nodes["b"].start().follow()
			nodes["c"].start().follow()
			time.Sleep(time.Minute)
			test(nodes["a"], nodes["b"], nodes["c"])
		})
	})
}

func killAll(nodes ...*node) {
	for _, n := range nodes {
		n.kill()
	}
}

func TestCluster_CountsEveryNodesUptime(t *testing.T) {
	together(t, "a worker runs on", func(a, b, c *node) {
		killAll(a, c)
		time.Sleep(20 * time.Minute)
		a.start().lead()
		time.Sleep(20 * time.Second)
		b.follow()
		time.Sleep(time.Minute)
		a.expect("", "")
	})
	together(t, "a worker with a wrong clock runs on", func(a, b, c *node) {
		b.setClock(2 * day)
		killAll(a, c)
		time.Sleep(20 * time.Minute)
		a.start().lead()
		b.follow()
		time.Sleep(time.Minute)
		a.expect("", "")
	})
	together(t, "a wrong clock hides no outage", func(a, b, c *node) {
		killAll(a, b, c)
		b.boot = "second"
		b.setClock(-2 * day)
		time.Sleep(4 * day)
		a.start().lead()
		b.start().follow()
		c.start().follow()
		time.Sleep(time.Minute)
		a.expect("1m0s-96h1m0s?b", "warning")
		b.setClock(0)
		time.Sleep(time.Minute)
		a.expect("1m0s-96h1m0s", "critical")
	})
	together(t, "the master's clock is ahead until it is corrected", func(a, b, c *node) {
		a.stop()
		a.setClock(4 * day)
		a.start().lead()
		b.follow()
		c.follow()
		time.Sleep(10 * time.Minute)
		a.expect("1m0s-96h0m0s?b?c", "warning")
		a.setClock(0)
		time.Sleep(correctionTime + time.Minute)
		a.expect("", "correction")
	})
	for name, correct := range map[string]func(*node){
		"a step":    func(b *node) { b.setClock(0) },
		"a restart": func(b *node) { b.stop(); b.setClock(0); b.start() },
	} {
		together(t, name+" corrects a later master's clock", func(a, b, c *node) {
			b.stop()
			b.setClock(year)
			b.start()
			time.Sleep(30 * time.Second)
			correct(b)
			time.Sleep(30 * time.Second)
			killAll(a, b, c)
			time.Sleep(day)
			b.start().lead()
			a.start().follow()
			c.start().follow()
			time.Sleep(time.Minute)
			b.expect("2m0s-24h2m0s", "critical")
		})
	}
	together(t, "a late worker corrects the period", func(a, b, c *node) {
		killAll(a, c)
		time.Sleep(10 * time.Minute)
		b.stop()
		a.returnAfter(day)
		a.expect("1m0s-24h11m0s?b?c", "warning")
		c.start().follow()
		b.start().follow()
		time.Sleep(time.Minute)
		a.expect("11m0s-24h11m0s", "correction critical")
	})
	together(t, "a worker returns first", func(a, b, c *node) {
		killAll(a, b, c)
		time.Sleep(day)
		b.start()
		time.Sleep(10 * time.Minute)
		a.start().lead()
		b.follow()
		c.start().follow()
		time.Sleep(time.Minute)
		a.expect("1m0s-24h1m0s", "critical")
	})
	together(t, "a worker has lost its disk", func(a, b, c *node) {
		killAll(a, b, c)
		check.Must(a.t, os.Remove(filepath.Join(c.dir, layout.Uptime)))
		time.Sleep(day)
		a.start().lead()
		b.start().follow()
		c.start().follow()
		time.Sleep(time.Minute)
		a.expect("1m0s-24h1m0s?c", "warning")
	})
}

func TestCluster_Failovers(t *testing.T) {
	together(t, "repeat no alert", func(a, b, c *node) {
		killAll(a, b, c)
		time.Sleep(day)
		a.start().lead()
		b.start().follow()
		time.Sleep(workerWait + 2*roundTime)
		a.expect("1m0s-24h1m0s?c", "warning")
		time.Sleep(10 * time.Minute)
		c.start().lead() // it has never had a master since its downtime
		a.follow()
		b.follow()
		time.Sleep(time.Minute)
		c.expect("1m0s-24h1m0s", "critical") // now c has confirmed it
		c.kill()
		b.lead()
		time.Sleep(time.Minute)
		b.expect("1m0s-24h1m0s", "")
	})
	together(t, "silence the deposed master", func(a, b, c *node) {
		killAll(a, b, c)
		time.Sleep(day)
		a.start().lead()
		a.ledger.Elect()
		time.Sleep(time.Minute)
		a.expect("1m0s-24h1m0s?b?c", "")
	})
	together(t, "don't make an outage of one node's absence", func(a, b, c *node) {
		killAll(b, c)
		time.Sleep(20 * time.Minute)
		b.start().follow()
		time.Sleep(time.Minute)
		a.kill()
		b.lead()
		time.Sleep(time.Minute)
		b.expect("", "")
	})
}

// The last node confirms an outage while the master submits the warning.
func TestMarkAnnounced_LeavesTheCriticalAlertDue(t *testing.T) {
	confirmed := record{From: time.Unix(0, 0), Until: time.Unix(0, 0).Add(72 * time.Hour)}
	unsure := confirmed
	unsure.Unheard = []string{"w"}
	m := Master{records: records{confirmed}}
	m.markAnnounced(unsure)
	afterWarning := m.records[0].IsAnnounced
	m.markAnnounced(confirmed)
	if afterWarning || !m.records[0].IsAnnounced {
		t.Errorf("announced after the warning: %t; in the end: %+v", afterWarning, m.records)
	}
}

func TestAccept_CoversOnlyPresentOutages(t *testing.T) {
	alone(t, "two outages", func(a *node) {
		a.kill()
		a.returnAfter(day)
		if remark := a.master.Remark(); !strings.HasPrefix(remark, "No node analysed events from ") {
			a.t.Errorf("the remark is %q", remark)
		}
		check.Must(a.t, a.master.Accept(a.t.Context()))
		if remark := a.master.Remark(); remark != "" {
			a.t.Errorf("the remark is still %q", remark)
		}
		a.kill()
		a.returnAfter(day)
		a.stop()
		if found := Stored(a.dir); len(found) != 2 || found[0].IsOpen() || !found[1].IsOpen() {
			a.t.Errorf("the stored outages are %+v", found)
		}
	})
}

func TestRecordsAndHistory_AreBounded(t *testing.T) {
	const rounds = maxOutages + 50
	alone(t, "an outage each hour", func(a *node) {
		for range rounds {
			a.stop()
			time.Sleep(time.Hour)
			a.start().lead()
		}
		found, _ := a.master.Outages(a.t.Context())
		if len(found) != maxOutages || found[0].Count != 51 || !found[0].IsOpen() || found[0].From.Sub(a.origin) > time.Minute {
			a.t.Errorf("there are %d outages, and the first is %+v", len(found), found[0])
		}
		for range rounds { // no master sees these
			a.stop()
			time.Sleep(time.Hour)
			a.start()
		}
		own := a.uptime.report()
		if len(own.Uptimes) != maxSpans+1 || len(a.uptime.downtimes()) != maxSpans || own.Uptimes[0].From.Sub(own.Since) != time.Hour {
			a.t.Errorf("the history has %d uptimes since %v, and %d downtimes", len(own.Uptimes), own.Since, len(a.uptime.downtimes()))
		}
	})
}

// FuzzReport checks that no worker's report can widen an outage, or make it unfit for the table.
func FuzzReport(f *testing.F) {
	f.Add(`{"now":"2030-01-03T00:00:00Z","uptimes":[{"from":"2030-01-01T05:00:00+23:00","until":"2030-01-01T09:00:00Z"}]}`)
	f.Add(`{"now":"9999-01-01T00:00:00Z","up_for":-9223372036854775808}`)
	from := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	whole := record{From: from, Until: from.Add(day), Unheard: []string{"b"}}
	f.Fuzz(func(t *testing.T, text string) {
		var r report
		if json.Unmarshal([]byte(text), &r) != nil {
			return
		}
		parts := records(whole.afterReport("b", r, from.Add(2*day)))
		end := whole.From
		for _, p := range parts {
			if p.From.Before(end) || p.Until.After(whole.Until) || p.length() < minOutage {
				t.Fatalf("the parts are %v", parts)
			}
			end = p.Until
		}
		_, err := parts.encode()
		check.Must(t, err)
	})
}
