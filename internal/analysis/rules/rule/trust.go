package rule

import (
	"slices"

	"testudo/internal/analysis/event"
)

// This file decides which rules obey the list of trusted addresses (docs/reference/active-response.md#what-trust-hides).

// These groups decide for a rule whether it obeys the list, if its other groups would decide wrongly.
const (
	obeysTrust   = "obeys_trust"
	despiteTrust = "despite_trust"
)

// WindowsSource is the field that has the client's address in a Windows event, in lower case.
const WindowsSource = "win.eventdata.ipaddress"

// breakInLevel is the level from which a rule reports that an attack has succeeded.
const breakInLevel = 12

var (
	// attemptGroups mark the rules for scans, guessing and refused mail, in the shipped ruleset and in Wazuh's.
	attemptGroups = []string{
		"recon", "web_scan", "modsecurity", "firewall_drop", "firewall_block", "multiple_drops", "multiple_blocks",
		"authentication_failed", "authentication_failures", "invalid_login", "spam", "multiple_spam", obeysTrust,
	}
	// probeGroups do the same among the rules for web servers. Elsewhere they may mark an intruder's step.
	probeGroups = []string{"attack", "sql_injection", "invalid_access", "invalid_request", "access_denied"}
)

// Trust says which events from a trusted address a rule raises no alert for.
type Trust uint8

// The effects of trust on a rule.
const (
	HidesNothing Trust = iota
	HidesScans         // the rule passes on the signatures of an IDS, of which only some are about scans
	HidesAll           // the rule reports attempts, and never a success
)

// Trust returns the effect of trust on a rule of t.
func (t *Tree) Trust(r *Rule) Trust {
	switch {
	case r.Level == 0, r.IsOwn, r.mayReportSuccess():
		return HidesNothing
	case r.reportsAttempts() && t.countsOnlyAttempts(r):
		return HidesAll
	case r.inGroup("ids") && r.Counts == nil:
		return HidesScans
	}
	return HidesNothing
}

func (r *Rule) mayReportSuccess() bool {
	isBreakIn := r.Level >= breakInLevel && !r.inGroup("invalid_access") // an overlong URL has a high level, but is a probe
	return r.Login == GoodLogin || r.Scenario == BreakIn || isBreakIn || r.inGroup(despiteTrust)
}

func (r *Rule) reportsAttempts() bool {
	isFailure := r.Login == FailedLogin || r.Login == Guessing
	isWebProbe := r.inGroup("web") && slices.ContainsFunc(probeGroups, r.inGroup)
	isOfAccessLog := r.IsShipped() && r.inGroup("accesslog")
	return isFailure || isWebProbe || isOfAccessLog || slices.ContainsFunc(attemptGroups, r.inGroup)
}

// countsOnlyAttempts returns false for a rule that counts other events than attempts, whatever their addresses. Such
// a rule follows an account that has logged in, as with many mails or many forbidden requests.
func (t *Tree) countsOnlyAttempts(r *Rule) bool {
	if !t.MixesSources(r) || r.Counts.SID == 0 {
		return true
	}
	return slices.ContainsFunc(t.Rules, func(counted *Rule) bool { return counted.ID == r.Counts.SID && counted.reportsAttempts() })
}

// MixesSources reports whether a rule counts the events of different addresses together.
func (t *Tree) MixesSources(r *Rule) bool {
	return r.Counts != nil && !slices.ContainsFunc(r.Counts.Same, func(s Subject) bool {
		return s == Subject(event.SrcIP) || t.SubjectName(s) == WindowsSource
	})
}
