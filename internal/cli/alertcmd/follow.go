package alertcmd

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/platform/lifecycle"
)

// alertsFollowCmd implements "testudo alerts follow".
type alertsFollowCmd struct {
	searchFlags
	Since string   `placeholder:"TIME" help:"Begin with earlier alerts: 10m, 2026-05-14 or 2026-05-14T09:30. Times without an offset are in UTC."`
	Query []string `arg:"" optional:"" help:"Words and conditions, as for list. Default: all alerts."`
}

const (
	// followPause keeps a busy feed at 60 requests a minute, a fifth of the API's default limit.
	followPause = time.Second

	// followWait is how many seconds a node holds a request while it has no alerts. A node
	// that stops waits for the request.
	followWait = 2

	// followTimeout ends a request to a machine that has vanished. It exceeds the minute for
	// which a request may wait for the rate limit.
	followTimeout = 2 * time.Minute
)

// Help returns the extra paragraph shown by --help and in the man page.
func (*alertsFollowCmd) Help() string {
	return "It runs until Ctrl-C. If a node stops or can't be reached, the command says so, " +
		"and prints that node's alerts when it is back; none is lost or repeated. " +
		"With --json, each line is one whole alert. The exit code is 3 if alerts are missing at the end."
}

// Run prints new alerts until the command is interrupted.
func (c *alertsFollowCmd) Run(e *command.Env) error {
	r := searchapi.Request{Operation: searchapi.Follow, Since: c.Since, Limit: alertsearch.MaxRows}
	return c.withSearch(e, r, c.Query, func(s *alertSearch) error {
		f := alertFollower{alertSearch: s, lines: alertLines{Env: e, asJSON: c.JSON}}
		for {
			isBehind, err := f.next()
			if err != nil {
				return err
			}
			if !isBehind {
				lifecycle.Sleep(e.Ctx, followPause)
			}
			if e.Ctx.Err() != nil {
				s.isIncomplete = f.hasSkipped || len(f.missing) > 0
				return s.outcome()
			}
		}
	})
}

// alertFollower prints a feed, and says when nodes go missing and return.
type alertFollower struct {
	*alertSearch
	lines      alertLines
	missing    []string // the warnings that hold at present
	hasSkipped bool     // a node has passed alerts that it couldn't read
	isCutOff   bool     // the last request has failed
}

// next prints the next alerts, and reports whether more are waiting. It fails only if
// repeating the request can't help, or if the first request fails.
func (f *alertFollower) next() (isBehind bool, err error) {
	ctx, cancel := context.WithTimeout(f.Ctx, followTimeout)
	defer cancel()
	a, err := f.source.Ask(ctx, f.request)
	if err != nil {
		return false, f.handleFailure(err)
	}

	if f.request.Cursor == "" {
		f.say("Following new alerts; Ctrl-C ends.")
	}
	for _, note := range a.Notes {
		f.say("testudo: " + note)
	}
	var missing []string
	for _, gap := range a.Gaps {
		missing = append(missing, searchapi.GapText(gap))
		f.hasSkipped = f.hasSkipped || gap.Partial
	}
	f.update(missing)

	f.request.Cursor = a.Cursor
	f.request.Wait = followWait
	f.isCutOff = false
	if len(missing) > 0 { // notice their return at once
		f.request.Wait = 0
	}
	return a.More, f.lines.write(a.Items)
}

// handleFailure warns once and returns nil if the failed request should be repeated.
func (f *alertFollower) handleFailure(err error) error {
	status := alertclient.RefusalStatus(err)
	isRefused := status > 0 && status < http.StatusInternalServerError
	isFirst := f.request.Cursor == ""
	if isFirst || isRefused {
		return cmp.Or(f.Ctx.Err(), err)
	}
	if f.Ctx.Err() == nil && !f.isCutOff {
		if request, ok := errors.AsType[*url.Error](err); ok { // leave out the URL with its long cursor
			err = request.Err
		}
		f.isCutOff = true
		f.update([]string{"Can't get new alerts; trying again each second: " + err.Error()})
	}
	return nil
}

// update prints the warnings that are new, and a line when the last one has ended.
func (f *alertFollower) update(missing []string) {
	for _, line := range missing {
		if !slices.Contains(f.missing, line) {
			f.say("testudo: " + line)
		}
	}
	if len(missing) == 0 && len(f.missing) > 0 {
		f.say("testudo: All nodes answer; continuing where they left off.")
	}
	f.missing = missing
}
