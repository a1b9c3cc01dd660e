package agentcmd

import (
	"fmt"

	"testudo/internal/cli/command"
	"testudo/internal/ops/apiclient"
)

// maxCountedGroups is the maximum number of remote groups for which files are counted. Each
// group takes a request, and the API allows 300 a minute by default.
const maxCountedGroups = 100

// listRemote lists the groups that the API's user may read.
func (c *groupsListCmd) listRemote(e *command.Env, cluster apiclient.Cluster) error {
	groups, err := cluster.Groups(e.Ctx, nil)
	if err != nil {
		return err
	}
	list := make([]groupReport, len(groups))
	for i, g := range groups {
		list[i] = groupReport{Name: g.Name, Agents: &g.Count}
		if len(groups) > maxCountedGroups {
			continue
		}
		files, err := cluster.CountFiles(e.Ctx, g.Name)
		if err != nil {
			return fmt.Errorf("count the files of group %s: %w", g.Name, err)
		}
		list[i].Files = &files
	}
	return c.print(e, list, "No groups.\n")
}

// createRemote creates the group through the API.
func (c *groupsCreateCmd) createRemote(e *command.Env, cluster apiclient.Cluster) error {
	if err := cluster.CreateGroup(e.Ctx, c.Name); err != nil {
		return err
	}
	return c.printOnMaster(e)
}

// removeRemote removes the group through the API.
func (c *groupsRemoveCmd) removeRemote(e *command.Env, cluster apiclient.Cluster) error {
	// Count the group's agents for the output, but ignore a failure: the user may lack that
	// permission.
	var agents *int
	if was, err := cluster.Groups(e.Ctx, []string{c.Name}); err == nil && len(was) == 1 {
		agents = &was[0].Count
	}
	if err := cluster.RemoveGroup(e.Ctx, c.Name); err != nil {
		return err
	}
	return c.print(e, agents)
}
