package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/agents/groups"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/api/functions/mitreapi"
	"testudo/internal/api/functions/moduleapi"
	"testudo/internal/api/functions/rulesetapi"
	"testudo/internal/api/page/survey"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/atomicfile"
)

// addFunctions builds the API functions that are the same in both roles.
func (n *Node) addFunctions() {
	agents, changes := n.agentFunctions()
	ruleset := rulesetapi.New(rulesetapi.Config{Home: n.home, Identity: home.Identity, ExternalAnalysis: !n.cfg.AnalysisEmbedded(), Loads: n.uploadCheck()})
	n.api.parts = []functions.Part{
		agents, changes, n.managerFunctions(), ruleset, n.tokens,
		moduleapi.New(moduleapi.Config{Home: n.home, Database: n.agents.queries, Agents: changes, Release: n.releases.presented}),
		mitreapi.New(mitreapi.Config{Path: filepath.Join(n.cfg.Home, mitreFile), Techniques: ruleset.Techniques, Release: n.releases.presented}),
		n.scannerFunctions(changes),
	}
	n.api.alerts, n.api.executor, n.api.survey = n.alertStore(agents), n.executor(), survey.New(n.surveyConfig())
}

// functionRegistry returns the table of API functions that a role can run. deps holds
// the role's own dependencies and functions.
func (n *Node) functionRegistry(r *role, deps functions.Deps) (*dapi.Registry, error) {
	section := &n.cfg.Cluster
	deps.Cluster, deps.Role, deps.Enabled = section.Name, string(r.name), section.Present && !section.Disabled
	deps.Config, deps.Parts = r.clusterSection, slices.Concat(deps.Parts, n.api.parts)
	registry, err := dapi.NewRegistry(functions.Table(deps)...)
	if err != nil {
		return nil, fmt.Errorf("functions of the distributed API: %w", err)
	}
	return registry, nil
}

// agentFunctions returns the API functions for agents and groups: first those that
// read, then those that make changes.
func (n *Node) agentFunctions() (*agentapi.API, *agentapi.Changes) {
	read := agentapi.Config{Home: n.home, Release: n.releases.presented}
	change := agentapi.ChangeConfig{
		Home: n.home, Dir: n.cfg.Home, Owner: groups.Owner{UID: atomicfile.Keep, GID: atomicfile.Keep}, Log: n.log,
	}
	if uid, gid, ok := home.Identity(); ok && os.Geteuid() == 0 {
		change.Owner = groups.Owner{UID: uid, GID: gid}
	}
	if n.agents.store != nil {
		read.Database, change.Groups = agentapi.Embedded{Store: n.agents.store}, n.agents.store
		read.Tasks = n.agents.tasks
	} else if n.agents.external != nil {
		read.Database, read.Tasks = agentapi.External{Foreign: n.agents.external}, n.agents.external.Tasks()
		change.Groups, change.States = n.agents.external, n.agents.external
	}
	change.Reader = agentapi.New(read)
	return change.Reader, agentapi.NewChanges(change)
}

// clusterSection returns the <cluster> section of ossec.conf as local programs may see
// it: with the current role, and with the key masked unless local.show_key is on.
func (n *Node) clusterSection() *config.Cluster {
	section := n.cfg.Cluster
	section.Role = n.roleName()
	if !n.cfg.Testudo.Local.ShowKey {
		section.Key, section.HAProxy = config.Secret(section.Key.String()), section.HAProxy.Masked()
	}
	return &section
}
