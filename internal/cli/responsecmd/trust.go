package responsecmd

import (
	"fmt"
	"time"

	"testudo/internal/analysis/rules/trust"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/cli/command"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Trust groups the subcommands of "testudo trust".
type Trust struct {
	Add    trustAddCmd    `cmd:"" default:"withargs" help:"Trust an address or a network. The word 'add' is optional."`
	List   trustListCmd   `cmd:"" help:"List the trusted addresses: why, by whom and since when."`
	Remove trustRemoveCmd `cmd:"" help:"Stop trusting an address or a network."`
}

// listTrusted returns the list. Unless isQuiet, it prints the list's problems.
func listTrusted(e *command.Env, node ctl.Target, isQuiet bool) (*editapi.TrustedAddresses, error) {
	all, err := ctl.Data[editapi.TrustedAddresses](node.Call(e.Ctx, "listTrustedAddresses", nil))
	if err != nil {
		return nil, node.Advise(err)
	}
	for _, note := range append(all.Problems, all.Note) {
		if note != "" && !isQuiet {
			e.Note("testudo: %s", terminal.OneLine(note))
		}
	}
	return all, nil
}

// changeTrust runs an operation on one entry, and prints the entry's address with a text.
func changeTrust(e *command.Env, f *command.ClusterFlags, operation string, args ctl.Args, text string) error {
	node, err := f.Target(e, f.HomeFlag)
	if err != nil {
		return err
	}
	entry, err := ctl.Data[editapi.TrustedAddress](node.Call(e.Ctx, operation, args))
	if err != nil {
		return node.Advise(err)
	}
	e.Record.Details.Add("ip", entry.IP)
	e.Record.Details.Add("reason", entry.Reason)
	_, _ = listTrusted(e, node, false) // only for its problems; the change stands without them
	return e.Show(f.JSON, entry, entry.IP+" "+text+"\n")
}

// trustAddCmd implements "testudo trust add".
type trustAddCmd struct {
	command.ClusterFlags
	Address string `arg:"" help:"An IPv4 or IPv6 address, or a network such as 192.0.2.0/24."`
	Reason  string `required:"" placeholder:"TEXT" help:"Whose address it is."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*trustAddCmd) Help() string {
	return "No response blocks a trusted address, and its scans and failed logins raise no alerts. " +
		"A login after guessing and an intruder's steps still do."
}

// Validate checks the arguments before a login asks for a password.
func (c *trustAddCmd) Validate() error {
	if _, err := trust.ParseNetwork(c.Address); err != nil {
		return err
	}
	if err := editapi.CheckTrustReason(c.Reason); err != nil {
		return fmt.Errorf("--reason: %w", err)
	}
	return nil
}

// Run adds the entry.
func (c *trustAddCmd) Run(e *command.Env) error {
	args := ctl.Args{"ip": c.Address, "reason": c.Reason, "author": ctl.Implied{Value: ctl.Account()}}
	return changeTrust(e, &c.ClusterFlags, "addTrustedAddress", args, "is trusted: nothing blocks it, and its scans raise no alerts.")
}

// trustRemoveCmd implements "testudo trust remove".
type trustRemoveCmd struct {
	command.ClusterFlags
	Address string `arg:"" help:"The address or network, as the list has it."`
}

// Run removes the entry.
func (c *trustRemoveCmd) Run(e *command.Env) error {
	return changeTrust(e, &c.ClusterFlags, "removeTrustedAddress", ctl.Args{"ip": c.Address}, "is off the list of trusted addresses.")
}

// trustListCmd implements "testudo trust list".
type trustListCmd struct{ command.ClusterFlags }

// Run prints the list.
func (c *trustListCmd) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	all, err := listTrusted(e, node, c.JSON)
	if err != nil {
		return err
	}
	if len(all.Items) == 0 {
		return e.Show(c.JSON, all, "No trusted addresses.\n")
	}
	rows := make([][]string, len(all.Items))
	for i, entry := range all.Items {
		since := ""
		if !entry.Created.IsZero() {
			since = entry.Created.Local().Format(time.DateOnly)
		}
		rows[i] = []string{entry.IP, terminal.OneLine(entry.Reason), terminal.OneLine(entry.Author), since}
	}
	columns := []terminal.Column{{Title: "address"}, {Title: "reason"}, {Title: "by", Optional: true}, {Title: "since", Optional: true}}
	return e.Show(c.JSON, all, command.SparseTable(columns, rows, e.Width()))
}
