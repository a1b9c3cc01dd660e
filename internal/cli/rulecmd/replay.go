package rulecmd

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/author/replay"
	"testudo/internal/analysis/event"
	"testudo/internal/cli/command"
	"testudo/internal/ops/authoring"
	"testudo/internal/platform/terminal"
)

// Replay shows which alerts recorded logs would have raised (docs/reference/rule-tools.md#replay).
type Replay struct {
	Files []string `arg:"" optional:"" sep:"none" name:"file" help:"Logs, output of journalctl, or archives, which may be compressed. Without a file, or for -, standard input."`

	Home     string   `placeholder:"DIR" help:"Use the rules and settings of this home, which is only read. Default: the shipped rules, even if there is a home."`
	Rules    []string `sep:"none" placeholder:"DRAFT" help:"Load this file or directory on top, and show which alerts it adds and removes. Repeatable."`
	Level    *int     `placeholder:"N" help:"Lowest level of an alert. Default: the home's log_alert_level, or 3."`
	Location string   `placeholder:"FILE" help:"Name of the log file that the lines are from. Default: the path of each file. Archives keep their own."`
	Zone     string   `placeholder:"ZONE" help:"Time zone of stamps without one, and of the rules, such as Europe/Berlin or +02:00. Default: this machine's."`
	Year     string   `placeholder:"YEAR" help:"Year in which the logs begin, for stamps without one: 2025, or 2025-12 if some files begin in the next. Default: inferred from each file's last change."`

	Top  int  `default:"10" placeholder:"N" help:"Rows of each table; 0 shows all. Default: 10."`
	JSON bool `name:"json" help:"Print the alerts as in alerts.json, and the summary on standard error. With --rules, only the added and removed ones."`

	FailLevel *int     `placeholder:"N" help:"Exit with 3 if an alert has this level or a higher one."`
	FailOn    []string `placeholder:"CHANGE" values:"added,removed" help:"Exit with 3 if the draft has added or removed an alert: added, removed."`
}

// exitFired is the exit code of a complete replay that meets --fail-level or --fail-on.
const exitFired = 3

// maxLevel is the highest level of a rule.
const maxLevel = 16

// Help returns the extra paragraph shown by --help and in the man page.
func (*Replay) Help() string {
	return "It merges the files by time, and rules go by the events' own times. It needs no node and changes nothing. " +
		"The exit code is 1 if the answer may be wrong, as for a damaged file."
}

// Validate rejects invalid flag values, and flags that don't apply.
func (c *Replay) Validate() error {
	isLevel := func(level *int) bool { return level == nil || *level >= 1 && *level <= maxLevel }
	isUnknownChange := func(change string) bool { return change != string(replay.Added) && change != string(replay.Removed) }
	afterStdin := c.Files[slices.Index(c.Files, "-")+1:]
	switch {
	case !isLevel(c.Level) || !isLevel(c.FailLevel):
		return fmt.Errorf("--level and --fail-level must be from 1 to %d", maxLevel)
	case c.Top < 0:
		return errors.New("--top must be 0 or more")
	case slices.ContainsFunc(c.FailOn, isUnknownChange):
		return errors.New("--fail-on takes added, removed or both")
	case c.FailOn != nil && c.Rules == nil:
		return errors.New("--fail-on needs a draft; name it with --rules")
	case slices.Contains(afterStdin, "-"):
		return errors.New("standard input can be read only once")
	case !isValidLocation(c.Location):
		return errors.New("an agent's --location has the form '[007] (web-01) any->/var/log/auth.log'")
	}
	return nil
}

// isValidLocation reports whether the analysis accepts an event from this location.
func isValidLocation(location string) bool {
	var probe event.Event
	return probe.Parse("1:"+event.EscapeLocation(location)+":text", time.Time{}, "") == nil
}

// Run replays the files and prints the summary.
func (c *Replay) Run(e *command.Env) error {
	o := replay.Options{Location: c.Location}
	if err := c.readTimes(&o); err != nil {
		return err
	}
	inputs, size, err := c.open(e)
	defer func() {
		for _, in := range inputs {
			in.Content.Close() // in case the replay hasn't begun
		}
	}()
	if err != nil {
		return err
	}
	if err := c.load(e, &o); err != nil {
		return err
	}

	progress := terminal.New(e.Err).Progress("Replaying", size, terminal.Bytes)
	summaryTo := e.Out
	alerts := bufio.NewWriterSize(e.Out, 64<<10)
	if c.JSON {
		summaryTo = e.Err
		o.Alert = alertWriter(alerts, o.Renderer)
		if terminal.New(e.Out).Terminal() {
			progress = nil // the bar would overwrite alerts
		}
	}
	o.Progress = progress.Add
	report, err := replay.Run(e.Ctx, inputs, o)
	progress.Done()
	if err = cmp.Or(err, alerts.Flush()); err != nil {
		return err
	}

	summary := c.summary(report, terminal.New(summaryTo).Width())
	if _, err := fmt.Fprint(summaryTo, summary); err != nil {
		return fmt.Errorf("write the summary: %w", err)
	}
	return c.verdict(report)
}

// readTimes parses --zone and --year.
func (c *Replay) readTimes(o *replay.Options) (err error) {
	if o.Zone, err = time.LoadLocation(cmp.Or(c.Zone, "Local")); err != nil {
		t, err := time.Parse("-07:00", c.Zone)
		if err != nil {
			return command.UsageError{Text: fmt.Sprintf("--zone: this machine doesn't know %q; "+
				"give a name such as Europe/Berlin, which needs the package tzdata, or an offset such as +02:00", c.Zone)}
		}
		_, offset := t.Zone()
		o.Zone = time.FixedZone(c.Zone, offset)
	}
	if c.Year == "" {
		return nil
	}
	const month = "2006-01"
	form := month[:min(len(c.Year), len(month))] // a year alone matches its start
	o.Start, err = time.Parse(form, c.Year)
	if err != nil || o.Start.Year() < 1971 || o.Start.Year() > 2199 {
		return command.UsageError{Text: fmt.Sprintf("--year: %q isn't a year such as 2025, or a month such as 2025-12", c.Year)}
	}
	return nil
}

// open opens all inputs, and returns their total size, or 0 if that is unknown.
func (c *Replay) open(e *command.Env) (inputs []replay.Input, size int64, err error) {
	files := c.Files
	if len(files) == 0 {
		if command.IsInteractive() {
			return nil, 0, command.UsageError{Text: "name the files to replay, or pipe a log into the command"}
		}
		files = []string{"-"}
	}
	isKnown := true
	for _, path := range files {
		in := replay.Input{Name: "stdin", Location: "stdin", Written: time.Now(), Size: -1}
		if path == "-" {
			in.Content = e.Interruptible(os.Stdin)
		} else if in, err = replay.Open(path, inputs); err != nil {
			return inputs, 0, err
		}
		inputs = append(inputs, in)
		size += in.Size
		isKnown = isKnown && in.Size >= 0
	}
	if !isKnown {
		size = 0
	}
	return inputs, size, nil
}

// load sets the rulesets and the settings of a replay, and says where they are from.
func (c *Replay) load(e *command.Env, o *replay.Options) error {
	rules := authoring.ShippedRules()
	from := "the shipped rules; --home selects those of a node"
	if c.Home != "" {
		dir, err := command.HomeFlag{Home: c.Home}.Locate("")
		if err != nil {
			return err
		}
		if rules, err = authoring.RulesOf(dir); err != nil {
			return err
		}
		from = "the rules of " + dir
	}
	rules.Level = command.ValueOr(c.Level, rules.Level)
	if c.FailLevel != nil && *c.FailLevel < rules.Level {
		return command.UsageError{Text: fmt.Sprintf("alerts begin at level %d; add --level %d to fail on lower ones",
			rules.Level, *c.FailLevel)}
	}
	e.Note("Using %s.", from)
	remarks, err := rules.Load(e.Ctx, c.Rules, o)
	if remarks.Techniques != nil {
		e.Note("Using the built-in names of techniques (%v).", remarks.Techniques)
	}
	if err != nil {
		return err
	}
	for _, warning := range remarks.Draft {
		e.Note("WARNING: %s", warning)
	}
	noteWarnings(e, remarks.Installed)
	return nil
}

// alertWriter returns a function that writes the lines of alerts.json.
func alertWriter(out *bufio.Writer, r *alert.Renderer) func(*event.Event, *event.Verdict, replay.Change) error {
	var line []byte
	var position int64
	return func(e *event.Event, v *event.Verdict, change replay.Change) error {
		var gap int
		line, gap = r.AppendJSON(line[:0], e, v, nil, alert.Alert)
		line = alert.InsertPosition(line, gap, position)
		if change != replay.Kept {
			line = append(line[:len(line)-1], `,"change":"`+change+`"}`...)
		}
		line = append(line, '\n')
		position += int64(len(line))
		if _, err := out.WriteString(terminal.Escape(string(line))); err != nil {
			return fmt.Errorf("write the alerts: %w", err)
		}
		return nil
	}
}

// verdict returns the error that sets the exit code.
func (c *Replay) verdict(r *replay.Report) error {
	var reasons []string
	if high := countAlerts(r.Rules, command.ValueOr(c.FailLevel, maxLevel+1)); high > 0 {
		reasons = append(reasons, fmt.Sprintf("%s of level %d or higher", terminal.Plural(high, "alert"), *c.FailLevel))
	}
	if slices.Contains(c.FailOn, string(replay.Added)) && r.Added != nil {
		reasons = append(reasons, "the draft adds "+terminal.Plural(countAlerts(r.Added, 0), "alert"))
	}
	if slices.Contains(c.FailOn, string(replay.Removed)) && r.Removed != nil {
		reasons = append(reasons, "the draft removes "+terminal.Plural(countAlerts(r.Removed, 0), "alert"))
	}
	switch {
	case r.IsPartial:
		return errors.New("interrupted; the answer is partial")
	case r.Faults != nil:
		return errors.New("the answer may be wrong: " + r.Faults[0])
	case reasons != nil:
		return command.WithExitCode(errors.New(strings.Join(reasons, "; ")), exitFired)
	}
	return nil
}

// countAlerts returns the number of alerts that have at least the given level.
func countAlerts(rules []replay.RuleCount, level int) (n int) {
	for _, r := range rules {
		if r.Rule.Level >= level {
			n += r.Count
		}
	}
	return n
}
