package alertcmd

import (
	"errors"
	"fmt"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/platform/terminal"
)

// queryHelp is the paragraph of help for the commands that take a query.
const queryHelp = `All words and "quoted phrases" of the query must occur, as whole words; * stands for any text. FIELD:VALUE takes any field, and networks and ranges. Combine conditions with or, not and brackets. Put the whole query in single quotes, or give each condition as an argument; among several arguments, one with spaces is a phrase.`

// incompleteHelp is the sentence of help about command.ExitIncomplete.
const incompleteHelp = "The exit code is 3 if a node or a file couldn't be searched."

// searchFlags are the flags of the commands that search alerts.
type searchFlags struct {
	command.ClusterFlags
	Archives bool `help:"Search the archived events instead of the alerts."`
}

// periodFlags are the flags of the commands that search a period.
type periodFlags struct {
	searchFlags
	Since string `placeholder:"TIME" help:"Start of the period: 90m, 7d, 2026-05-14, 2026-05-14T09:30 or all. Times without an offset are in UTC. Default: 24 hours before its end."`
	Until string `placeholder:"TIME" help:"End of the period; a date includes that day. Default: now."`

	State inbox.State `placeholder:"STATE" help:"Only alerts that are open, taken or closed in the inbox, or all. Open includes taken."`
}

// withSearch completes r with the flags and the query in args, checks it, and calls run.
func (f *periodFlags) withSearch(e *command.Env, r searchapi.Request, args []string, run func(*alertSearch) error) error {
	r.Since = f.Since
	r.Until = f.Until
	r.Progress = true
	r.State = f.State
	return f.searchFlags.withSearch(e, r, args, run)
}

func (f *searchFlags) withSearch(e *command.Env, r searchapi.Request, args []string, run func(*alertSearch) error) (err error) {
	r.Archives = f.Archives
	if r.Query, err = alertquery.Join(args); err != nil {
		return command.UsageError{Text: err.Error()}
	}
	err = r.Validate()
	if mistake, ok := errors.AsType[*alertquery.Error](err); ok {
		line, carets := mistake.Mark()
		fmt.Fprintf(e.Err, "testudo: the query has a mistake:\n  %s\n  %s\n%s\n",
			terminal.Printable(line), carets, terminal.Printable(mistake.Reason))
		return command.CodeError(command.ExitUsage)
	}
	if err != nil {
		return command.UsageError{Text: err.Error()}
	}
	return f.withSource(e, r, run)
}

// withSource is like withSearch, but doesn't check the request.
func (f *searchFlags) withSource(e *command.Env, r searchapi.Request, run func(*alertSearch) error) error {
	node, err := f.Target(e, f.HomeFlag)
	if err != nil {
		return err
	}
	source := alertclient.Open(node)
	defer source.Close()
	return run(newAlertSearch(e, source, r))
}
