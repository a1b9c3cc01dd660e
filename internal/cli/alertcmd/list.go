package alertcmd

import (
	"errors"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
)

// alertsListCmd implements "testudo alerts list".
type alertsListCmd struct {
	periodFlags
	Limit *int     `placeholder:"N" xor:"limit" help:"Show at most this many alerts; 0 shows all. Default: 50."`
	All   bool     `xor:"limit" help:"Show all alerts that match."`
	Query []string `arg:"" optional:"" help:"Words and conditions, such as 203.0.113.7 user:root. Default: all alerts."`
}

const defaultAlerts = 50

// Help returns the extra paragraph shown by --help and in the man page.
func (*alertsListCmd) Help() string {
	return queryHelp + "\n\nWith --json, each line is one whole alert. " +
		"If the node isn't running, the command searches the home's files. " + incompleteHelp
}

// Validate checks --limit.
func (c *alertsListCmd) Validate() error {
	if c.Limit != nil && *c.Limit < 0 {
		return errors.New("--limit must be 0 or more")
	}
	return nil
}

// Run prints the alerts page by page, the newest first.
func (c *alertsListCmd) Run(e *command.Env) error {
	limit := defaultAlerts
	if c.All {
		limit = 0
	} else if c.Limit != nil {
		limit = *c.Limit
	}
	return c.withSearch(e, searchapi.Request{Operation: searchapi.List}, c.Query, func(s *alertSearch) error {
		lines := alertLines{Env: e, asJSON: c.JSON}
		for shown := 0; ; {
			s.request.Limit = alertsearch.MaxRows
			if limit > 0 { // large pages, because each counts against the API's rate limit
				s.request.Limit = min(limit-shown, alertsearch.MaxRows)
			}
			a, err := s.finish()
			if err == nil {
				err = lines.write(a.Items)
			}
			if err != nil {
				return err
			}
			s.warn(a)
			switch shown += len(a.Items); {
			case a.Cursor == "":
				s.summarise(a, shown, "")
			case limit > 0 && shown >= limit:
				s.summarise(a, shown, "These are only the newest; show more with --limit or --all.")
			default:
				s.request.Cursor = a.Cursor
				continue
			}
			return s.outcome()
		}
	})
}
