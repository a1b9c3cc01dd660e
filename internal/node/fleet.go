package node

import (
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/feature/feedsync"
)

// fleet builds a role's answers about all agents. r.hosts must be set.
func (s *roleRunner) fleet(r *role) *fleetapi.API {
	return fleetapi.New(fleetapi.Config{
		Agents: s.functions.agents, Hosts: r.hosts, Scanning: &s.scanning, Accepted: s.accepted, Audit: s.audit.trail,
		IsOld: s.isOldFeed,
	})
}

func (b *base) isOldFeed(info *feed.Info) bool {
	return feedsync.IsOld(info.Kind, info.Published, b.current().Vulnerabilities.MaxAge)
}
