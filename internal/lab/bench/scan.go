package bench

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/lifecycle"
)

// ScanOptions configures Vulnerabilities.
type ScanOptions struct {
	Agents  int
	Records int           // in the made-up feed
	Feed    string        // a real feed of Debian as a zip file; may be ""
	Turns   int           // rounds of loads on the analysis
	Time    time.Duration // duration of each load
	Dir     string        // directory in which the nodes are installed; "" for a temporary one

	// SkipsAlerts saves the wait for alertsAfter. A new feed may then raise no alerts.
	SkipsAlerts bool
	Progress    func(text string) // may be nil
}

const (
	// scanStepTime limits each step of Vulnerabilities.
	scanStepTime = 15 * time.Minute
	// alertsAfter exceeds the time after an unconnected agent's first scan in which feeds raise no alerts.
	alertsAfter = 61 * time.Second
	// screenRows is the length of a command's table.
	screenRows = 50
)

// scanBench is the state of one call of Vulnerabilities.
type scanBench struct {
	o       ScanOptions
	cluster *localcluster.Cluster
	call    fleetapi.Caller
	report  ScanReport

	base      []advisory // the made-up records of feed.base
	feed      scanFeed   // the latest edition
	firstScan time.Time
}

// Vulnerabilities measures the scan for vulnerabilities and the questions about the fleet, on a master and
// a worker. It fails if an answer lacks an agent or has a wrong count.
func Vulnerabilities(ctx context.Context, o ScanOptions) (*ScanReport, error) {
	o.Progress = orDiscard(o.Progress)
	b := &scanBench{o: o, report: ScanReport{Machine: thisMachine(), Agents: o.Agents}}
	return &b.report, withFleet(ctx, localcluster.Options{Workers: 1, Dir: o.Dir}, b.run)
}

func (b *scanBench) run(ctx context.Context, cluster *localcluster.Cluster) error {
	b.cluster = cluster
	b.call = ctl.New(cluster.Master().Home).Fleet
	for _, step := range []struct {
		name string
		run  func(context.Context) error
	}{
		{"writing the feed and the agents' databases", b.prepare},
		{"idle nodes, with scanning off", b.measureIdle},
		{"questions with scanning off", b.measureReading},
		{"the first feed", b.measureFirstFeed},
		{"a feed ten times as large, on another node", b.measureLargeImport},
		{"a new feed", b.measureNewFeed},
		{"questions with scanning on", b.measureAnswers},
		{"events at full load, with and without a new feed", b.disturb},
	} {
		b.o.Progress(step.name)
		limited, cancel := context.WithTimeout(ctx, scanStepTime)
		err := step.run(limited)
		cancel()
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

// scratch returns the path of a file that is deleted with the nodes.
func (b *scanBench) scratch(name string) string { return filepath.Join(b.cluster.Master().Home, name) }

func (b *scanBench) prepare(ctx context.Context) error {
	b.base = madeUpAdvisories(b.o.Records)
	if b.o.Feed != "" {
		b.base = slices.DeleteFunc(b.base, func(a advisory) bool { return a.source >= kernelSource })
	}
	b.feed = scanFeed{base: b.scratch("base.zip"), modified: time.Now().Add(-time.Hour).Truncate(time.Second)}
	first := scanFeed{base: b.o.Feed, advisories: b.base, modified: b.feed.modified}
	if err := first.write(ctx, b.feed.base); err != nil {
		return err
	}
	if err := seedHosts(ctx, b.cluster.Nodes(), b.o.Agents); err != nil {
		return err
	}
	if err := syncAllAt(b.cluster.Dir()); err != nil { // or the nodes' first commits would wait for the copies
		return err
	}
	return b.cluster.Start(ctx, nil)
}

// measure returns the costs of work.
func (b *scanBench) measure(work func() error) (ScanStep, error) {
	if _, _, err := resetPeaks(b.cluster); err != nil {
		return ScanStep{}, err
	}
	began := time.Now()
	cost, err := meterOf(b.cluster).measure(work)
	if err != nil {
		return ScanStep{}, err
	}
	step := ScanStep{Seconds: time.Since(began).Seconds(), CPU: cost}
	step.MasterRSS, step.WorkerRSS, err = peaksOf(b.cluster)
	return step, err
}

func (b *scanBench) measureIdle(ctx context.Context) (err error) {
	for _, n := range b.cluster.Nodes() {
		if err := waitForRules(ctx, n.Home); err != nil {
			return err
		}
		if err := waitUntilIdle(ctx, n); err != nil {
			return err
		}
	}
	b.report.Idle, err = b.measure(func() error {
		lifecycle.Sleep(ctx, 5*b.o.Time)
		return ctx.Err()
	})
	return err
}

func (b *scanBench) measureReading(ctx context.Context) (err error) {
	b.report.Reading, err = b.measure(func() error {
		return poll.Until(ctx, 200*time.Millisecond, func() (bool, error) {
			answer, err := fleetapi.Ask(ctx, b.call, fleetapi.Systems, fleetapi.Query{})
			return err == nil && !answer.IsPending, err
		})
	})
	if err != nil {
		return err
	}
	b.report.PackageOff, err = timeQuestion(ctx, b.askForPackage)
	return err
}

func (b *scanBench) measureAnswers(ctx context.Context) (err error) {
	r := &b.report
	r.Answers, err = b.measure(func() (err error) {
		if r.Screen, err = timeQuestion(ctx, b.askForUpdates); err != nil {
			return err
		}
		r.Package, err = timeQuestion(ctx, b.askForPackage)
		return err
	})
	if err != nil {
		return err
	}
	return b.checkFindings(ctx)
}

func timeQuestion(ctx context.Context, ask func(context.Context) error) (QuestionTime, error) {
	ms := make(Samples, 10)
	for i := range ms {
		began := time.Now()
		if err := ask(ctx); err != nil {
			return QuestionTime{}, err
		}
		ms[i] = time.Since(began).Seconds() * 1000
	}
	return QuestionTime{First: ms[0], Repeated: figure(ms[1:])}, nil
}

// askAll returns the first screen of an answer, which must cover all agents.
func askAll[R fleetapi.Row](
	ctx context.Context, b *scanBench, q fleetapi.Question[R], query fleetapi.Query,
) (*fleetapi.Answer[R], error) {
	query.Limit = screenRows
	answer, err := fleetapi.Ask(ctx, b.call, q, query)
	if err == nil && (answer.Covered != b.o.Agents || len(answer.Lacks) > 0) {
		err = fmt.Errorf("%s covers %d agents: %s", q, answer.Covered, answer.Sentences())
	}
	return answer, err
}

func (b *scanBench) askForUpdates(ctx context.Context) error {
	answer, err := askAll(ctx, b, fleetapi.Updates, fleetapi.Query{})
	if err != nil {
		return err
	}
	b.report.Updates = answer.Total
	b.report.Findings = *answer.Counts
	return nil
}

// askForPackage asks the two questions of "testudo fleet packages NAME".
func (b *scanBench) askForPackage(ctx context.Context) error {
	query := fleetapi.Query{Package: commonPackage}
	versions, err := askAll(ctx, b, fleetapi.Packages, query)
	if err != nil {
		return err
	}
	agents, err := askAll(ctx, b, fleetapi.PackageAgents, query)
	if err != nil {
		return err
	}
	sum := 0
	for _, v := range versions.Items {
		sum += v.Agents
	}
	if sum != b.o.Agents || agents.Total != b.o.Agents {
		return fmt.Errorf("every agent has %s, but the answers count %d and %d", commonPackage, sum, agents.Total)
	}
	return nil
}

// checkFindings compares the numbers of findings with those that the made-up records imply.
func (b *scanBench) checkFindings(ctx context.Context) error {
	var query fleetapi.Query
	if b.o.Feed != "" {
		query.Package = "libpart*"
	}
	answer, err := askAll(ctx, b, fleetapi.Updates, query)
	if err != nil {
		return err
	}
	var want fleetapi.Counts
	want.Fixable, want.Unfixed = countFindings(slices.Concat(b.base, b.feed.advisories), b.o.Agents)
	if *answer.Counts != want {
		return fmt.Errorf("the answer counts the findings %+v, but the agents have %+v", *answer.Counts, want)
	}
	return nil
}
