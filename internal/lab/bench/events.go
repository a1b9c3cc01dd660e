package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// EventOptions configures Events.
type EventOptions struct {
	Homes    []string      // directories of running Testudo or Wazuh nodes; empty to start a new node
	Ruleset  string        // directory with the new node's decoders, rules and lists; "" for the default
	Mix      string        // kinds of events, as in package eventmix
	Agents   int           // number of agents that the events are attributed to
	Time     time.Duration // duration of each run
	Rounds   int           // number of times that the whole measurement is run
	Dir      string        // directory in which the new node is installed; "" for a temporary one
	Progress func(text string)
}

// EventReport is the result of Events.
type EventReport struct {
	Machine Machine    `json:"machine"`
	Mix     string     `json:"mix"`
	Agents  int        `json:"agents"`
	Runs    []EventRun `json:"runs"`
}

// EventRun is the result of sending events to one node, at full or at half load.
type EventRun struct {
	Where     string  `json:"where"`
	Round     int     `json:"round"`
	Half      bool    `json:"half"` // whether events were sent at half the rate of the preceding full-load run
	Sent      int     `json:"sent"`
	PerSecond float64 `json:"per_second"`
	Lost      int     `json:"lost"`
	Alerts    int     `json:"alerts"`
	CPU       float64 `json:"cpu_us"`        // the node's CPU time per event
	ClientCPU float64 `json:"client_cpu_us"` // this program's CPU time per event
	PeakRSS   int64   `json:"peak_rss"`
	MS        *Figure `json:"alert_ms,omitempty"` // time from sending an event until its alert is in alerts.json; half load only
}

// Events measures how fast the analysis turns events into alerts. It first sends as
// many events as the analysis accepts without loss. Then it sends at half that rate and
// measures how soon an alert can be read. If o.Homes lists several running nodes, they
// are measured one after another.
func Events(ctx context.Context, o EventOptions) (report *EventReport, err error) {
	o.Progress = orDiscard(o.Progress)
	messages, err := eventMessages(o.Mix, o.Agents)
	if err != nil {
		return nil, err
	}
	started := len(o.Homes) == 0
	if started {
		o.Progress("starting a node")
		f, startErr := startEventNode(ctx, o.Dir, func(n *localcluster.Node) error { return useRuleset(n.Home, o.Ruleset) })
		if startErr != nil {
			return nil, startErr
		}
		defer func() { err = errors.Join(err, f.Close()) }()
		o.Homes = []string{f.Master().Home}
	}
	for _, home := range o.Homes[1:] { // fail before the first home has been measured
		t, err := newEventTarget(ctx, home)
		if err == nil {
			err = t.close()
		}
		if err != nil {
			return nil, err
		}
	}
	report = &EventReport{Machine: thisMachine(), Mix: o.Mix, Agents: o.Agents}
	for round := range o.Rounds {
		for _, home := range o.Homes {
			t, err := newEventTarget(ctx, home)
			if err != nil {
				return nil, err
			}
			b := eventBench{target: t, messages: messages, time: o.Time}
			full, half, err := b.measure(ctx, o.Progress)
			if err = errors.Join(err, t.close()); err != nil {
				return nil, fmt.Errorf("%s: %w", home, err)
			}
			full.Round, half.Round = round+1, round+1
			full.Where, half.Where = home, home
			if started {
				full.Where, half.Where = NewNode, NewNode
			}
			report.Runs = append(report.Runs, full, half)
		}
	}
	return report, nil
}

// NewNode is the value of EventRun.Where for a node that Events started itself.
const NewNode = "new node"

// startEventNode starts a cluster of one node and waits until it analyses events.
func startEventNode(ctx context.Context, dir string, prepare func(*localcluster.Node) error) (*localcluster.Cluster, error) {
	return startEventNodeWith(ctx, localcluster.Options{Dir: dir, Prepare: prepare})
}

func startEventNodeWith(ctx context.Context, o localcluster.Options) (*localcluster.Cluster, error) {
	f, err := localcluster.New(ctx, o)
	if err != nil {
		return nil, err
	}
	if err = f.Start(ctx, nil); err == nil {
		err = waitForRules(ctx, f.Master().Home)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// useRuleset replaces the decoders, rules and lists of the node installed in home with
// those in the directory ruleset. It does nothing if ruleset is "".
func useRuleset(home, ruleset string) error {
	if ruleset == "" {
		return nil
	}
	for from, to := range map[string]string{"decoders": layout.ShippedDecodersDir, "rules": layout.ShippedRulesDir, "lists": layout.ListsDir} {
		if err := copyInto(filepath.Join(home, to), filepath.Join(ruleset, from)); err != nil {
			return fmt.Errorf("copy the ruleset: %w", err)
		}
	}
	return nil
}

// loadTime is how long a node may take to load its ruleset.
const loadTime = 30 * time.Second

// waitForRules waits until a node has loaded its ruleset and analyses events.
func waitForRules(ctx context.Context, home string) error {
	ctx, cancel := context.WithTimeout(ctx, loadTime)
	defer cancel()
	err := poll.UntilTrue(ctx, 10*time.Millisecond, func() bool {
		_, err := os.Stat(filepath.Join(home, layout.AnalysisSocket))
		return err == nil
	})
	if err != nil {
		return fmt.Errorf("the node's analysis hasn't started; check its log: %w", err)
	}
	return nil
}

// copyInto replaces the directory "to" with a copy of the directory "from".
func copyInto(to, from string) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return os.CopyFS(to, os.DirFS(from))
}
