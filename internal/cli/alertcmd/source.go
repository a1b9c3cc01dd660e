package alertcmd

import (
	"context"
	"errors"

	"testudo/api/client"
	"testudo/internal/agents/db/agentreader"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/alertapi"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cli/agentcmd"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
)

// alertSource answers requests about alerts: through the HTTP API, through a node's local
// socket, or from a home's files.
type alertSource func(context.Context, alertsearch.Request) (*alertsearch.Answer, error)

// withAlerts calls run with the source that the flags select.
func (f *searchFlags) withAlerts(e *command.Env, run func(alertSource) error) error {
	if f.IsRemote() {
		return f.WithCluster(e, f.HomeFlag, func(cluster apiclient.Cluster) error { return run(cluster.Alerts) })
	}
	node, dir, err := f.Client()
	if err != nil {
		return err
	}
	cfg, _ := localnode.LoadWithAnalysis(dir) // ignore the error: it doesn't change where the alerts are
	store := homeStore(dir, cfg)
	defer store.Close()
	fromFiles := func(ctx context.Context, r alertsearch.Request, whyAlone string) (*alertsearch.Answer, error) {
		if !cfg.Cluster.Present || cfg.Cluster.Disabled {
			whyAlone = ""
		}
		return alertsearch.OfStore(store, cfg.Cluster.NodeName, whyAlone).Run(ctx, alertsearch.Operator(), r)
	}
	isJoined := command.IsJoinedWorker(dir)
	return run(func(ctx context.Context, r alertsearch.Request) (*alertsearch.Answer, error) {
		if isJoined { // its master would refuse the request
			if fault.Has(node.Running(ctx), fault.NotRunning) {
				return fromFiles(ctx, r, "This node isn't running, so only its files were searched. Ask another node with --url, or run this on the master.")
			}
			return fromFiles(ctx, r, "A joined worker gets them only for a user: log in with --url, or run this on the master.")
		}
		switch a, err := node.Alerts(ctx, r); { // decide for each request, because the node may stop or start meanwhile
		case fault.Has(err, fault.NotRunning):
			return fromFiles(ctx, r, "This node isn't running, so only its files were searched. Start it, or ask another node with --url.")
		case errors.Is(err, ctl.ErrTooOld):
			return fromFiles(ctx, r, "This node runs Wazuh or an older Testudo, so only its files were searched. Ask another node with --url.")
		default:
			return a, command.WithRemedy(err, dir)
		}
	})
}

// refusalStatus returns the HTTP status with which a source has refused a request, or else 0.
func refusalStatus(err error) int {
	if refusal, ok := errors.AsType[*alertsearch.Refusal](err); ok {
		return refusal.Status
	}
	if refusal, ok := errors.AsType[*client.Error](err); ok {
		return refusal.Status
	}
	return 0
}

// homeStore returns a store that reads the files of a home. It writes nothing.
func homeStore(dir string, cfg *config.Config) *alertapi.Store {
	return alertapi.NewStore(alertapi.StoreConfig{
		Home: dir, Node: cfg.Cluster.NodeName, Agents: homeAgents(dir),
		IsOff: func(archives bool) bool {
			return archives && !cfg.Analysis.JSONArchives || !archives && !cfg.Analysis.JSONAlerts
		},
		RetentionDays: func(archives bool) int {
			if archives {
				return cfg.Testudo.Retention.ArchiveDays
			}
			return cfg.Testudo.Retention.AlertDays
		},
	})
}

// homeAgents implements alertapi.Agents with the database of a home, for a user who may read
// all agents.
type homeAgents string

// Visible implements alertapi.Agents.
func (dir homeAgents) Visible(ctx context.Context, _ rbac.Permissions, group string) (func(agent.ID) bool, error) {
	if group == "" {
		return nil, nil
	}
	reader, err := agentcmd.OpenAgents(ctx, string(dir))
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	members := map[agent.ID]bool{}
	_, err = reader.List(ctx, agentreader.Filter{Group: group}, func(a agentreader.Agent) error {
		id, err := agent.ParseID(a.ID)
		members[id] = true
		return err
	})
	return func(id agent.ID) bool { return members[id] }, err
}

// GroupsOf implements alertapi.Agents. It looks nothing up, because no command shows groups.
func (homeAgents) GroupsOf(context.Context, []agent.ID) (map[agent.ID][]string, error) {
	return nil, nil
}
