package rulecmd

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/functions/editapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Silences groups the subcommands of "testudo silences".
type Silences struct {
	List   silencesListCmd   `cmd:"" default:"withargs" help:"List the silences: what, why, by whom and until when."`
	Add    silencesAddCmd    `cmd:"" help:"Silence alerts like a given one."`
	Expire silencesExpireCmd `cmd:"" help:"Give a silence another expiry, or none."`
	Remove silencesRemoveCmd `cmd:"" help:"Undo a silence."`
}

// askSilences runs an operation about silences, and returns the data of its answer.
func askSilences[T any](e *command.Env, f *command.ClusterFlags, operation string, args ctl.Args) (*T, error) {
	node, err := f.Target(e, f.HomeFlag)
	if err != nil {
		return nil, err
	}
	data, err := ctl.Data[T](node.Call(e.Ctx, operation, args))
	return data, node.Advise(err)
}

// silencesListCmd implements "testudo silences list".
type silencesListCmd struct{ command.ClusterFlags }

// Run prints the silences.
func (c *silencesListCmd) Run(e *command.Env) error {
	all, err := askSilences[editapi.Silences](e, &c.ClusterFlags, "listSilences", nil)
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Verbatim(), all)
	}
	if all.Note != "" {
		e.Note("testudo: %s", terminal.OneLine(all.Note))
	}
	if len(all.Items) == 0 {
		return e.Print("No silences.\n")
	}
	blocks := make([]string, len(all.Items))
	for i := range all.Items {
		blocks[i] = describeSilence(&all.Items[i])
	}
	_, err = fmt.Fprint(e.Verbatim(), strings.Join(blocks, "\n"))
	return err
}

// describeSilence returns a block of lines. A table would have to cut the conditions short.
func describeSilence(s *editapi.Silence) string {
	const form = time.DateTime + " UTC"
	var b strings.Builder
	line := func(name, value string) {
		if value != "" {
			fmt.Fprintf(&b, "%-8s %s\n", name, terminal.OneLine(value))
		}
	}
	line("silence", s.ID)
	if s.Rule != 0 {
		line("rule", strconv.Itoa(s.Rule))
	}
	word := "if"
	for _, condition := range s.Conditions {
		line(word, condition.String())
		word = "and"
	}
	line("reason", s.Reason)
	line("author", s.Author)
	created := s.Created.UTC().Format(form)
	if s.OrEarlier {
		created += " or earlier"
	}
	line("created", created)
	switch {
	case s.Expires.IsZero():
		line("expires", editapi.Never)
	case s.Expired:
		line("expired", s.Expires.UTC().Format(form))
	default:
		line("expires", s.Expires.UTC().Format(form))
	}
	line("note", cmp.Or(s.Problem, s.ReadOnly))
	return b.String()
}

// changeSilence runs an operation on one silence, and prints that silence below a headline.
func changeSilence(e *command.Env, f *command.ClusterFlags, operation string, args ctl.Args, headline string) error {
	s, err := askSilences[editapi.Silence](e, f, operation, args)
	if err != nil {
		return err
	}
	return reportChange(e, f, s, headline)
}

// reportChange adds a changed silence to the command's record, and prints it below a headline.
func reportChange(e *command.Env, f *command.ClusterFlags, s *editapi.Silence, headline string) error {
	e.Record.Details.Add("rule", strconv.Itoa(s.Rule))
	e.Record.Details.Add("file", s.Path)
	if f.JSON {
		return command.WriteJSON(e.Verbatim(), s)
	}
	_, err := fmt.Fprint(e.Verbatim(), headline+"\n"+describeSilence(s))
	return err
}

// silencesAddCmd implements "testudo silences add".
type silencesAddCmd struct {
	command.ClusterFlags
	Alert  string   `arg:"" help:"The reference that 'testudo alerts list' has printed, or the alert's own id. An ID from the inbox stands for its latest alert."`
	Field  []string `placeholder:"NAME" help:"The fields that must be the same, such as agent and data.srcip. Default: the alert's origin, and its users or files."`
	Reason string   `required:"" placeholder:"TEXT" help:"Why these alerts aren't needed."`
	Until  string   `default:"never" placeholder:"TIME" help:"A duration such as 7d or 12h; the last day, as YYYY-MM-DD in UTC; or a time in RFC 3339. Default: no expiry."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*silencesAddCmd) Help() string {
	return "Use it to stop a false positive. The rule goes on alerting about other events."
}

// Run adds the silence.
func (c *silencesAddCmd) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	reference := c.Alert
	if alertclient.IsGroupID(c.Alert) {
		source := alertclient.Open(node)
		defer source.Close()
		if reference, err = source.LatestOf(e.Ctx, c.Alert); err != nil {
			return err
		}
	}
	args := ctl.Args{"alert": reference, "reason": c.Reason, "expires": c.Until, "author": ctl.Implied{Value: ctl.Account()}}
	if c.Field != nil {
		args["fields"] = c.Field
	}
	s, err := ctl.Data[editapi.Silence](node.Call(e.Ctx, "addSilence", args))
	if err != nil {
		return node.Advise(err)
	}
	return reportChange(e, &c.ClusterFlags, s, "Added:")
}

// silencesRemoveCmd implements "testudo silences remove".
type silencesRemoveCmd struct {
	command.ClusterFlags
	ID string `arg:"" name:"id" help:"The ID of the silence, as the list has it."`
}

// Run undoes the silence.
func (c *silencesRemoveCmd) Run(e *command.Env) error {
	return changeSilence(e, &c.ClusterFlags, "removeSilence", ctl.Args{"silence_id": c.ID}, "Removed:")
}

// silencesExpireCmd implements "testudo silences expire".
type silencesExpireCmd struct {
	command.ClusterFlags
	ID   string `arg:"" name:"id" help:"The ID of the silence, as the list has it."`
	Time string `arg:"" help:"A duration such as 7d or 12h; the last day, as YYYY-MM-DD in UTC; a time in RFC 3339; or never."`
}

// Run changes the expiry.
func (c *silencesExpireCmd) Run(e *command.Env) error {
	return changeSilence(e, &c.ClusterFlags, "setSilenceExpiry", ctl.Args{"silence_id": c.ID, "expires": c.Time}, "Changed:")
}
