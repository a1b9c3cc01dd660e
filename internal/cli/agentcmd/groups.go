package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/groups"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/screen"
)

// Groups holds the subcommands of "testudo groups", which manage agent groups.
type Groups struct {
	List   groupsListCmd   `cmd:"" default:"withargs" help:"List the groups with their agent and file counts."`
	Add    groupsCreateCmd `cmd:"" help:"Add a group on the master."`
	Remove groupsRemoveCmd `cmd:"" help:"Remove a group and its files on the master. Its agents leave it."`
}

// mergedFile is the file that the node generates from a group's other files.
const mergedFile = "merged.mg"

// errNotMaster is returned for an attempt to change groups on a worker.
var errNotMaster = errors.New("groups belong to the master")

// groupsListCmd implements "testudo groups list".
type groupsListCmd struct {
	command.HomeFlag
	command.RemoteFlags
	JSON bool `name:"json" help:"Write JSON."`
}

// groupReport is one row of "testudo groups list".
type groupReport struct {
	Name   string `json:"name"`
	Agents *int   `json:"agents"` // nil if the agent database is unavailable
	Files  *int   `json:"files"`  // excluding merged.mg; nil if they weren't counted
}

// Run lists the groups with their agent and file counts.
func (c *groupsListCmd) Run(e *command.Env) error {
	if c.IsRemote() {
		return c.WithCluster(e, c.HomeFlag, func(cluster apiclient.Cluster) error { return c.listRemote(e, cluster) })
	}
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	list, err := listGroups(dir)
	if err != nil {
		return err
	}
	if err := countMembers(e.Ctx, dir, list); err != nil {
		if e.Ctx.Err() != nil {
			return err
		}
		fmt.Fprintf(e.Err, "testudo: can't count the agents in each group: %s\n", screen.OneLine(err.Error()))
	}
	return c.print(e, list, fmt.Sprintf("No groups in %s.\n", filepath.Join(dir, layout.SharedDir)))
}

// print prints the groups as JSON or as a table. If there are none, it prints ifEmpty
// instead of the table.
func (c *groupsListCmd) print(e *command.Env, list []groupReport, ifEmpty string) error {
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"groups": command.OrEmpty(list)})
	}
	number := func(n *int) string {
		if n == nil {
			return "?"
		}
		return strconv.Itoa(*n)
	}
	rows := make([][]string, 0, len(list))
	for _, g := range list {
		rows = append(rows, []string{g.Name, number(g.Agents), number(g.Files)})
	}
	columns := []screen.Column{{Title: "group"}, {Title: "agents", Right: true}, {Title: "files", Right: true}}
	text := screen.Table(columns, rows, screen.New(e.Out).Width())
	if len(list) == 0 {
		text = ifEmpty
	}
	return e.Print(text)
}

// listGroups lists the agent groups of the node in dir and counts their files.
func listGroups(dir string) ([]groupReport, error) {
	root, err := confine.Open(dir)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	defer root.Close()
	names, err := groups.List(root)
	if err != nil {
		return nil, err
	}
	list := make([]groupReport, 0, len(names))
	for _, name := range names {
		files, err := countFiles(root, name)
		if err != nil {
			return nil, fmt.Errorf("count the files of group %s: %w", name, err)
		}
		list = append(list, groupReport{Name: name, Files: &files})
	}
	return list, nil
}

// countFiles counts the regular files in a group's directory, excluding merged.mg. It
// ignores files that are deleted during the walk.
func countFiles(root confine.Dir, group string) (count int, err error) {
	err = fs.WalkDir(root.FS(), path.Join(layout.SharedDir, group), func(_ string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case d.Type().IsRegular() && d.Name() != mergedFile:
			count++
		}
		return nil
	})
	return count, err
}

// countMembers asks the node's database how many agents each group has.
func countMembers(ctx context.Context, dir string, list []groupReport) error {
	reader, err := agentreader.Open(ctx, dir)
	if err != nil {
		return err
	}
	defer reader.Close()
	for i := range list {
		total, err := members(ctx, reader, list[i].Name)
		if err != nil {
			return err
		}
		list[i].Agents = &total
	}
	return nil
}

func members(ctx context.Context, reader *agentreader.Reader, group string) (int, error) {
	return reader.List(ctx, agentreader.Filter{Group: group, Limit: 1}, func(agentreader.Agent) error { return nil })
}

// changeFlags are the arguments shared by "groups add" and "groups remove".
type changeFlags struct {
	command.HomeFlag
	command.RemoteFlags
	Name string `arg:"" placeholder:"GROUP" help:"Name of the group: letters, digits, '.', '_' and '-'."`
	JSON bool   `name:"json" help:"Write JSON."`
}

// locateForChange returns the home directory, and whether the change must go through the
// running node to an elected master. It fails on a plain worker.
func (c *changeFlags) locateForChange(ctx context.Context) (dir string, elected bool, err error) {
	if dir, err = c.Locate(""); err != nil {
		return "", false, err
	}
	role, elected, err := command.RoleForChange(ctx, dir)
	if err == nil && !elected && role != config.Master {
		err = fmt.Errorf("%w, and %s is the home of a worker; %s", errNotMaster, dir, command.RunOnMaster(ctx, dir))
	}
	return dir, elected, err
}

// groupsCreateCmd implements "testudo groups add".
type groupsCreateCmd struct{ changeFlags }

// Validate checks that the name is allowed for a new group.
func (c *groupsCreateCmd) Validate() error {
	if err := groups.CheckName(c.Name); err != nil && c.Name != "" { // the parser reports a missing name
		return fmt.Errorf("%.64q: %w", c.Name, err)
	}
	return nil
}

// Run creates the group's directory.
func (c *groupsCreateCmd) Run(e *command.Env) error {
	if c.IsRemote() {
		return c.WithCluster(e, c.HomeFlag, func(cluster apiclient.Cluster) error { return c.createRemote(e, cluster) })
	}
	dir, elected, err := c.locateForChange(e.Ctx)
	if err != nil {
		return err
	}
	if elected {
		return c.createElected(e, dir)
	}
	root, err := confine.Open(dir)
	if err != nil {
		return fmt.Errorf("open the home: %w", err)
	}
	defer root.Close()
	owner := groups.Owner{UID: -1, GID: -1}
	if uid, gid, ok := home.Identity(); ok && os.Geteuid() == 0 {
		owner = groups.Owner{UID: uid, GID: gid}
	}
	done := ctl.New(dir).Writing(e.Ctx)
	err = groups.Create(root, c.Name, owner)
	done(layout.SharedDir + "/" + c.Name)
	if err != nil {
		return err
	}
	at := filepath.Join(dir, layout.SharedDir, c.Name)
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"created": c.Name, "directory": at})
	}
	_, err = fmt.Fprintf(e.Out, "Added group %s; its files are in %s.\n", c.Name, at)
	return err
}

// groupsRemoveCmd implements "testudo groups remove".
type groupsRemoveCmd struct{ changeFlags }

// Validate checks the syntax of the group name.
func (c *groupsRemoveCmd) Validate() error {
	if err := agent.CheckGroupName(c.Name); err != nil && c.Name != "" {
		return fmt.Errorf("%.64q: %w", c.Name, err)
	}
	return nil
}

// Run removes the group and prints how many agents were in it.
func (c *groupsRemoveCmd) Run(e *command.Env) error {
	if c.IsRemote() {
		return c.WithCluster(e, c.HomeFlag, func(cluster apiclient.Cluster) error { return c.removeRemote(e, cluster) })
	}
	dir, elected, err := c.locateForChange(e.Ctx)
	if err != nil {
		return err
	}
	// Count the members while the group still exists. The count is only informational,
	// so a failure doesn't prevent the removal.
	was := []groupReport{{Name: c.Name}}
	if err := countMembers(e.Ctx, dir, was); err != nil {
		was[0].Agents = nil
	}
	if elected {
		return c.removeElected(e, dir, was[0].Agents)
	}
	root, err := confine.Open(dir)
	if err != nil {
		return fmt.Errorf("open the home: %w", err)
	}
	defer root.Close()
	done := ctl.New(dir).Writing(e.Ctx)
	err = groups.Remove(root, c.Name)
	done(layout.SharedDir + "/" + c.Name)
	if errors.Is(err, groups.ErrNotFound) {
		return fmt.Errorf("%w%s", err, command.SuggestAmong(command.GroupNames(dir), c.Name))
	}
	if errors.Is(err, groups.ErrFilesLeft) { // the group is removed; only some of its files remain
		fmt.Fprintln(e.Err, err)
		err = nil
	}
	if err != nil {
		return err
	}
	return c.print(e, was[0].Agents)
}

// print reports the removal. agents is the number of the group's members, or nil.
func (c *groupsRemoveCmd) print(e *command.Env, agents *int) error {
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"removed": c.Name, "agents": agents})
	}
	text := fmt.Sprintf("Removed group %s.", c.Name)
	if agents != nil {
		text += fmt.Sprintf(" Agents removed from it: %d.", *agents)
	}
	return e.Print(text + "\n")
}

func unknownGroup(dir, name string) error { return unknownGroupAmong(command.GroupNames(dir), name) }

func unknownGroupAmong(known []string, name string) error {
	return fmt.Errorf("there is no group %s%s", name, cmp.Or(command.SuggestAmong(known, name), "; 'testudo groups list' shows the groups"))
}
