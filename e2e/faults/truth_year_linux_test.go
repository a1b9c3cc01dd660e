package faults

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/api/client"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/clockshift"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

const (
	// daysVariable sets the number of days of TestTruth_Year.
	daysVariable = "TESTUDO_DAYS"

	dailyWorkers, dailyAgents = 6, 200
)

// Each day, ephemeral workers join, serve the agents of an ephemeral group, and stop. Then a day passes
// on all clocks. In the end the cluster is well and has each alert. The log says what has grown.
func TestTruth_Year(t *testing.T) {
	days := 3
	if text := os.Getenv(daysVariable); text == "" {
		long.Only(t, "starts six workers and 200 agents for each day")
	} else {
		var err error
		days, err = strconv.Atoi(text)
		check.Must(t, err)
	}
	w := newTruth(t, "elected direct bucket clocks")
	var err error
	w.autoscalerToken, err = w.master().Run(t.Context(), "", "ctl", "invite", "--ephemeral", "--valid", "10000h")
	check.Must(t, err)
	for number := 1; number <= days; number++ {
		w.serveBurst(number)
		if number%10 == 0 || number == days { // each day's jump causes an election, which restarts the agents' time
			w.awaitRemovals()
		}
		w.pauses++
		w.advance(day, (*clockshift.Clock).Pass)
		if number%30 == 0 || number == days {
			w.logGrowth(number)
		}
	}
	w.playStep("year", w.passDays)
	w.finish()
	check.Within(t, settleTime, func() string {
		answer, err := w.master().admin.CountAlerts(t.Context(), &client.CountAlertsParams{Query: "rule:100546 group:" + burstGroup, Since: w.since})
		if err != nil || !answer.Data.Complete || answer.Data.Totals.All != days*dailyAgents {
			return fmt.Sprintf("want %d alerts, but the count is %+v (%v)", days*dailyAgents, answer, err)
		}
		return ""
	})
}

// awaitRemovals waits until the master has removed all ephemeral agents.
func (w *truth) awaitRemovals() {
	check.Within(w.t, 4*settleTime, func() string {
		if keys := strings.Count(e2e.ReadFile(w.master().Node, layout.Keys), "\n"); keys != len(w.hosts) {
			return fmt.Sprint("client.keys has ", keys, " lines")
		}
		return ""
	})
}

// serveBurst is the work of one day: each of its agents raises one alert at one of its workers.
func (w *truth) serveBurst(number int) {
	var workers []*localcluster.Node
	var stopping errgroup.Group
	defer func() { check.Must(w.t, stopping.Wait()) }()
	for i := range dailyWorkers {
		m, stop := w.startEphemeralWorker(fmt.Sprintf("day%d-%d", number, i))
		defer stopping.Go(stop)
		workers = append(workers, m.Node)
	}
	for _, n := range workers {
		check.Must(w.t, n.WaitReady(e2e.Within(w.t, e2e.Patience)))
	}
	keys := w.enrol(dailyAgents, burstGroup)
	var runs []func(context.Context)
	for i, key := range keys {
		server := fakeagent.Server{Address: workers[i%len(workers)].AgentAddress()}
		a, err := fakeagent.New(fakeagent.Config{Key: key, Servers: []fakeagent.Server{server}, RetryInterval: time.Second})
		check.Must(w.t, err)
		a.Offer([]byte("1:/var/log/job:worked"))
		runs = append(runs, a.Run)
	}
	defer poll.Start(w.t.Context(), runs...)()
	check.Within(w.t, settleTime, func() string {
		raised := 0
		for _, n := range workers {
			raised += strings.Count(e2e.ReadFile(n, layout.AlertsJSON), `"full_log":"worked"`)
		}
		if raised != dailyAgents {
			return fmt.Sprintf("the agents of day %d have raised %d alerts", number, raised)
		}
		return ""
	})
}

// logGrowth logs the master's memory and files, and the requests of searches in the bucket.
func (w *truth) logGrowth(number int) {
	w.awaitIdleBucket()
	master := w.master()
	figures := []string{fmt.Sprintf("day %d at %s:", number, master.Name)}
	for _, metric := range []string{"go_gc_heap_live_bytes", "process_resident_memory_bytes"} {
		figures = append(figures, fmt.Sprintf("%s %.1f MiB,", metric, e2e.Metric(w.t.Context(), master.Node, metric)/(1<<20)))
	}
	for _, table := range []string{"identity", "holdings", "outages", "removed"} { // the tables that grow with churn
		bytes, _ := sizeOf(filepath.Join(master.Home, layout.DatabaseDir, "testudo-"+table+".json"))
		figures = append(figures, fmt.Sprintf("%s %d KiB,", table, bytes>>10))
	}
	for _, dir := range []string{layout.MastersDir, "queue", "etc", "var", "logs"} {
		bytes, files := sizeOf(filepath.Join(master.Home, dir))
		figures = append(figures, fmt.Sprintf("%s %d KiB in %d files,", dir, bytes>>10, files))
	}
	for _, period := range []string{"48h", "30d"} {
		e2e.MustRun(w.t, master.Node, "reload") // it empties the cache
		w.awaitIdleBucket()
		first := w.requestsOfSearch(master, period)
		figures = append(figures, fmt.Sprintf("a search of %s %d requests and then %d,", period, first, w.requestsOfSearch(master, period)))
	}
	w.t.Log(strings.Join(figures, " "))
}

// awaitIdleBucket waits until the nodes have read what they read after an outage.
func (w *truth) awaitIdleBucket() {
	check.Within(w.t, 4*settleTime, func() string {
		before := w.bucket.mock.Counts()
		w.awaitRound()
		if lists := w.bucket.mock.Counts().Lists - before.Lists; lists > 0 {
			return fmt.Sprint("the nodes still list the bucket ", lists, " times in a round")
		}
		return ""
	})
}

// requestsOfSearch returns how often the bucket is listed and read while m counts the alerts of a period.
func (w *truth) requestsOfSearch(m *machine, period string) int64 {
	before := w.bucket.mock.Counts()
	check.Within(w.t, settleTime, func() string {
		if _, err := m.admin.CountAlerts(w.t.Context(), &client.CountAlertsParams{Query: "rule:100546", Since: period}); err != nil {
			return err.Error()
		}
		return ""
	})
	after := w.bucket.mock.Counts()
	return after.Lists + after.Reads - before.Lists - before.Reads
}

func sizeOf(dir string) (bytes int64, files int) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error { // the node deletes files meanwhile
		if err != nil || !entry.Type().IsRegular() {
			return nil //nolint:nilerr // likewise
		}
		if info, err := entry.Info(); err == nil {
			bytes += info.Size()
			files++
		}
		return nil
	})
	return bytes, files
}
