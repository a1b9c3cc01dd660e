package rule

import (
	"slices"

	"testudo/internal/analysis/event"
)

// This file decides which rules obey the list of trusted addresses (docs/reference/active-response.md#what-trust-hides).

// DespiteTrust is the group of rules that raise their alerts for trusted addresses too.
const DespiteTrust = "despite_trust"

// breakInLevel is the level from which a rule reports that an attack has succeeded.
const breakInLevel = 12

var (
	// scanGroups mark the rules for scans and guessing, in the shipped ruleset and in Wazuh's.
	scanGroups = []string{
		"recon", "web_scan", "modsecurity", "firewall_drop", "firewall_block", "multiple_drops", "multiple_blocks",
		"authentication_failed", "authentication_failures", "invalid_login",
	}
	// probeGroups do the same among the rules for web servers. Elsewhere they may mark an intruder's step.
	probeGroups = []string{"attack", "sql_injection", "invalid_access", "invalid_request", "access_denied"}
)

// ObeysTrust reports whether the rule raises no alert for an event from a trusted address. That holds for
// attempts, and never for a success. r must be a rule of t.
func (t *Tree) ObeysTrust(r *Rule) bool {
	groups := SplitGroups(r.Groups)
	isIn := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(groups, name) })
	}
	switch {
	case r.Level == 0, r.IsOwn, r.Login == GoodLogin, r.Scenario == BreakIn, isIn(DespiteTrust):
		return false
	case r.Level >= breakInLevel && !isIn("invalid_access"): // an overlong URL has a high level, but is a probe
		return false
	case t.MixesSources(r):
		return false
	case r.Login == FailedLogin, r.Login == Guessing, isIn(scanGroups...):
		return true
	}
	return isIn("web") && isIn(probeGroups...) || r.IsShipped() && isIn("accesslog")
}

// MixesSources reports whether a rule counts the events of different addresses together. The last of them
// may be trusted while the others aren't.
func (t *Tree) MixesSources(r *Rule) bool {
	return r.Counts != nil && !slices.ContainsFunc(r.Counts.Same, func(s Subject) bool {
		return s == Subject(event.SrcIP) || t.SubjectName(s) == "win.eventdata.ipaddress"
	})
}
