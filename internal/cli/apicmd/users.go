package apicmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/api/contract"
	"testudo/internal/cli/command"
	"testudo/internal/platform/screen"
)

// Users holds the subcommands of "testudo users", which manage the API's users (docs/users.md).
type Users struct {
	List     usersListCmd     `cmd:"" default:"withargs" help:"List the users with their roles."`
	Show     usersShowCmd     `cmd:"" help:"Show a user's roles and what they allow."`
	Add      usersAddCmd      `cmd:"" help:"Add a user."`
	Remove   usersRemoveCmd   `cmd:"" help:"Remove a user, and end the user's tokens."`
	Password usersPasswordCmd `cmd:"" help:"Set a user's password, and end the user's tokens."`
	Roles    usersRolesCmd    `cmd:"" help:"List the roles, or show and change those of a user."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Users) Help() string {
	return "Without --url, run it on the master, which may be stopped, or on any running master-eligible node. That needs no login."
}

// userReport is a user in the JSON output of "testudo users".
type userReport struct {
	ID       int      `json:"id"`
	User     string   `json:"user"`
	Roles    []string `json:"roles"`
	RunAs    bool     `json:"run_as"`
	Password string   `json:"password,omitempty"` // only if "users add" has generated it
	Policies []policy `json:"policies,omitempty"` // only from "users show"
}

// policy is one of the policies of a user's roles.
type policy struct {
	Effect    string   `json:"effect"`
	Actions   []string `json:"actions"`
	Resources []string `json:"resources"`
}

func (r userReport) roles() string {
	return screen.Printable(cmp.Or(strings.Join(r.Roles, ", "), "(none)"))
}

func printUserTable(e *command.Env, titles [3]string, rows [][]string) error {
	columns := []screen.Column{{Title: titles[0]}, {Title: titles[1]}, {Title: titles[2]}}
	return e.Print(screen.Table(columns, rows, screen.New(e.Out).Width()))
}

type usersListCmd struct{ usersFlags }

// Run lists the users.
func (c *usersListCmd) Run(e *command.Env) error {
	return c.with(e, func(d *userDirectory) error {
		users, rows := make([]userReport, len(d.users)), make([][]string, len(d.users))
		for i, u := range d.users {
			users[i] = d.report(u)
			rows[i] = []string{strconv.Itoa(u.ID), screen.Printable(u.Username), users[i].roles()}
		}
		if c.JSON {
			return command.WriteJSON(e.Out, map[string]any{"users": users})
		}
		return printUserTable(e, [3]string{"id", "user", "roles"}, rows)
	})
}

type usersShowCmd struct {
	usersFlags
	Name string `arg:"" name:"user" help:"Name of the user."`
}

// Run prints a user with the policies of the user's roles, in the order in which they apply.
func (c *usersShowCmd) Run(e *command.Env) error {
	return c.with(e, func(d *userDirectory) error {
		u, err := d.user(c.Name)
		if err != nil {
			return err
		}
		policies, err := d.list("get_policies")
		if err != nil {
			return err
		}
		r, rows := d.report(u), [][]string{}
		for _, role := range u.Roles {
			for _, id := range withID(d.roles, role).Policies {
				p := withID(policies, id).Policy
				r.Policies = append(r.Policies, p)
				rows = append(rows, []string{cmp.Or(p.Effect, "(hidden)"), screen.Printable(strings.Join(p.Actions, " ")), screen.Printable(strings.Join(p.Resources, " "))})
			}
		}
		if c.JSON {
			return command.WriteJSON(e.Out, r)
		}
		text := fmt.Sprintf("User %s, id %d\nRoles: %s\n", screen.Printable(r.User), r.ID, r.roles())
		if r.RunAs {
			text += "May log in on behalf of others (run_as).\n"
		}
		if err := e.Print(text); err != nil || len(rows) == 0 {
			return err
		}
		return errors.Join(e.Print("\n"), printUserTable(e, [3]string{"effect", "actions", "resources"}, rows))
	})
}

type usersAddCmd struct {
	usersFlags
	Name string   `arg:"" name:"user" help:"Name of the new user."`
	Role []string `required:"" placeholder:"ROLE" help:"The user's role, such as readonly or administrator. Repeatable."`
	randomFlag
}

// Validate checks the name as the API does.
func (c *usersAddCmd) Validate() error {
	if n := utf8.RuneCountInString(c.Name); n < 4 || n > 64 || !contract.Format("names").Check(c.Name, "") {
		return errors.New("a user's name has 4 to 64 letters, digits or characters of _-.%")
	}
	return nil
}

// Run adds the user. It checks the name and the roles before it asks for a password.
func (c *usersAddCmd) Run(e *command.Env) error {
	return c.with(e, func(d *userDirectory) error {
		if _, err := d.user(c.Name); err == nil {
			return fmt.Errorf("the user %s exists already; see 'testudo users show %[1]s'", c.Name)
		}
		roles, err := d.roleIDs(c.Role)
		if err != nil {
			return err
		}
		text, err := c.newPassword(e, c.PasswordFile)
		if err != nil {
			return err
		}
		added, err := d.call("create_user", map[string]any{"username": c.Name, "password": text})
		if err != nil || len(added) == 0 {
			return cmp.Or(err, errors.New("the master's answer names no user"))
		}
		if err := d.setRoles(&added[0], roles); err != nil {
			return fmt.Errorf("%s was added, but lacks roles; see 'testudo users roles %[1]s': %w", c.Name, err)
		}
		r := d.report(added[0])
		r.Password = c.shown(text)
		if c.JSON {
			return command.WriteJSON(e.Out, r)
		} else if c.Random {
			return e.Print(fmt.Sprintf("Added %s as %s. The password, shown only once:\n\n  %s\n", r.User, r.roles(), text))
		}
		return e.Print(fmt.Sprintf("Added %s as %s.\n", r.User, r.roles()))
	})
}

type usersRemoveCmd struct {
	usersFlags
	Name string `arg:"" name:"user" help:"Name of the user."`
}

// Run removes the user.
func (c *usersRemoveCmd) Run(e *command.Env) error {
	return c.with(e, func(d *userDirectory) error {
		u, err := d.user(c.Name)
		if err != nil {
			return err
		}
		if _, err := d.call("remove_users", map[string]any{"user_ids": ids(u.ID)}); err != nil {
			return fmt.Errorf("remove %s: %w", c.Name, err)
		} else if c.JSON {
			return command.WriteJSON(e.Out, d.report(u))
		}
		return e.Print(fmt.Sprintf("Removed %s; the user's tokens have ended.\n", screen.Printable(c.Name)))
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
	return "Where roles contradict each other, the later one wins. A change ends the user's tokens."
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
	return c.with(e, func(d *userDirectory) error {
		if c.Name == "" {
			return c.list(e, d)
		}
		u, err := d.user(c.Name)
		added, addErr := d.roleIDs(slices.Concat(c.Set, c.Add))
		removed, removeErr := d.roleIDs(c.Remove)
		if err := cmp.Or(err, addErr, removeErr); err != nil {
			return err
		}
		if len(c.Set) == 0 {
			added = slices.Concat(u.Roles, added)
		}
		if err := d.setRoles(&u, slices.DeleteFunc(added, func(id int) bool { return slices.Contains(removed, id) })); err != nil {
			return fmt.Errorf("the change may be incomplete, see 'testudo users roles %s': %w", c.Name, err)
		} else if c.JSON {
			return command.WriteJSON(e.Out, d.report(u))
		}
		return e.Print(fmt.Sprintf("Roles of %s: %s\n", screen.Printable(c.Name), d.report(u).roles()))
	})
}

func (c *usersRolesCmd) list(e *command.Env, d *userDirectory) error {
	roles, rows := make([]map[string]any, len(d.roles)), make([][]string, len(d.roles))
	for i, role := range d.roles {
		users := namesOf(d.users, role.Users)
		roles[i] = map[string]any{"id": role.ID, "role": role.Name, "users": users}
		rows[i] = []string{strconv.Itoa(role.ID), screen.Printable(role.Name), screen.Printable(strings.Join(users, ", "))}
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"roles": roles})
	}
	return printUserTable(e, [3]string{"id", "role", "users"}, rows)
}
