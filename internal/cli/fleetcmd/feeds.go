package fleetcmd

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/cli/command"
	"testudo/internal/feature/feedsync"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/terminal"
)

// Import is "testudo vulnerabilities import".
type Import struct {
	command.ClusterFlags
	Files []string `arg:"" name:"file" help:"Feeds as their publishers offer them, or - for standard input. The content tells their kind."`
	Force bool     `help:"Replace a feed even with an older or much smaller one."`
}

// Run compiles the files, and waits until the nodes use them.
func (c *Import) Run(e *command.Env) error {
	gctune.Tune() // by default, the dictionary of xz -9 would allow as much garbage again
	target, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	scratch, err := makeScratch(target)
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	inputs := make([]feed.Input, len(c.Files))
	for i, name := range c.Files {
		if inputs[i], err = feedInput(e, name, scratch); err != nil {
			return err
		}
	}
	infos, refusal := target.ImportFeeds(e.Ctx, scratch, inputs, c.Force)
	if len(infos) == 0 {
		return refusal
	}
	report, err := target.AwaitFeeds(e.Ctx)
	if err != nil {
		return fmt.Errorf("the feeds are imported, but may not have reached all nodes: %w", err)
	}
	return c.print(e, infos, report, refusal)
}

// makeScratch creates a temporary directory. A container may have no /tmp, so the home's owner can use
// the home instead.
func makeScratch(target ctl.Target) (string, error) {
	dir, err := fileowner.MkdirTemp("", "testudo-feeds-")
	if err != nil && !target.IsRemote() && os.Geteuid() != 0 {
		dir, err = fileowner.MkdirTemp(target.Where, ".testudo-feeds-")
	}
	if err != nil {
		return "", fmt.Errorf("create a temporary directory: %w; set TMPDIR to a writable directory", err)
	}
	return dir, nil
}

// feedInput returns the input for an argument. It copies a pipe to a file in scratch.
func feedInput(e *command.Env, name, scratch string) (feed.Input, error) {
	if !command.IsPipe(name) {
		return feed.Input{Path: name}, nil
	}
	pipe, err := command.OpenInput(e, name)
	if err != nil {
		return feed.Input{}, err
	}
	defer pipe.Close()
	file, err := fileowner.CreateTemp(scratch, "input-")
	if err != nil {
		return feed.Input{}, err
	}
	defer file.Close()
	_, err = io.Copy(file, io.LimitReader(pipe, feed.MaxInputSize+1)) // the compiler refuses the excess
	return feed.Input{Path: file.Name(), Label: command.InputName(name)}, err
}

// print shows the outcome. refusal is about the files that the import has left out, and may be nil.
func (c *Import) print(e *command.Env, infos []feed.Info, report feedsync.Report, refusal error) error {
	result := struct {
		Imported []feed.Name `json:"imported"`
		Refused  string      `json:"refused,omitempty"`
		feedsync.Report
	}{Imported: []feed.Name{}, Report: report}
	var text strings.Builder
	for _, f := range report.Feeds {
		switch i := slices.IndexFunc(infos, func(info feed.Info) bool { return info.Name == f.Name }); {
		case i < 0 && hasKindOf(infos, f.Name):
			fmt.Fprintf(&text, "Kept %s of %s, because the import lacks this release.\n", f.Name, publicationDate(f))
		case i < 0:
		case infos[i].Advisories != f.Advisories || !infos[i].Published.Equal(f.Published):
			fmt.Fprintf(&text, "Kept %s of %s, which is later or much larger.\n%s", f.Name, publicationDate(f), limitsOfFeed(f))
		default:
			result.Imported = append(result.Imported, f.Name)
			fmt.Fprintf(&text, "Imported %s of %s (%s old); advisories: %d.\n%s",
				f.Name, publicationDate(f), ageOfFeed(f), f.Advisories, limitsOfFeed(f))
		}
	}
	if refusal != nil {
		result.Refused = refusal.Error()
		e.Note("testudo: %s", terminal.Printable(result.Refused))
	}
	err := e.Report(c.JSON, result, text.String()+feedNotes(&report), len(result.Imported) > 0 && refusal == nil)
	warnOfStragglers(e, &report)
	return err
}

func hasKindOf(infos []feed.Info, name feed.Name) bool {
	kind, _ := name.Kind()
	return slices.ContainsFunc(infos, func(info feed.Info) bool { return info.Kind == kind })
}

// Feeds is "testudo vulnerabilities feeds".
type Feeds struct{ command.ClusterFlags }

// Help returns the extra paragraph shown by --help and in the man page.
func (*Feeds) Help() string { return command.IncompleteHelp }

// Run prints the feeds.
func (c *Feeds) Run(e *command.Env) error {
	target, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	report, err := target.Feeds(e.Ctx)
	if err != nil {
		return err
	}
	return e.EndWithGaps(e.Show(c.JSON, report, describeFeeds(e, &report)), report.Gaps())
}

// Update is "testudo vulnerabilities update".
type Update struct {
	command.ClusterFlags
	Force bool `help:"Replace a feed even with an older or much smaller one."`
}

// Run downloads the feeds now. The exit code is 1 if a download fails.
func (c *Update) Run(e *command.Env) error {
	target, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	report, err := target.UpdateFeeds(e.Ctx, c.Force)
	if err != nil {
		return err
	}
	text := describeFeeds(e, &report)
	if len(report.Downloads) == 0 {
		text += "Nothing was downloaded, because no agent runs a system that has a feed.\n"
	}
	hasFailed := slices.ContainsFunc(report.Downloads, func(d feedsync.Download) bool { return d.Error != "" })
	err = e.Report(c.JSON, report, text, !hasFailed)
	warnOfStragglers(e, &report)
	return err
}

func warnOfStragglers(e *command.Env, r *feedsync.Report) {
	e.WarnOfGaps("a node may lack these feeds", r.Gaps())
}

func publicationDate(f feedsync.Feed) string { return f.Published.UTC().Format(time.DateOnly) }

func ageOfFeed(f feedsync.Feed) string {
	hours := int(f.AgeSeconds / 3600)
	if hours < 48 {
		return terminal.Plural(hours, "hour")
	}
	return terminal.Plural(hours/24, "day")
}

func limitsOfFeed(f feedsync.Feed) string {
	var text strings.Builder
	if f.IsEnded {
		fmt.Fprintf(&text, "  %s: The publisher no longer updates this release.\n", f.Name)
	}
	for _, lack := range f.Lacks {
		fmt.Fprintf(&text, "  %s: %s\n", f.Name, terminal.Printable(lack))
	}
	return text.String()
}

func describeFeeds(e *command.Env, r *feedsync.Report) string {
	var notes strings.Builder
	rows := make([][]string, len(r.Feeds))
	for i, f := range r.Feeds {
		age := ageOfFeed(f)
		switch {
		case f.IsOld:
			age += " (old)"
		case len(f.Held) > 0:
			age += " (held back)"
		}
		rows[i] = []string{
			terminal.Printable(string(f.Name)),
			publicationDate(f),
			age,
			fmt.Sprint(f.Advisories),
			terminal.OrDash(terminal.Printable(f.Source)),
		}
		notes.WriteString(limitsOfFeed(f))
	}
	for _, d := range r.Downloads {
		notes.WriteString(terminal.Printable(describeDownload(d)) + "\n")
	}
	notes.WriteString(feedNotes(r))
	table := "No feed is installed.\n"
	if len(rows) > 0 {
		columns := []terminal.Column{
			{Title: "Feed"},
			{Title: "Published"},
			{Title: "Age"},
			{Title: "Advisories"},
			{Title: "Source"},
		}
		table = terminal.Table(columns, rows, e.Width())
	}
	if notes.Len() == 0 {
		return table
	}
	return table + "\n" + notes.String()
}

func describeDownload(d feedsync.Download) string {
	switch {
	case d.Next.IsZero():
		return fmt.Sprintf("The download of %s from %s runs, or waits for its turn.", d.Subject(), d.Server)
	case d.Error != "":
		return fmt.Sprintf("Can't update %s: %s. Next attempt: %s.", d.Subject(), d.Error, terminal.FormatTime(&d.Next))
	}
	return fmt.Sprintf("Checked %s at %s; next at %s.", d.Subject(), terminal.FormatTime(&d.Succeeded), terminal.FormatTime(&d.Next))
}

// feedNotes returns a line for each problem that keeps a feed from being used.
func feedNotes(r *feedsync.Report) string {
	var text strings.Builder
	line := func(format string, args ...any) {
		text.WriteString(terminal.Printable(fmt.Sprintf(format, args...)) + "\n")
	}
	for _, name := range r.Lost {
		line("The file of %s is damaged or deleted; import or download it again.", name)
	}
	for _, kind := range r.Missing {
		line("Agents need the feed %s, which is missing; see docs/reference/vulnerabilities.md#feeds.", kind)
	}
	for _, sentence := range r.Outdated {
		line("%s", sentence)
	}
	if !r.IsScanning {
		line("Scanning is off. %s", r.WhyOff)
	}
	if r.Note != "" {
		line("%s", r.Note)
	}
	return text.String()
}
