package alertcmd

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/platform/terminal"
)

// alertSearch runs the requests of one command. It writes everything but the results to
// standard error: the progress, the summary, and what is missing.
type alertSearch struct {
	*command.Env
	source  *alertclient.Source
	request searchapi.Request
	status  *terminal.Screen

	printed      map[string]bool // the gaps and notes that have been printed
	isIncomplete bool
}

func newAlertSearch(e *command.Env, source *alertclient.Source, r searchapi.Request) *alertSearch {
	return &alertSearch{Env: e, source: source, request: r, status: terminal.New(e.Err), printed: map[string]bool{}}
}

// finish runs the search to its end, and shows its progress.
func (s *alertSearch) finish() (*searchapi.Answer, error) {
	defer s.status.Live("")
	return searchapi.Finish(s.Ctx, s.source.Ask, &s.request, showProgress(s.status))
}

// showProgress returns a function that shows which share of a search is done.
func showProgress(status *terminal.Screen) func(done float64) {
	return func(done float64) { status.Live(fmt.Sprintf("Searching: %.0f %%. Ctrl-C cancels.", 100*done)) }
}

// warn prints the gaps and notes of an answer, each only once.
func (s *alertSearch) warn(a *searchapi.Answer) {
	s.isIncomplete = s.isIncomplete || !a.Complete
	lines := a.Notes
	for _, gap := range a.Gaps {
		lines = append(lines, searchapi.GapText(gap))
	}
	for _, line := range lines {
		if !s.printed[line] {
			s.printed[line] = true
			s.say("testudo: " + line)
		}
	}
}

func (s *alertSearch) say(line string) { s.status.Linef("%s", terminal.OneLine(line)) }

// summarise says how many alerts the search has found, and where it has looked. more follows
// that sentence.
func (s *alertSearch) summarise(a *searchapi.Answer, found int, more string) {
	r := &s.request
	noun := "alert"
	if r.Archives {
		noun = "archived event"
	}
	if r.State != "" && r.State != inbox.All && !slices.ContainsFunc(a.Notes, alertsearch.IgnoresState) {
		noun = string(r.State) + " " + noun
	}
	text := terminal.Plural(found, noun)
	if r.Query != "" {
		text += " for [" + r.Query + "]"
	}
	text += periodText(r, a) + "."
	if found == 0 {
		word, note := searchapi.WhyEmpty(r.Query)
		if word != "" {
			note += " Only whole words match. To find a part of a word, write '*" + alertquery.Quote(word) + "*'."
		}
		more = strings.TrimSpace(note + " " + more)
	}
	s.say(text + " " + more)
}

// periodText returns the words about the period of a search, after a space, or "".
func periodText(r *searchapi.Request, a *searchapi.Answer) (text string) {
	switch {
	case r.Since == "" && r.Until == "" && r.Operation != searchapi.Inbox:
		text += " in the last 24 hours (change that with --since)"
	case a.Since.IsZero() && !a.Oldest.IsZero():
		text += " since the first file, of " + a.Oldest.UTC().Format(time.DateOnly) + ","
	case !a.Since.IsZero():
		text += " since " + alertTime(a.Since) + " UTC,"
	}
	if !a.Until.IsZero() {
		text += " before " + alertTime(a.Until) + " UTC"
	}
	return strings.TrimSuffix(text, ",")
}

// outcome returns the error that sets the exit code.
func (s *alertSearch) outcome() error {
	if s.isIncomplete {
		return command.CodeError(command.ExitIncomplete)
	}
	return nil
}

// alertTime formats a time in UTC, in which --since and --until read it.
func alertTime(t time.Time) string { return t.UTC().Format(time.DateTime) }
