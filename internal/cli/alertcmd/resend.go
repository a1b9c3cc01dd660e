package alertcmd

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/cli/command"
	"testudo/internal/ops/delivery"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// alertsResendCmd implements "testudo alerts resend".
type alertsResendCmd struct {
	senderFlags
	Destination []string `arg:"" optional:"" help:"A destination's name, or words of it, such as slack. Default: the indexer."`
	Since       string   `required:"" placeholder:"TIME" help:"How far back, such as 7d; the first day in UTC, such as 2026-05-01; or a time such as 2026-05-01T08:00:00+02:00."`
	Until       string   `placeholder:"TIME" help:"The last day, or the time before which to stop. Default: now."`
	Archives    bool     `help:"Send the archives in place of the alerts."`
	Force       bool     `help:"Don't look for indices of another period or for Filebeat's alerts. Alerts may then be added twice."`
	JSON        bool     `name:"json" help:"Write JSON."`

	since, until time.Time
}

// Validate reads the two times.
func (c *alertsResendCmd) Validate() (err error) {
	if c.since, c.until, err = alertquery.Period(c.Since, c.Until, time.Now()); err != nil {
		return err
	}
	c.since = cmp.Or(c.since, time.Unix(0, 0))
	c.until = cmp.Or(c.until, time.Now())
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
	defer s.Close()
	o := delivery.ResendOptions{
		Destination: strings.Join(c.Destination, " "),
		Since:       c.since,
		Until:       c.until,
		Archives:    c.Archives,
		Force:       c.Force,
		Log:         slog.New(logging.NewHandler(e.Err, slog.LevelInfo, false)),
	}
	report, err := s.Resend(e.Ctx, o)
	if err != nil {
		return err
	}
	for _, note := range report.Notes {
		e.Note("%s", note)
	}
	return e.Report(c.JSON, report, resendText(report, o.Noun()), report.OK)
}

func resendText(r *delivery.ResendReport, noun string) string {
	if r.OK && r.Added+r.Known == 0 {
		return "This node has no " + noun + " of that time for " + terminal.Printable(r.Destination) + ".\n"
	}
	var b strings.Builder
	if r.IsIndexer() {
		fmt.Fprintf(&b, "Added to the index: %d. Already there: %d.\n", r.Added, r.Known)
	} else {
		fmt.Fprintf(&b, "Sent to %s: %d.\n", terminal.Printable(r.Destination), r.Added)
	}
	for _, field := range sorted.Keys(r.Fallbacks) {
		fmt.Fprintf(&b, "Added in a reduced form because of %s: %d.\n", terminal.Printable(field), r.Fallbacks[field])
	}
	if !r.OK {
		fmt.Fprintf(&b, "Refused: %d. Damaged records and files: %d.\n", r.Failed, r.Unreadable)
	}
	return b.String()
}
