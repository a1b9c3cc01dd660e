package node

import (
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/feature/feedsync"
)

// fleet builds a role's answers about all agents.
func (s *roleRunner) fleet(hosts fleetapi.Hosts) *fleetapi.API {
	return fleetapi.New(fleetapi.Config{
		Agents: s.functions.agents, Hosts: hosts, Scanning: &s.scanning, Accepted: s.accepted, Audit: s.audit.trail,
		IsOld: s.isOldFeed,
	})
}

func (b *base) isOldFeed(info *feed.Info) bool {
	return feedsync.IsOld(info.Kind, info.Published, b.current().Vulnerabilities.MaxAge)
}
