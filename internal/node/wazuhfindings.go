package node

import (
	"fmt"
	"os"
	"time"

	"testudo/internal/agents/db/inventoryindex"
	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/agents/vulnerability/findingindex"
	"testudo/internal/agents/vulnerability/scanner"
	"testudo/internal/api/functions/moduleapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
)

// This file offers the node's findings where Wazuh's dashboard and scripts look for them.

// acceptedScopes implements findingindex.Config.Scopes.
func (db *database) acceptedScopes(b *base) func(agent.ID) *accepted.Scope {
	list, _ := b.accepted.List() // the scanner reports a broken file; its last good content holds
	now := time.Now()
	return func(id agent.ID) *accepted.Scope {
		name, groups := db.store.NameAndGroups(id)
		return list.For(id, name, groups, now)
	}
}

// indexedFindings returns the source for the index of vulnerabilities, or nil if that index is off.
func (db *database) indexedFindings(b *base, cfg *config.Config) inventoryindex.Scanner {
	if !cfg.IndexesFindings() {
		return nil
	}
	return findingindex.New(findingindex.Config{
		Hosts: db.hosts, Scanning: &b.scanning, Pacer: &b.pacer,
		Scopes: func() func(agent.ID) *accepted.Scope { return db.acceptedScopes(b) },
	})
}

// dashboardCluster returns the name by which the dashboard filters vulnerabilities. Without a cluster,
// it is the host's name.
func (b *base) dashboardCluster() string {
	if host, err := os.Hostname(); err == nil && b.isAlone() {
		return host
	}
	return b.cfg.Cluster.Name
}

// scans returns the sources for the functions of wazuh.vulnerability.
func (db *database) scans(b *base) moduleapi.Scans {
	s := moduleapi.Scans{
		IsAlone:    b.isAlone(),
		WazuhScans: func() bool { return !b.cfg.Installed.HasIndexer() && b.current().WazuhScans() },
	}
	if db.hosts != nil {
		s.Current = &b.scanning
		s.IsOld = b.isOldFeed
		s.Facts = db.hosts.Get
		s.Scope = func(id agent.ID) *accepted.Scope { return db.acceptedScopes(b)(id) }
		s.Scanner = func() *scanner.Scanner { return db.scanner } // it is built after the functions
	}
	return s
}

// scannerModules returns the scanner's entry in the active configuration of wazuh-modulesd, while it is on.
func scannerModules(b *base) []members {
	if b.scanning.State().Matcher == nil {
		return nil
	}
	if !b.releases.presented.Get().HasIndexer() {
		return []members{{"vulnerability-detector": members{
			"enabled":      "yes",
			"run_on_start": "yes",
			"providers":    []members{},
		}}}
	}
	interval := fmt.Sprintf("%.0fm", b.current().Vulnerabilities.Interval.Minutes())
	return []members{{"vulnerability-detection": members{"enabled": "yes", "feed-update-interval": interval}}}
}
