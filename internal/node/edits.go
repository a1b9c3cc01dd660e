package node

import (
	"context"

	"testudo/internal/analysis/author/rulecheck"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/feature/blocking"
	"testudo/internal/feature/filecheck"
)

// editConfig configures the functions that edit files and silences.
func editConfig(b *base, state nodeState, rules editapi.RulesetStore, groups editapi.Store, agents *agentapi.API) editapi.Config {
	return editapi.Config{
		Home: b.home, Ruleset: rules, Groups: groups, Keys: b.keys.Text, Visible: agents.Visible, Clock: b.clock,
		SaveTrusted: b.trusted.Save,
		Findings:    func(file string, text []byte) []*rulecheck.Finding { return filecheck.Findings(b.cfg, file, text) },
		LoadsWithout: func(file string) error {
			if !b.cfg.Testudo.Integrity.HoldBroken {
				return nil
			}
			return filecheck.Edits(b.cfg, map[string][]byte{file: nil})
		},
		Rules: func() *ruleset.Ruleset {
			if analyser := state.analyser(); analyser != nil {
				return analyser.Rules()
			}
			return nil
		},
		Alert: func(ctx context.Context, c *dapi.Call, reference string) (string, error) {
			who := alertsearch.User{Name: c.User, Permissions: c.Permissions}
			found, err := state.alertSearch().Run(ctx, who, searchapi.Request{Operation: searchapi.Get, Reference: reference})
			if err != nil {
				return "", err
			}
			return string(found.Item.Alert), nil
		},
	}
}

// editor returns a role's functions that edit files and silences.
func (s *apiFunctions) editor(r *role) *editapi.API {
	cfg := s.edits
	cfg.IsMounted = func(file string) bool { return r.master != nil && r.master.isMounted(file) }
	cfg.PastSilences = func(ctx context.Context) []string {
		return r.master.history.ChangedFiles(ctx, ruleset.IsSilence)
	}
	cfg.CountOldNodes = func(ctx context.Context) int {
		return len(r.master.cluster.Lacking(ctx, blocking.Feature)) // trust came with the same release
	}
	return editapi.New(cfg)
}
