package alertcmd

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/platform/screen"
)

// sampleRule is the rule id of the sample alert. No shipped rule has it.
const sampleRule = 999999

// alertsTestCmd implements "testudo alerts test".
type alertsTestCmd struct {
	senderFlags
	Destination []string `arg:"" optional:"" help:"A destination's name, or words of it, such as mail or slack. Default: all."`
	Level       int      `default:"12" help:"The level of the sample alert."`
	JSON        bool     `name:"json" help:"Write JSON."`
}

// sampleReport is the JSON output of "testudo alerts test".
type sampleReport struct {
	OK           bool            `json:"ok"`
	User         string          `json:"user"` // the account that has sent the sample
	Destinations []forward.Trial `json:"destinations"`
	Off          []string        `json:"off,omitempty"` // the mistakes that turn sections off, with their lines
	Notes        []string        `json:"notes,omitempty"`
}

// Validate rejects a level that no alert can have.
func (c *alertsTestCmd) Validate() error {
	if c.Level < 1 || c.Level > 16 {
		return errors.New("--level must be from 1 to 16")
	}
	return nil
}

// Run sends the sample and prints the results. The exit code is 1 if a destination fails or
// is off.
func (c *alertsTestCmd) Run(e *command.Env) error {
	s, err := c.open(e)
	if err != nil {
		return err
	}
	defer s.home.Close()
	cfg, report := s.cfg, sampleReport{User: s.user}
	all, err := node.Destinations(cfg, s.home)
	if err != nil {
		return err
	}
	chosen, names := c.choose(forward.Numbered(all))
	asked := strings.Join(c.Destination, " ")
	report.addUntested(cfg, asked, len(chosen) > 0)
	if asked == "" || strings.HasPrefix(asked, indexer.AlertsName) || asked == "archives" {
		report.addIndexer(cfg, s.problems, asked != "")
	}
	if len(chosen) == 0 && (asked != "" || report.Off == nil) {
		lines := slices.Concat(report.Off, report.Notes) // the causes come first
		if len(names) > 0 {
			lines = append(lines, fmt.Sprintf("no destination is named %q; the names are: %s", asked, strings.Join(names, ", ")))
		} else if report.Off == nil {
			lines = append(lines, "the node has no destination of alerts; add one to "+config.ConfPath+", or an indexer to "+layout.Settings)
		}
		return errors.New(strings.ReplaceAll(strings.Join(lines, "\n"), ".\n", "\n")) // the lines are printed as one
	}
	report.Notes = append(report.Notes, s.notes...)
	sample, err := sampleAlert(cfg, c.Level)
	if err != nil {
		return err
	}
	report.Destinations = forward.Try(e.Ctx, forEachHost(cfg, chosen), sample)
	if e.Ctx.Err() != nil {
		return e.Ctx.Err()
	}
	report.OK = report.Off == nil && !slices.ContainsFunc(report.Destinations, func(t forward.Trial) bool { return !t.OK })
	if c.JSON {
		err = command.WriteJSON(e.Out, report)
	} else {
		err = e.Print(report.text(c.Level))
	}
	if err == nil && !report.OK {
		return command.CodeError(command.ExitFailed)
	}
	return err
}

// choose returns the destination with the given name, or else those whose names have all the
// given words. It also returns the names of all.
func (c *alertsTestCmd) choose(all []forward.Destination) (chosen []forward.Destination, names []string) {
	words := strings.Fields(strings.Join(c.Destination, " "))
	for _, d := range all {
		own := strings.Fields(d.Name)
		if slices.Equal(own, words) {
			return []forward.Destination{d}, nil
		}
		names = append(names, d.Name)
		if !slices.ContainsFunc(words, func(word string) bool { return !slices.Contains(own, word) }) {
			chosen = append(chosen, d)
		}
	}
	return chosen, names
}

// forEachHost replaces each destination of the indexer with one for each of its hosts.
// Otherwise a working host would hide a dead one.
func forEachHost(cfg *config.Config, chosen []forward.Destination) (all []forward.Destination) {
	for _, d := range chosen {
		if d.Bulk == nil || len(cfg.Indexer.Client.Hosts) < 2 {
			all = append(all, d)
			continue
		}
		for _, host := range cfg.Indexer.Client.Hosts {
			set := cfg.Indexer
			set.Client.Hosts, set.Alerts, set.Archives = []string{host}, d.Name == indexer.AlertsName, d.Name == indexer.ArchivesName
			// With the host as Node, each sample has its own id and isn't taken for a repetition.
			one := indexer.Destinations(indexer.Options{Settings: &set, Node: host, Log: slog.New(slog.DiscardHandler)})[0]
			answer := one.Answer
			one.Answer = func() string { return host + ": " + answer() }
			all = append(all, one)
		}
	}
	return all
}

// addIndexer lists the configuration's warnings about the indexer, and says if it gets no alerts.
func (r *sampleReport) addIndexer(cfg *config.Config, problems []config.Problem, isAsked bool) {
	for _, p := range problems {
		if p.Path == "indexer.alerts" || p.Path == "indexer.archives" {
			r.Off = append(r.Off, p.String())
		} else if strings.HasPrefix(p.Path, "indexer.") {
			r.Notes = append(r.Notes, p.String())
		}
	}
	if set := &cfg.Indexer; !set.Alerts && (set.IsUsed() || isAsked && len(set.Client.Hosts) == 0) {
		r.Notes = append(r.Notes, "The node sends no alerts to the indexer, because indexer.alerts isn't true in "+layout.Settings+".")
	}
}

// addUntested lists the sections that the node has no destination for. If the name that was
// asked for is found, it lists only the sections of that kind, such as "syslog".
func (r *sampleReport) addUntested(cfg *config.Config, asked string, isFound bool) {
	for _, p := range cfg.Notifications.Unusable {
		if !isFound || strings.HasPrefix(p.Path, asked) {
			r.Off = append(r.Off, p.String())
		}
	}
	if isFound && asked != "" {
		return
	}
	for _, s := range []config.Service{config.MailService, config.IntegrationService, config.SyslogOutputService} {
		if !cfg.Runs(s) {
			r.Notes = append(r.Notes, fmt.Sprintf("The destinations of %s aren't tested, because %s is external.", s.Daemon(), s.Setting()))
		}
	}
}

// sampleAlert renders an alert of this node that says that it is a test.
func sampleAlert(cfg *config.Config, level int) (forward.Sample, error) {
	host, err := os.Hostname()
	if err != nil {
		return forward.Sample{}, err
	}
	var e event.Event
	text := "This is a test of node " + cfg.Cluster.NodeName + ", sent with 'testudo alerts test'. Nothing has happened."
	if err := e.Parse("1:testudo-alerts-test:"+text, time.Now(), host); err != nil {
		return forward.Sample{}, err
	}
	rule := &event.Rule{ID: sampleRule, Level: level, Description: "TEST: sample alert from Testudo. No action is needed.", Groups: "testudo_test,"}
	verdict := &event.Verdict{Rule: rule, Description: rule.Description, Fired: 1}
	r := alert.New(alert.Options{
		Manager: host, Cluster: &alert.Cluster{Name: cfg.Cluster.Name, Node: cfg.Cluster.NodeName}, MailLevel: cfg.Analysis.EmailAlertLevel,
	})
	object, objectGap := r.AppendJSON(nil, &e, verdict, nil, alert.Alert)
	lines, linesGap := r.AppendText(nil, &e, verdict, nil)
	return forward.Sample{
		JSON: string(alert.InsertPosition(object, objectGap, 0)),
		Text: strings.TrimSuffix(string(alert.InsertPosition(lines, linesGap, 0)), "\n"),
	}, nil
}

func (r *sampleReport) text(level int) string {
	var b strings.Builder
	line := func(mark, text string) { fmt.Fprintf(&b, "%-6s  %s\n", mark, screen.Printable(text)) }
	fmt.Fprintf(&b, "Sample alert: rule %d, level %d, sent as user %s.\n", sampleRule, level, r.User)
	for _, t := range r.Destinations {
		if t.OK {
			line("sent", t.Destination+": "+t.Answer)
		} else {
			line("FAILED", t.Destination+": "+t.Error)
		}
		if t.Remedy != "" {
			line("", t.Remedy)
		}
		if t.Filtered {
			line("", "Its filters would stop a real alert like this one.")
		}
	}
	for _, problem := range r.Off {
		line("OFF", problem)
	}
	for _, note := range r.Notes {
		line("note", note)
	}
	return b.String()
}
