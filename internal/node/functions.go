package node

import (
	"fmt"
	"os"
	"path/filepath"

	"testudo/internal/agents/groups"
	"testudo/internal/api/agentapi"
	"testudo/internal/api/dapi"
	"testudo/internal/api/functions"
	"testudo/internal/api/mitreapi"
	"testudo/internal/api/moduleapi"
	"testudo/internal/api/rulesetapi"
	"testudo/internal/api/securityapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/atomicfile"
)

// functionRegistry returns the table of API functions that this node can run.
func (n *Node) functionRegistry(info functions.Nodes) (*dapi.Registry, error) {
	agents, changes := n.agentFunctions()
	ruleset := rulesetapi.New(rulesetapi.Config{Home: n.home, Identity: home.Identity, ExternalAnalysis: !n.cfg.AnalysisEmbedded(), Loads: n.uploadCheck()})
	section := &n.cfg.Cluster
	registry, err := dapi.NewRegistry(functions.Table(functions.Deps{
		Cluster: section.Name, Role: string(section.Role), Enabled: section.Present && !section.Disabled,
		Config: n.clusterSection().JSON, Nodes: info, Files: n.awaitedFiles(),
		Parts: []functions.Part{
			securityapi.New(n.security.users, n.security.hasher),
			agents, changes, n.managerFunctions(), ruleset, n.tokens,
			moduleapi.New(moduleapi.Config{Home: n.home, Database: n.agents.queries, Agents: changes}),
			mitreapi.New(mitreapi.Config{Path: filepath.Join(n.cfg.Home, mitreFile), Techniques: ruleset.Techniques}),
			n.scannerFunctions(changes), n.alertFunctions(agents), n.newSurvey(),
		},
	})...)
	if err != nil {
		return nil, fmt.Errorf("functions of the distributed API: %w", err)
	}
	return registry, nil
}

// agentFunctions returns the API functions for agents and groups: first those that
// read, then those that make changes.
func (n *Node) agentFunctions() (*agentapi.API, *agentapi.Changes) {
	read := agentapi.Config{Home: n.home}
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
// it. The key is masked unless the setting local.show_key is on.
func (n *Node) clusterSection() *config.Cluster {
	section := n.cfg.Cluster
	if !n.cfg.Testudo.Local.ShowKey {
		section.Key = config.Secret(section.Key.String())
	}
	return &section
}
