package clustercmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// identityFlags are the flags of the commands that ask the master's certificate authority
// (docs/cluster.md).
type identityFlags struct{ command.ClusterFlags }

// run sends a request, and prints the report as JSON or as the result of text.
func (f *identityFlags) run(e *command.Env, request authority.Request, text func(authority.Report) string) (authority.Report, error) {
	client, dir, err := f.Connect(e)
	if err != nil {
		return authority.Report{}, err
	}
	report, err := client.Identities(e.Ctx, request)
	switch {
	case err != nil:
		return report, command.WithRemedy(err, dir)
	case f.JSON:
		report.Invitations = command.OrEmpty(report.Invitations)
		report.Nodes = command.OrEmpty(report.Nodes)
		return report, command.WriteJSON(e.Out, report)
	}
	return report, e.Print(text(report))
}

type ctlInviteCmd struct {
	identityFlags
	Valid     *time.Duration `placeholder:"TIME" help:"How long the token is valid, such as 10m or 48h. Default: 1h, or a year with --ephemeral."`
	Uses      *int           `placeholder:"N" help:"Number of nodes that can join with the token. Default: 1, or any number with --ephemeral."`
	Ephemeral bool           `xor:"role" help:"For autoscalers: a worker that stops leaves the cluster by itself, once the bucket has all its alerts."`
	Eligible  bool           `name:"master-eligible" xor:"role" help:"The nodes can take over from the master. They hold all its secrets."`
	Witness   bool           `xor:"role" help:"The node only votes in the election of the master. It holds all its secrets."`
	Address   []string       `placeholder:"HOST[:PORT]" help:"Where the new nodes reach the master. Repeatable. Default: the addresses of the master and the standbys."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*ctlInviteCmd) Help() string {
	return "Standard output gets only the token; give it to the command join on the new machine. Keep it secret until it is used up."
}

// Validate checks the ranges of the flags.
func (c *ctlInviteCmd) Validate() error {
	if q := c.request(); q.Valid <= 0 || q.Uses < 1 {
		return errors.New("--valid and --uses must be positive")
	}
	for _, address := range c.Address {
		if _, err := config.MasterAddress(address, localnode.DefaultClusterPort); err != nil {
			return fmt.Errorf("--address: %w", err)
		}
	}
	return nil
}

// request returns the request for the flags.
func (c *ctlInviteCmd) request() authority.Request {
	q := authority.Request{Op: authority.OpInvite, Role: identity.Worker, Valid: time.Hour, Uses: 1, Addresses: c.Address}
	switch {
	case c.Eligible:
		q.Role = identity.Eligible
	case c.Witness:
		q.Role = identity.Witness
	case c.Ephemeral:
		q.Op = authority.OpInviteEphemeral
		q.Valid = 366 * 24 * time.Hour
		q.Uses = authority.Unlimited
	}
	if c.Valid != nil {
		q.Valid = *c.Valid
	}
	if c.Uses != nil {
		q.Uses = *c.Uses
	}
	return q
}

// Run prints a new token.
func (c *ctlInviteCmd) Run(e *command.Env) error {
	request := c.request()
	r, err := c.run(e, request, func(r authority.Report) string { return r.Token + "\n" })
	if r.Warning != "" && !c.JSON {
		fmt.Fprintln(e.Err, "Warning: "+terminal.Printable(r.Warning))
	}
	if err == nil && !c.JSON && terminal.New(e.Err).Terminal() {
		fmt.Fprintf(e.Err, "Invitation %s leads to %s, and is valid until %s.\n"+
			"Run 'testudo join --token-file -' on the new machine, and paste the token.\n",
			terminal.Printable(r.ID), terminal.Printable(strings.Join(r.Addresses, ", ")),
			time.Now().Add(request.Valid).Format(time.DateTime))
	}
	return err
}

type ctlInvitationsCmd struct {
	List   invitationsListCmd   `cmd:"" default:"withargs" help:"List the invitations that can still be used."`
	Revoke invitationsRevokeCmd `cmd:"" help:"Make a token invalid. Nodes that have joined with it stay."`
}

type invitationsListCmd struct{ identityFlags }

// Run lists the open invitations.
func (c *invitationsListCmd) Run(e *command.Env) error {
	_, err := c.run(e, authority.Request{Op: authority.OpList}, func(r authority.Report) string {
		if len(r.Invitations) == 0 {
			return "No invitation is open; 'testudo ctl invite' makes one.\n"
		}
		return ctl.InvitationsTable(r.Invitations, time.Now(), e.Width())
	})
	return err
}

type invitationsRevokeCmd struct {
	identityFlags
	ID string `arg:"" name:"id" help:"Id of the invitation, as the list shows it."`
}

// Run revokes an invitation.
func (c *invitationsRevokeCmd) Run(e *command.Env) error {
	_, err := c.run(e, authority.Request{Op: authority.OpRevoke, ID: c.ID}, func(authority.Report) string {
		return "Revoked invitation " + terminal.Printable(c.ID) + ".\n"
	})
	return err
}

type ctlIdentitiesCmd struct{ identityFlags }

// Run lists the nodes that have an identity.
func (c *ctlIdentitiesCmd) Run(e *command.Env) error {
	_, err := c.run(e, authority.Request{Op: authority.OpList}, func(r authority.Report) string {
		if len(r.Nodes) == 0 {
			return "No node has an identity; see 'testudo ctl invite --help' and 'testudo ctl migrate --help'.\n"
		}
		table := ctl.IdentitiesTable(r.Nodes, time.Now(), e.Width())
		return table + "Certificate authority: " + terminal.Printable(string(r.Authority)) + "\n"
	})
	return err
}

type ctlRotateCmd struct {
	Key       rotateKeyCmd       `cmd:"" help:"Replace the shared key, without cutting off a node."`
	Authority rotateAuthorityCmd `cmd:"" help:"Replace the certificate authority and all certificates."`
}

type rotateAuthorityCmd struct{ identityFlags }

// Run replaces the certificate authority.
func (c *rotateAuthorityCmd) Run(e *command.Env) error {
	_, err := c.run(e, authority.Request{Op: authority.OpRotate}, func(r authority.Report) string {
		text := "The new certificate authority is " + terminal.Printable(string(r.Authority)) + ".\n"
		for _, n := range r.Nodes {
			if !n.Current {
				text += terminal.Printable(n.Name) + " gets its new certificate when it next connects.\n"
			}
		}
		return text
	})
	return err
}

type ctlMigrateCmd struct {
	identityFlags
	ReplaceSettings bool `help:"Let the nodes that move now follow the master's settings, even if theirs differ."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*ctlMigrateCmd) Help() string {
	return "No node stops, and agents stay connected. You can repeat the command. " +
		"The exit code is 1 if a Testudo node still uses the shared key, for example because it is absent."
}

// Run gives each node that uses the shared key an identity.
func (c *ctlMigrateCmd) Run(e *command.Env) error {
	request := authority.Request{Op: authority.OpMigrate, ReplaceSettings: c.ReplaceSettings}
	r, err := c.run(e, request, func(r authority.Report) string { return ctl.MigrationText(r.Migrated, c.ReplaceSettings) })
	hasFailed := func(n authority.Migrated) bool { return n.Problem != "" && !n.Wazuh }
	if err == nil && slices.ContainsFunc(r.Migrated, hasFailed) {
		return errors.New("not all Testudo nodes have moved; remove the causes, and repeat the command")
	}
	return err
}
