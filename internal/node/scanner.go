package node

import (
	"context"
	"slices"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/vulnerability/scanner"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
)

// newScanner builds the service that raises alerts about vulnerabilities, and sets db.scanner.
func newScanner(b *base, db *database, a *analysis) *service {
	s := &service{}
	if db.hosts == nil {
		return s
	}
	db.scanner = scanner.New(scanner.Config{
		Home:       b.home,
		Scanning:   &b.scanning,
		Hosts:      db.hosts,
		Registry:   scannedAgents{db, b.keys},
		Accepted:   b.accepted,
		Pacer:      &b.pacer,
		Submit:     a.events.Submit,
		LacksRules: a.lacksVulnerabilityRules,
		Health:     b.health,
		Log:        b.taskLog("Vulnerabilities"),
	})
	s.run("scans for vulnerabilities", db.scanner.Run)
	s.show(snapshotOf("vulnerability_scans", db.scanner.Status))
	return s
}

// lacksVulnerabilityRules reports whether no rule handles the scanner's events. It returns false
// while the rules are unknown.
func (s *analysis) lacksVulnerabilityRules() bool {
	if s.analyser == nil {
		return false
	}
	set := s.analyser.Rules()
	return set != nil && !slices.Contains(set.Rules.Subjects, scanner.RuleField)
}

// scannedAgents implements scanner.Registry.
type scannedAgents struct {
	db   *database
	keys *keytable.Table
}

func (s scannedAgents) Agent(id agent.ID) (scanner.Agent, bool) {
	name, holder, exists := s.db.store.Registration(id)
	a := scanner.Agent{Name: name, Holder: uint32(holder)}
	if id == agent.Manager {
		return a, exists
	}
	peer := listener.Peer{ID: id.String(), Name: name, Address: "any"}
	if key, found := s.keys.Text().Key(id); found {
		peer.ID = key.Text
		peer.Address = key.Address
	}
	a.Origin = peer.Origin()
	return a, exists
}

func (s scannedAgents) Groups(ctx context.Context, id agent.ID) ([]string, error) {
	groups, err := s.db.store.GroupsOf(ctx, []agent.ID{id})
	return groups[id], err
}

// HasConnected returns true if the node can't know, because it has no db.moves.
func (s scannedAgents) HasConnected(id agent.ID) bool {
	if s.db.moves == nil || id == agent.Manager {
		return true
	}
	return !s.db.moves.Line(id).Heard.IsZero()
}
