package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"testudo/api/client"
	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
	"testudo/internal/ops/apiclient"
	"testudo/internal/platform/spelling"
)

// agentAccess reaches single agents, through a node's local socket or through the HTTP API.
type agentAccess struct {
	find    func(word string) (agent.Key, error) // the result has only the ID and the name
	facts   func(id string) ([]result.Object, int, error)
	data    func(id, kind string, limit int) ([]result.Object, int, error) // kind is a key of dataKinds
	restart func(ctx context.Context, ids []string) (map[string]error, error)
	advise  func(error) error // adds a remedy
}

// agentFlags are the flags of the commands that use an agentAccess.
type agentFlags struct {
	clusterFlags
	byFlag
}

// managerKey stands for agent 000, which isn't in client.keys.
var managerKey = agent.Key{ID: agent.Manager, Text: agent.Manager.String(), Name: "master"}

func (f byFlag) namesManager(word string) bool {
	return word == managerKey.Text && f.By != keyadmin.ByName
}

// withAgents calls run with access to the cluster that the flags select.
func (f *agentFlags) withAgents(e *env, run func(agentAccess) error) error {
	if f.isRemote() {
		var failure error // run has added its remedies already
		err := f.withCluster(e, f.homeFlag, func(cluster apiclient.Cluster) error {
			all, err := cluster.MasterAgents(e.ctx)
			if err == nil {
				failure = run(f.remoteAccess(e.ctx, cluster, all))
			}
			return err
		})
		return errors.Join(err, failure)
	}
	node, dir, err := f.client()
	if err != nil {
		return err
	}
	return run(agentAccess{
		find:  func(word string) (agent.Key, error) { return f.find(dir, word) },
		facts: func(id string) ([]result.Object, int, error) { return node.AgentFacts(e.ctx, id) },
		data: func(id, kind string, limit int) ([]result.Object, int, error) {
			k := dataKinds[kind]
			return node.AgentData(e.ctx, k.module, k.function, (&agentDataCmd{Limit: limit}).arguments(k, id))
		},
		restart: node.RestartAgents,
		advise:  func(err error) error { return withRemedy(err, dir) },
	})
}

func (f *agentFlags) remoteAccess(ctx context.Context, cluster apiclient.Cluster, all []agentreader.Agent) agentAccess {
	return agentAccess{
		find:  func(word string) (agent.Key, error) { return f.findAmong(all, word) },
		facts: func(id string) ([]result.Object, int, error) { return cluster.Items(ctx, "/agents?agents_list="+id) },
		data: func(id, kind string, limit int) ([]result.Object, int, error) {
			k := dataKinds[kind]
			target := fmt.Sprintf("/%s/%s/%s", strings.TrimPrefix(k.module, "wazuh."), id, k.element)
			return cluster.Items(ctx, fmt.Sprintf("%s?limit=%d&sort=%s", strings.TrimSuffix(target, "/"), limit, k.order))
		},
		restart: cluster.RestartAgents,
		advise:  withAPIRemedy,
	}
}

// findAmong is like find, for the agents that a user of the API may read.
func (f byFlag) findAmong(all []agentreader.Agent, word string) (agent.Key, error) {
	id, notID := agent.ParseID(word)
	names := make([]string, 0, len(all))
	var matches []string
	var found agent.Key
	for _, a := range all {
		if names = append(names, a.Name); f.By != keyadmin.ByName && notID == nil && a.ID == id.String() || f.By != keyadmin.ByID && a.Name == word {
			found, matches = agent.Key{Text: a.ID, Name: a.Name}, append(matches, fmt.Sprintf("%s (%s)", a.ID, a.Name))
		}
	}
	if len(matches) > 1 {
		return found, fmt.Errorf("%w %s: %s; choose one with its id and --by id", keyadmin.ErrAmbiguous, word, strings.Join(matches, ", "))
	}
	var err error
	if found.ID, err = agent.ParseID(found.Text); err != nil {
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
