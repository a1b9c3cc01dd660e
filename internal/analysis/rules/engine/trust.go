package engine

import (
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/trust"
)

// This file keeps the scans and failed logins of trusted addresses from raising alerts. They still count,
// so that a login after guessing is still a break-in.

// trustedPrefix begins the description of an event that trust has kept from being an alert.
const trustedPrefix = "Trusted address: "

// trusted holds the trusted addresses, and the rules that obey them.
type trusted struct {
	list  *trust.List
	rules []trustedRule // by rule.Rule.Index; nil if the list is empty
}

// trustedRule is the effect of trust on one rule.
type trustedRule struct {
	effect  rule.Trust
	standIn *event.Rule // a copy of level 0; nil if trust hides nothing
	// countsApart is set if the rule counts several addresses together. The trusted ones then get a count of their
	// own, so that they neither complete nor restart the count of the others.
	countsApart bool
}

func newTrusted(from *ruleset.Ruleset) trusted {
	if from.Trusted == nil || len(from.Trusted.Entries) == 0 {
		return trusted{}
	}
	t := trusted{list: from.Trusted, rules: make([]trustedRule, len(from.Rules.All))}
	for i, r := range from.Rules.All {
		effect := from.Rules.Trust(r)
		if effect == rule.HidesNothing {
			continue
		}
		standIn := r.Rule
		standIn.Level = 0
		standIn.NoAR = true
		standIn.AlwaysLog = false
		standIn.Mail = false
		t.rules[i] = trustedRule{effect: effect, standIn: &standIn, countsApart: from.Rules.MixesSources(r)}
	}
	return t
}

func (t *trusted) of(r *rule.Rule) trustedRule {
	if t.rules == nil {
		return trustedRule{}
	}
	return t.rules[r.Index]
}

// isTrusted reports whether the current event comes from a trusted address.
func (w *Worker) isTrusted() bool {
	source, hasSource := w.event.Static.Get(event.SrcIP)
	if !hasSource {
		source, _ = dynamic(w.event, rule.WindowsSource)
	}
	address, _ := netip.ParseAddr(source)
	_, isListed := w.rules.trusted.list.Find(address)
	return isListed
}

// trustedStandIn returns the rule that stands for r if the current event is an attempt from a trusted address.
// Otherwise it returns nil.
func (w *Worker) trustedStandIn(r *rule.Rule) *event.Rule {
	t := w.rules.trusted.of(r)
	if t.effect == rule.HidesNothing || !w.isTrusted() {
		return nil
	}
	if w.parent != nil && w.rules.tree.MixesSources(w.parent) && !w.rules.trusted.of(w.parent).countsApart {
		return nil // the parent's count may include other addresses
	}
	if t.effect == rule.HidesScans && !namesScan(w.describe(r)) {
		return nil
	}
	return t.standIn
}

// namesScan reports whether a signature has the word "scan", as "ET SCAN Nmap" and "tcp_port_scan" have.
func namesScan(signature string) bool {
	words := strings.FieldsFunc(strings.ToLower(signature), func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.Contains(words, "scan") || slices.Contains(words, "portscan")
}

// concludeTrusted is like conclude, for a rule that trustedStandIn has replaced. It begins no "ignore" period
// that would hide other addresses.
func (w *Worker) concludeTrusted(r *rule.Rule, standIn *event.Rule, v event.Verdict) event.Verdict {
	if r.Counts != nil && r.Counts.IgnoresPerKey {
		w.beginIgnoring(r.Counts)
	}
	w.keep(r, true)
	v.Rule = standIn
	v.Description = trustedPrefix + w.describe(r)
	return v
}
