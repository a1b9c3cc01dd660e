package alertcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cli/command"
	"testudo/internal/platform/screen"
)

// queryHelp is the paragraph of help for the commands that take a query.
const queryHelp = `All words and "quoted phrases" of the query must occur, as whole words; * stands for any text. FIELD:VALUE takes any field, and networks and ranges. Combine conditions with or, not and brackets. Put the whole query in single quotes, or give each condition as an argument; among several arguments, one with spaces is a phrase.`

// incompleteHelp is the sentence of help about exitIncomplete.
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
}

// withSearch completes r with the flags and the query in args, checks it, and calls run.
func (f *periodFlags) withSearch(e *command.Env, r alertsearch.Request, args []string, run func(*alertSearch) error) error {
	r.Since, r.Until, r.Progress = f.Since, f.Until, true
	return f.searchFlags.withSearch(e, r, args, run)
}

func (f *searchFlags) withSearch(e *command.Env, r alertsearch.Request, args []string, run func(*alertSearch) error) (err error) {
	r.Archives = f.Archives
	if r.Query, err = joinQuery(args); err != nil {
		return err
	}
	err = r.Validate()
	if mistake, ok := errors.AsType[*alertquery.Error](err); ok {
		fmt.Fprintf(e.Err, "testudo: the query has a mistake:\n%s%s\n", markMistake(mistake), screen.Printable(mistake.Reason))
		return command.CodeError(command.ExitUsage)
	} else if err != nil {
		return command.UsageError{Text: err.Error()}
	}
	return f.withAlerts(e, func(source alertSource) error { return run(newAlertSearch(e, source, r)) })
}

// joinQuery returns the query that the arguments form. A single argument is the query itself.
// Of several, each is one condition. The shell has removed the quotes around an argument with
// spaces, so plain words become a phrase again.
func joinQuery(args []string) (string, error) {
	if len(args) == 1 {
		return args[0], nil
	}
	parts := slices.Clone(args)
	for i, arg := range args {
		words := strings.Fields(arg)
		plain := slices.DeleteFunc(slices.Clone(words), func(word string) bool {
			return strings.ContainsAny(word, ":*") || slices.Contains([]string{"and", "or", "not"}, strings.ToLower(word))
		})
		switch {
		case len(words) == 0: // an unset variable must not widen the search
			return "", command.UsageError{Text: fmt.Sprintf("argument %d of the query is empty", i+1)}
		case len(words) == 1:
		case len(plain) == 0 || strings.ContainsAny(arg, `"()`):
			if parsed, err := alertquery.Parse(arg); err == nil && len(parsed.Args) > 1 {
				parts[i] = "(" + arg + ")"
			}
		case len(plain) == len(words):
			parts[i] = alertquery.Quote(arg)
		default:
			return "", command.UsageError{Text: fmt.Sprintf(`'%s' can be a phrase or several conditions; write '"%[1]s"' or '(%[1]s)', or 'FIELD:"a value with spaces"'`, arg)}
		}
	}
	return strings.Join(parts, " "), nil
}

// markMistake returns two indented lines: the part of the query around a mistake, and carets
// under the mistake.
func markMistake(m *alertquery.Error) string {
	const context = 60 // characters on each side
	before, wrong, after := []rune(m.Query[:m.Start]), []rune(m.Query[m.Start:m.End]), []rune(m.Query[m.End:])
	if len(before) > context {
		before = append([]rune("…"), before[len(before)-context:]...)
	}
	if len(wrong) > context {
		wrong, after = wrong[:context], []rune("…")
	} else if len(after) > context {
		after = append(after[:context], '…')
	}
	line := strings.NewReplacer("\t", " ", "\r", " ", "\n", " ").Replace(string(before) + string(wrong) + string(after))
	return fmt.Sprintf("  %s\n  %s%s\n", screen.Printable(line), strings.Repeat(" ", len(before)), strings.Repeat("^", max(len(wrong), 1)))
}
