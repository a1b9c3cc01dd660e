package alertcmd

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/cli/command"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/screen"
)

// alertsResendCmd implements "testudo alerts resend".
type alertsResendCmd struct {
	senderFlags
	Since    string `required:"" placeholder:"TIME" help:"How far back, such as 7d; the first day in UTC, such as 2026-05-01; or a time such as 2026-05-01T08:00:00+02:00."`
	Until    string `placeholder:"TIME" help:"The last day, or the time before which to stop. Default: now."`
	Archives bool   `help:"Send the archives in place of the alerts."`
	Force    bool   `help:"Don't look for indices of another period or for Filebeat's alerts. Alerts may then be added twice."`
	JSON     bool   `name:"json" help:"Write JSON."`

	since, until time.Time
}

// resendReport is the JSON output of "testudo alerts resend".
type resendReport struct {
	OK         bool              `json:"ok"`
	Added      uint64            `json:"added"`
	Known      uint64            `json:"known"` // the indexer had these already
	Failed     uint64            `json:"failed"`
	Unreadable uint64            `json:"unreadable"`
	Fallbacks  map[string]uint64 `json:"fallbacks,omitempty"`
}

// Validate reads the two times.
func (c *alertsResendCmd) Validate() (err error) {
	if c.since, c.until, err = alertquery.Period(c.Since, c.Until, time.Now()); err != nil {
		return err
	}
	c.since, c.until = cmp.Or(c.since, time.Unix(0, 0)), cmp.Or(c.until, time.Now())
	if !c.since.Before(c.until) {
		return errors.New("--since must be before --until, which is now by default")
	}
	return nil
}

// Run sends the records and prints how they fared. The exit code is 1 if one didn't arrive.
func (c *alertsResendCmd) Run(e *command.Env) error {
	s, err := c.open(e)
	if err != nil {
		return err
	}
	defer s.home.Close()
	name, noun := indexer.AlertsName, "alerts"
	if c.Archives {
		name, noun = indexer.ArchivesName, "archives"
	}
	log := slog.New(logging.NewHandler(e.Err, slog.LevelInfo, false))
	o := indexer.Options{Settings: &s.cfg.Indexer, Node: s.cfg.Cluster.NodeName, Log: log}
	all := indexer.Destinations(o)
	at := slices.IndexFunc(all, func(d forward.Destination) bool { return d.Name == name })
	if at < 0 {
		return fmt.Errorf("the node sends no %s to an indexer; set indexer.%s to true in %s", noun, noun, layout.Settings)
	}
	if !c.Force {
		if sign, err := indexer.FindCopies(e.Ctx, o, noun, c.since, c.until); err != nil {
			return fmt.Errorf("check the indexer as user %s: %w. %s", s.user, err, opensearch.Remedy(err))
		} else if sign != "" {
			return fmt.Errorf("nothing was sent, because %s could be added twice: %s. To send them anyway, add --force", noun, sign)
		}
	}
	got, err := forward.Resend(e.Ctx, forward.Options{Home: s.home, Log: log}, all[at], c.since, c.until)
	if e.Ctx.Err() != nil {
		return fmt.Errorf("stopped after %d %s; repeat the command to send the rest", got.Delivered, noun)
	} else if err != nil {
		return fmt.Errorf("send the %s as user %s: %w. %s", noun, s.user, err, forward.Remedy(err))
	}
	report := resendReport{got.Failed+got.Unreadable == 0, got.Delivered - got.Known, got.Known, got.Failed, got.Unreadable, got.Fallbacks}
	if c.JSON {
		err = command.WriteJSON(e.Out, report)
	} else {
		err = e.Print(report.text(noun))
	}
	if err == nil && !report.OK {
		return command.CodeError(command.ExitFailed)
	}
	return err
}

func (r *resendReport) text(noun string) string {
	if r.OK && r.Added+r.Known == 0 {
		return "This node has no " + noun + " of that time.\n"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Added to the index: %d. Already there: %d.\n", r.Added, r.Known)
	for _, field := range slices.Sorted(maps.Keys(r.Fallbacks)) {
		fmt.Fprintf(&b, "Added in a reduced form because of %s: %d.\n", screen.Printable(field), r.Fallbacks[field])
	}
	if !r.OK {
		fmt.Fprintf(&b, "Refused: %d. Damaged records and files: %d.\n", r.Failed, r.Unreadable)
	}
	return b.String()
}
