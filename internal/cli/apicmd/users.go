package apicmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/access/directory"
	"testudo/internal/api/access/userdb"
	"testudo/internal/cli/command"
	"testudo/internal/ops/useradmin"
	"testudo/internal/platform/terminal"
)

// Users holds the subcommands of "testudo users", which manage the API's users (docs/users.md).
type Users struct {
	List     usersListCmd     `cmd:"" default:"withargs" help:"List the users with their roles."`
	Show     usersShowCmd     `cmd:"" help:"Show a user's roles and what they allow."`
	Add      usersAddCmd      `cmd:"" help:"Add a user."`
	Remove   usersRemoveCmd   `cmd:"" help:"Remove a user, and end the user's tokens."`
	Password usersPasswordCmd `cmd:"" help:"Set a user's password, and end the user's logins."`
	Roles    usersRolesCmd    `cmd:"" help:"List the roles, or show and change those of a user."`
	Claims   usersClaimsCmd   `cmd:"" help:"Give roles to the claims of single sign-on."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Users) Help() string {
	return "Without --url, run it on the master, which may be stopped, or on any running master-eligible node. That needs no login."
}

// usersFlags are the flags of all subcommands of "testudo users".
type usersFlags struct {
	command.ClusterFlags
	wazuhHash bool // store passwords as Wazuh does
}

// with calls work with the users and roles of the node that the flags select.
func (f *usersFlags) with(e *command.Env, work func(*directory.Directory) error) error {
	if f.PasswordFile != "" && f.URL == "" {
		return command.UsageError{Text: "--password-file is for logging in with --url; give a new password on standard input"}
	}
	if err := f.RefuseIf(f.wazuhHash, "--wazuh-hash and --url can't be used together"); err != nil {
		return err
	}
	node, err := f.Target(e, f.HomeFlag)
	if err != nil {
		return err
	}
	return useradmin.With(e.Ctx, node, f.wazuhHash, work)
}

// noteGrant tells the command's audit record whether the roles make an administrator. With --url, the API
// makes the record.
func (f *usersFlags) noteGrant(e *command.Env, d *directory.Directory, roles []string) {
	if len(roles) > 0 && !f.IsRemote() {
		manages, err := d.ManagesUsers(e.Ctx, roles)
		e.Record.MakesAdministrator = manages || err != nil
	}
}

// userReport is a user in the JSON output of "testudo users".
type userReport struct {
	ID       int                `json:"id"`
	User     string             `json:"user"`
	Roles    []string           `json:"roles"`
	RunAs    bool               `json:"run_as"`
	IsLocked bool               `json:"locked,omitempty"`
	Password string             `json:"password,omitempty"` // only if "users add" has generated it
	Existed  bool               `json:"existed,omitempty"`  // "users add" has changed nothing, not even the password
	Policies []directory.Policy `json:"policies,omitempty"` // only from "users show"
}

func reportOf(d *directory.Directory, u directory.Item) userReport {
	return userReport{ID: u.ID, User: u.Username, Roles: directory.NamesOf(d.Roles, u.Roles), RunAs: u.RunAs, IsLocked: u.IsLocked}
}

func (r userReport) roles() string {
	if userdb.IsPerson(r.User) {
		return "(from claims)"
	}
	return terminal.Printable(cmp.Or(strings.Join(r.Roles, ", "), "(none)"))
}

type usersListCmd struct{ usersFlags }

// Run lists the users.
func (c *usersListCmd) Run(e *command.Env) error {
	return c.with(e, func(d *directory.Directory) error {
		users := make([]userReport, len(d.Users))
		rows := make([][]string, len(d.Users))
		for i, u := range d.Users {
			users[i] = reportOf(d, u)
			rows[i] = []string{strconv.Itoa(u.ID), terminal.Printable(u.Username), users[i].roles()}
			if u.IsLocked {
				rows[i][1] += " (locked)"
			}
		}
		if c.JSON {
			return command.WriteJSON(e.Out, map[string]any{"users": users})
		}
		return e.PrintTable([]terminal.Column{{Title: "id"}, {Title: "user"}, {Title: "roles"}}, rows)
	})
}

type usersShowCmd struct {
	usersFlags
	Name string `arg:"" name:"user" help:"Name of the user."`
}

// Run prints a user with the policies of the user's roles, in the order in which they apply.
func (c *usersShowCmd) Run(e *command.Env) error {
	return c.with(e, func(d *directory.Directory) error {
		u, err := d.User(c.Name)
		if err != nil {
			return err
		}
		r := reportOf(d, u)
		if r.Policies, err = d.Policies(e.Ctx, u); err != nil {
			return err
		}
		return e.Show(c.JSON, r, r.text(e.Width()))
	})
}

// text returns the output of "testudo users show".
func (r userReport) text(width int) string {
	text := fmt.Sprintf("User %s, id %d\nRoles: %s\n", terminal.Printable(r.User), r.ID, r.roles())
	if r.IsLocked {
		text += "Locked by a restore. To unlock the user, set a password with 'testudo users password USER'.\n"
	}
	if r.RunAs {
		text += "May log in on behalf of others (run_as).\n"
	}
	if len(r.Policies) == 0 {
		return text
	}
	rows := make([][]string, len(r.Policies))
	for i, p := range r.Policies {
		actions := terminal.Printable(strings.Join(p.Actions, " "))
		resources := terminal.Printable(strings.Join(p.Resources, " "))
		rows[i] = []string{cmp.Or(p.Effect, "(hidden)"), actions, resources}
	}
	columns := []terminal.Column{{Title: "effect"}, {Title: "actions"}, {Title: "resources"}}
	return text + "\n" + terminal.Table(columns, rows, width)
}

type usersAddCmd struct {
	usersFlags
	Name string   `arg:"" name:"user" help:"Name of the new user."`
	Role []string `required:"" placeholder:"ROLE" help:"The user's role, such as readonly or administrator. Repeatable."`
	randomFlag
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*usersAddCmd) Help() string {
	return "If the user exists with these roles, it succeeds and changes nothing, not even the password."
}

// Validate checks the name as the API does.
func (c *usersAddCmd) Validate() error { return directory.CheckUserName(c.Name) }

// Run adds the user. It checks the name and the roles before it asks for a password.
func (c *usersAddCmd) Run(e *command.Env) error {
	return c.with(e, func(d *directory.Directory) error {
		roles, err := d.RolesAfter(directory.Item{}, c.Role, nil, nil)
		if err != nil {
			return err
		}
		if existing, err := d.User(c.Name); err == nil {
			return c.keep(e, reportOf(d, existing), slices.Equal(existing.Roles, roles))
		}
		text, err := c.newPassword(e, c.StdinFlag())
		if err != nil {
			return err
		}
		c.noteGrant(e, d, c.Role)
		added, err := d.Add(e.Ctx, c.Name, text, roles)
		if err != nil {
			return err
		}
		r := reportOf(d, added)
		r.Password = c.shown(text)
		if c.JSON {
			return command.WriteJSON(e.Out, r)
		}
		if c.Random {
			return e.Print(fmt.Sprintf("Added %s as %s. The password, shown only once:\n\n  %s\n", r.User, r.roles(), text))
		}
		return e.Print(fmt.Sprintf("Added %s as %s.\n", r.User, r.roles()))
	})
}

// keep reports a user who exists already. The password stays, because the user may have changed it.
func (c *usersAddCmd) keep(e *command.Env, r userReport, hasRoles bool) error {
	if !hasRoles {
		return fmt.Errorf("the user %s exists already, as %s; 'testudo users roles %[1]s --set ROLE' changes that", r.User, r.roles())
	}
	e.Record.IsUnchanged = true
	r.Existed = true
	return e.Show(c.JSON, r, fmt.Sprintf("%s exists already as %s. Nothing was changed: the earlier password stays in force.\n"+
		"'testudo users password %[1]s' sets another.\n", r.User, r.roles()))
}

type usersRemoveCmd struct {
	usersFlags
	Name string `arg:"" name:"user" help:"Name of the user."`
}

// Run removes the user.
func (c *usersRemoveCmd) Run(e *command.Env) error {
	return c.with(e, func(d *directory.Directory) error {
		u, err := d.User(c.Name)
		if err != nil {
			return err
		}
		if err := d.Remove(e.Ctx, u); err != nil {
			return fmt.Errorf("remove %s: %w", c.Name, err)
		}
		if c.JSON {
			return command.WriteJSON(e.Out, reportOf(d, u))
		}
		return e.Print(fmt.Sprintf("Removed %s; the user's tokens have ended.\n", terminal.Printable(c.Name)))
	})
}

type usersRolesCmd struct {
	usersFlags
	Name   string   `arg:"" optional:"" name:"user" help:"Name of the user. Default: list all roles."`
	Set    []string `placeholder:"ROLE" xor:"add,remove" help:"Give the user exactly these roles, in this order."`
	Add    []string `placeholder:"ROLE" xor:"add" help:"Append these roles to the user's roles."`
	Remove []string `placeholder:"ROLE" xor:"remove" help:"Take these roles from the user."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*usersRolesCmd) Help() string {
	return "Where roles contradict each other, the later one wins. A change ends the user's logins."
}

// Validate rejects a change without a user.
func (c *usersRolesCmd) Validate() error {
	if c.Name == "" && len(c.Set)+len(c.Add)+len(c.Remove) > 0 {
		return errors.New("--set, --add and --remove need the name of a user")
	}
	return nil
}

// Run lists the roles, or applies the flags to a user and prints the user's roles.
func (c *usersRolesCmd) Run(e *command.Env) error {
	return c.with(e, func(d *directory.Directory) error {
		if c.Name == "" {
			return c.list(e, d)
		}
		c.noteGrant(e, d, slices.Concat(c.Set, c.Add))
		u, err := d.ChangeRoles(e.Ctx, c.Name, c.Set, c.Add, c.Remove)
		if err != nil {
			return err
		}
		if c.JSON {
			return command.WriteJSON(e.Out, reportOf(d, u))
		}
		return e.Print(fmt.Sprintf("Roles of %s: %s\n", terminal.Printable(c.Name), reportOf(d, u).roles()))
	})
}

func (c *usersRolesCmd) list(e *command.Env, d *directory.Directory) error {
	roles := make([]map[string]any, len(d.Roles))
	rows := make([][]string, len(d.Roles))
	for i, role := range d.Roles {
		users := directory.NamesOf(d.Users, role.Users)
		roles[i] = map[string]any{"id": role.ID, "role": role.Name, "users": users}
		rows[i] = []string{strconv.Itoa(role.ID), terminal.Printable(role.Name), terminal.Printable(strings.Join(users, ", "))}
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"roles": roles})
	}
	return e.PrintTable([]terminal.Column{{Title: "id"}, {Title: "role"}, {Title: "users"}}, rows)
}
