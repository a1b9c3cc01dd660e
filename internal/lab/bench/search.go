package bench

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/errcode"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/terminal"
)

// SearchOptions configures Search.
type SearchOptions struct {
	Alerts    []int         // the sizes to measure, ascending
	Addresses int           // the number of rare addresses; 0 for 50,000
	Time      time.Duration // duration of each load on the analysis
	Dir       string        // directory in which the node is installed; "" for a temporary one
	Keep      bool          // leave the node's home there

	Progress func(text string) // may be nil
}

// SearchReport is the result of Search.
type SearchReport struct {
	Machine    Machine     `json:"machine"`
	AlertBytes int         `json:"alert_bytes"` // mean size of an alert in the files
	Runs       []SearchRun `json:"runs"`
	Home       string      `json:"home,omitempty"` // with SearchOptions.Keep

	Steady []SteadySearch `json:"steady"`

	// Events a second that the analysis takes at full load, without and with constant scans.
	Alone     Figure `json:"events_alone"`
	WithScans Figure `json:"events_with_scans"`
}

// SearchRun describes the searches among one number of alerts.
type SearchRun struct {
	Alerts     int                `json:"alerts"`
	IndexCPU   float64            `json:"index_cpu_us"` // for each alert, including its decompression
	IndexBytes float64            `json:"index_bytes"`  // for each alert
	MS         map[string]Figure  `json:"ms"`           // by search
	CPUMS      map[string]float64 `json:"cpu_ms"`       // the node's mean CPU time, by search
	PeakRSS    int64              `json:"peak_rss"`     // during the searches
}

// timedSearch is a query, with the number of matches that it must count.
type timedSearch struct {
	name  string
	query alertsearch.Query
	want  func(h *searchHistory) int // nil if any number above 0 is right
}

var (
	everyAlert = func(h *searchHistory) int { return h.alerts }

	topAddresses = timedSearch{"top addresses", alertsearch.Query{Top: []string{"srcip"}, Values: 10}, everyAlert}
	partOfAWord  = timedSearch{
		"scan: part of a word",
		alertsearch.Query{Text: "*" + rareWord[1:] + "*", Rows: 50, Count: true},
		func(h *searchHistory) int { return h.days },
	}

	timedSearches = []timedSearch{
		{"counts over time", alertsearch.Query{Bars: 100}, everyAlert},
		{"top rules", alertsearch.Query{Top: []string{"rule"}, Values: 10}, everyAlert},
		{"a rare word", alertsearch.Query{Text: rareWord, Rows: 50, Count: true}, func(h *searchHistory) int { return h.days }},
		{"groups, as on the page", alertsearch.Query{Bars: 100, Groups: 50}, everyAlert},
		{"count of a technique", countOf("mitre:" + countedTechnique), func(h *searchHistory) int { return h.counts.technique }},
		{"count of a rule group", countOf("rule.groups:" + countedGroup), func(h *searchHistory) int { return h.counts.group }},
		{"count of a user", countOf("user:" + countedUser), func(h *searchHistory) int { return h.counts.user }},
		{"count of an address", countOf("srcip:" + string(appendAddress(nil, countedAddress))), func(h *searchHistory) int { return h.counts.address }},
		topAddresses,
		{"top users", alertsearch.Query{Top: []string{"user"}, Values: 10}, everyAlert},
		partOfAWord,
		{"scan: two common words", alertsearch.Query{Text: "failed root", Rows: 50, Count: true}, nil},
		{"scan: top ports", alertsearch.Query{Top: []string{"data.srcport"}, Values: 10}, everyAlert},
	}
)

// reportRow names the measurement of "testudo report".
const reportRow = "the report"

func countOf(query string) alertsearch.Query { return alertsearch.Query{Text: query, Count: true} }

// searchBench is the state of one call of Search.
type searchBench struct {
	node     *localcluster.Node
	password string // of the web UI
	history  searchHistory
	reports  int // the number of calls of report
}

// Search measures searches on one node. The node analyses some events, and varied copies of
// their alerts become the compressed files of earlier days. Search fails if an answer is
// incomplete or has a wrong count.
func Search(ctx context.Context, o SearchOptions) (r *SearchReport, err error) {
	o.Progress = orDiscard(o.Progress)
	o.Progress("starting a node")
	f, err := startEventNodeWith(ctx, localcluster.Options{Dir: o.Dir, Keep: o.Keep, API: true})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	b, r := &searchBench{node: f.Master(), password: f.APIPassword()}, &SearchReport{Machine: thisMachine()}
	b.history.addresses = o.Addresses
	if o.Keep {
		r.Home = b.node.Home
	}
	messages, err := eventMessages(indexerMix, searchAgents)
	if err != nil {
		return nil, err
	}
	if r.AlertBytes, err = b.history.sample(ctx, b.node.Home, messages); err != nil {
		return nil, err
	}
	for _, alerts := range o.Alerts {
		run := SearchRun{Alerts: alerts, MS: map[string]Figure{}, CPUMS: map[string]float64{}}
		o.Progress(fmt.Sprintf("writing and indexing %d alerts", alerts))
		if err := b.grow(ctx, &run); err != nil {
			return nil, err
		}
		o.Progress("searching")
		if err := b.searchAll(ctx, &run); err != nil {
			return nil, err
		}
		r.Runs = append(r.Runs, run)
	}
	return r, b.underLoad(ctx, r, messages, o)
}

// grow adds days while the node is stopped, and measures how it indexes them.
func (b *searchBench) grow(ctx context.Context, run *SearchRun) error {
	added := run.Alerts - b.history.alerts
	if err := b.node.Stop(ctx); err != nil {
		return err
	}
	if err := b.history.grow(ctx, run.Alerts); err != nil {
		return err
	}
	if err := b.node.Start(); err != nil {
		return err
	}
	if err := b.node.WaitReady(ctx); err != nil {
		return err
	}
	before, err := b.node.Usage()
	if err == nil {
		err = poll.Until(ctx, 200*time.Millisecond, func() (bool, error) {
			_, err := b.node.Usage() // fails if the node has ended
			return b.history.isIndexed(), err
		})
	}
	after, usageErr := b.node.Usage()
	run.IndexCPU, run.IndexBytes = micros(after.CPU-before.CPU)/float64(added), float64(b.history.indexSize())/float64(run.Alerts)
	return errors.Join(err, usageErr, b.node.ResetPeak())
}

func (b *searchBench) searchAll(ctx context.Context, run *SearchRun) error {
	for _, s := range timedSearches {
		if err := b.measure(run, s.name, func() error { return b.check(ctx, s) }); err != nil {
			return err
		}
	}
	if err := b.measure(run, reportRow, func() error { return b.report(ctx) }); err != nil {
		return err
	}
	usage, err := b.node.Usage()
	if err != nil {
		return err
	}
	run.PeakRSS = usage.PeakRSS // before the login, whose check of the password takes much memory
	return b.measureViews(ctx, run)
}

// maxRepeats is how often a quick search is timed.
const maxRepeats = 9

// measure adds the times of a search to run.
func (b *searchBench) measure(run *SearchRun, name string, search func() error) error {
	return b.measureUpTo(maxRepeats, run, name, search)
}

// measureUpTo is like measure, with a limit for the repetitions.
func (b *searchBench) measureUpTo(limit int, run *SearchRun, name string, search func() error) error {
	before, err := b.node.Usage()
	if err != nil {
		return err
	}
	ms, err := repeatSearch(limit, search)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	after, err := b.node.Usage()
	run.MS[name] = figure(ms)
	run.CPUMS[name] = (after.CPU - before.CPU).Seconds() * 1000 / float64(len(ms))
	return err
}

// repeatSearch returns the times of up to limit runs within about five seconds.
func repeatSearch(limit int, search func() error) (ms Samples, err error) {
	for began := time.Now(); len(ms) < limit && time.Since(began) < 5*time.Second; {
		start := time.Now()
		if err := search(); err != nil {
			return nil, err
		}
		ms = append(ms, time.Since(start).Seconds()*1000)
	}
	return ms, nil
}

// check runs a search, and fails if its count is wrong.
func (b *searchBench) check(ctx context.Context, s timedSearch) error {
	n, err := b.count(ctx, s.query)
	if err != nil {
		return err
	}
	if n == 0 || s.want != nil && n != s.want(&b.history) {
		return fmt.Errorf("it counts %d alerts", n)
	}
	return nil
}

// report runs "testudo report" for the earlier days. Each call has its own start, so that no answer
// is reused. The report may be incomplete, because the node has no agents and no feeds.
func (b *searchBench) report(ctx context.Context) error {
	const exitIncomplete = 3
	b.reports++
	since := b.history.start().Add(-time.Duration(b.reports) * time.Second)
	html, err := b.node.Run(ctx, "", "report", "--since", since.Format(time.RFC3339), "--until", b.history.end.Format(time.RFC3339), "-")
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitIncomplete {
		err = nil
	}
	if err != nil {
		return err
	}
	digits := strings.ReplaceAll(html, ",", "")
	if !strings.Contains(digits, fmt.Sprint(b.history.alerts)) || !strings.Contains(html, "PCI DSS") {
		return errors.New("it lacks the number of alerts, or their compliance tags")
	}
	return nil
}

// count runs a search over the earlier days. Each call has its own Cluster and its own time, so
// that no answer is reused.
func (b *searchBench) count(ctx context.Context, q alertsearch.Query) (int, error) {
	time.Sleep(time.Until(time.Now().Truncate(time.Millisecond).Add(time.Millisecond)))
	q.Since, q.Until = b.history.start().Format(time.RFC3339), b.history.end.Format(time.RFC3339)
	cluster := alertsearch.NewCluster(alertsearch.ClusterConfig{Node: b.node.Name, Calls: b})
	found, err := cluster.Finish(ctx, alertsearch.User{Permissions: rbac.All()}, q, nil)
	if err != nil {
		return 0, err
	}
	if !found.Complete() {
		return 0, fmt.Errorf("the answer has gaps: %v", found.Gaps)
	}
	return found.Counts.Total(), nil
}

// Call implements dapi.Caller with the node's local socket.
func (b *searchBench) Call(ctx context.Context, r *dapi.Request) (a dapi.Answer) {
	text, err := localsock.Ask(ctx, b.node.LocalSocket(), localsock.ClientOptions{}, "dapi", r.JSON())
	if err == nil {
		a.Outcome, err = result.Decode(text, result.Limits{})
	}
	if err != nil {
		a.Err = errcode.From(err)
	}
	return a
}

// waitUntilIdle waits for a node to end its work in the background, such as indexing or cancelled searches.
func waitUntilIdle(ctx context.Context, n *localcluster.Node) error {
	const interval = 500 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	last := time.Duration(0)
	err := poll.Until(ctx, interval, func() (isIdle bool, err error) {
		usage, err := n.Usage()
		isIdle, last = usage.CPU-last < interval/10, usage.CPU
		return isIdle, err
	})
	if err != nil {
		return fmt.Errorf("wait until %s is idle: %w", n.Name, err)
	}
	return nil
}

// Table renders the report for a terminal of the given width.
func (r *SearchReport) Table(width int) string {
	titles := []string{"alerts"}
	var rows [][]string
	add := func(name string, cell func(run *SearchRun) string) {
		row := append(make([]string, 0, 1+len(r.Runs)), name)
		for i := range r.Runs {
			row = append(row, cell(&r.Runs[i]))
		}
		rows = append(rows, row)
	}
	add("", func(run *SearchRun) string { return fmt.Sprint(run.Alerts) })
	addTimes := func(name string) {
		add(name, func(run *SearchRun) string {
			return fmt.Sprintf("%.0fms (%.0fms)", run.MS[name].Median, run.CPUMS[name])
		})
	}
	for _, s := range timedSearches {
		addTimes(s.name)
	}
	addTimes(reportRow)
	addTimes(overviewRow)
	addTimes(addressRow)
	add("peak memory", func(run *SearchRun) string { return terminal.Size(run.PeakRSS) })
	add("indexing, CPU an alert", func(run *SearchRun) string { return fmt.Sprintf("%.1fus", run.IndexCPU) })
	add("index, bytes an alert", func(run *SearchRun) string { return fmt.Sprintf("%.0f", run.IndexBytes) })
	var steady strings.Builder
	for _, s := range r.Steady {
		steady.WriteString(s.sentence())
	}
	kept := ""
	if r.Home != "" {
		kept = "The node's home is kept in " + r.Home + ".\n"
	}
	return terminal.Table(tableColumns(1, slices.Concat(titles, rows[0][1:])...), rows[1:], width) +
		"The node's CPU time for a search is in brackets.\n" +
		fmt.Sprintf("Alerts have %d bytes on average, and come from %d agents. Every count was checked.\n", r.AlertBytes, searchAgents) +
		steady.String() +
		fmt.Sprintf("At full load the analysis takes %.0f events a second alone, and %.0f during scans (%+.0f%%).\n",
			r.Alone.Median, r.WithScans.Median, 100*(r.WithScans.Median/r.Alone.Median-1)) + kept
}
