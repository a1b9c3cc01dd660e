package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"

	"testudo/api/client"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/api/call/result"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/spelling"
)

// agentAccess reaches single agents, through a node's home and local socket or through the HTTP API.
type agentAccess struct {
	node  *ctl.Client
	where string // the home or the URL

	find    func(word string) (agent.Key, error) // the result may lack the secret
	key     func(agent.Key) (string, error)      // returns the key of a result of find, as an agent imports it
	facts   func(id string) ([]result.Object, int, error)
	data    func(id string, c *agentDataCmd) ([]result.Object, int, error)
	restart func(ctx context.Context, ids []string) (map[string]error, error)

	groupsOf     func(ctx context.Context, id string) ([]string, error)
	changeGroups func(ctx context.Context, id string, old, wanted []string) error
	groupNames   func() ([]string, error)
	openKeys     func() (agentKeys, error)
}

// agentKeys has the methods that keyadmin.Keys and apiclient.Keys have in common.
type agentKeys interface {
	Add(ctx context.Context, a keyadmin.Addition) (agent.Key, error)
	Remove(ctx context.Context, id string, purge bool) error
	Import(ctx context.Context, list []agent.Key, replace bool, report func(agent.Key, keyadmin.Outcome, error)) error
	Close() error
}

// advise adds a remedy to an error.
func (a agentAccess) advise(err error) error { return command.WithRemedy(err, a.where) }

// checkGroup returns an error unless the group exists.
func (a agentAccess) checkGroup(name string) error {
	known, err := a.groupNames()
	if err != nil || slices.Contains(known, name) {
		return err
	}
	return unknownGroupAmong(known, name)
}

// agentFlags are the flags of the commands that use an agentAccess.
type agentFlags struct {
	command.ClusterFlags
	byFlag
}

// managerKey stands for agent 000, which isn't in client.keys.
var managerKey = agent.Key{ID: agent.Manager, Text: agent.Manager.String(), Name: "master"}

func (f byFlag) namesManager(word string) bool {
	return word == managerKey.Text && f.By != keyadmin.ByName
}

// withAgents calls run with access to the cluster that the flags select.
func (f *agentFlags) withAgents(e *command.Env, run func(agentAccess) error) error {
	access, err := openAccess(e, &f.RemoteFlags, f.HomeFlag, f.byFlag)
	if err != nil {
		return err
	}
	return run(access)
}

// openAccess returns access to the agents of the node that the flags select.
func openAccess(e *command.Env, f *command.RemoteFlags, h command.HomeFlag, by byFlag) (agentAccess, error) {
	if f.IsRemote() {
		cluster, err := f.LogIn(e, h)
		return remoteAccess(e.Ctx, cluster, f.URL, by), err
	}
	node, dir, err := f.Reach(e, h)
	return agentAccess{
		node: node, where: dir, restart: node.RestartAgents, groupsOf: node.Groups, changeGroups: node.ChangeGroups,
		find:  func(word string) (agent.Key, error) { return by.find(dir, word) },
		key:   func(k agent.Key) (string, error) { return keyadmin.Text(k), nil },
		facts: func(id string) ([]result.Object, int, error) { return node.AgentFacts(e.Ctx, id) },
		data: func(id string, c *agentDataCmd) ([]result.Object, int, error) {
			return node.AgentData(e.Ctx, c.kind().module, c.kind().function, c.arguments(c.kind(), id))
		},
		groupNames: func() ([]string, error) { return command.GroupNames(dir), nil },
		openKeys:   func() (agentKeys, error) { return OpenKeys(e, dir) },
	}, err
}

func remoteAccess(ctx context.Context, cluster apiclient.Cluster, where string, by byFlag) agentAccess {
	all := sync.OnceValues(func() ([]agent.Key, error) { return cluster.Registered(ctx) })
	return agentAccess{
		node: ctl.NewRemote(cluster), where: where, restart: cluster.RestartAgents, groupsOf: cluster.AgentGroups, changeGroups: cluster.ChangeGroups,
		find: func(word string) (agent.Key, error) {
			list, err := all()
			if err != nil {
				return agent.Key{}, command.WithAPIRemedy(err)
			}
			return by.findAmong(list, word)
		},
		key:   func(k agent.Key) (string, error) { return cluster.Key(ctx, k.Text) },
		facts: func(id string) ([]result.Object, int, error) { return cluster.Items(ctx, "/agents?agents_list="+id) },
		data:  func(id string, c *agentDataCmd) ([]result.Object, int, error) { return c.fetch(ctx, cluster, id) },
		groupNames: sync.OnceValues(func() (names []string, _ error) {
			groups, err := cluster.Groups(ctx, nil)
			for _, g := range groups {
				names = append(names, g.Name)
			}
			return names, err
		}),
		openKeys: func() (agentKeys, error) { return apiclient.Keys{Cluster: cluster}, nil },
	}
}

// findAmong is like find, for the agents that a user of the API may read.
func (f byFlag) findAmong(all []agent.Key, word string) (agent.Key, error) {
	id, notID := agent.ParseID(word)
	names := make([]string, 0, len(all))
	var matches []string
	var found agent.Key
	for _, a := range all {
		names = append(names, a.Name)
		if f.By != keyadmin.ByName && notID == nil && a.ID == id || f.By != keyadmin.ByID && a.Name == word {
			found, matches = a, append(matches, fmt.Sprintf("%s (%s)", a.Text, a.Name))
		}
	}
	if len(matches) > 1 {
		return found, fmt.Errorf("%w %s: %s; choose one with its id and --by id", keyadmin.ErrAmbiguous, word, strings.Join(matches, ", "))
	}
	if len(matches) == 0 {
		return found, fmt.Errorf("agent %s: %w, or you lack agent:read for it%s", word, keyadmin.ErrUnknown, spelling.Suggest(word, names))
	}
	return found, nil
}

// hasNoDatabase reports whether err only says that an agent has never reported anything.
func hasNoDatabase(err error) bool {
	if f, ok := errors.AsType[*fault.Error](err); ok {
		return f.Code == fault.DatabaseRead && f.Class == fault.ClassBadRequest
	}
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Code == int(fault.DatabaseRead) && refusal.Status == http.StatusBadRequest
}
