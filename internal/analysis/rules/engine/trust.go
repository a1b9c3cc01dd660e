package engine

import (
	"net/netip"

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
	list *trust.List
	// quiet has a copy of level 0 for each rule that obeys, by rule.Rule.Index. It is nil if the list is empty.
	quiet []*event.Rule
}

func newTrusted(from *ruleset.Ruleset) trusted {
	if from.Trusted == nil || len(from.Trusted.Entries) == 0 {
		return trusted{}
	}
	t := trusted{list: from.Trusted, quiet: make([]*event.Rule, len(from.Rules.All))}
	for i, r := range from.Rules.All {
		if from.Rules.ObeysTrust(r) {
			quiet := r.Rule
			quiet.Level, quiet.NoAR = 0, true
			quiet.AlwaysLog, quiet.Mail = false, false
			t.quiet[i] = &quiet
		}
	}
	return t
}

// quietRule returns the rule that stands for r if the current event is an attempt from a trusted address.
// Otherwise it returns nil.
func (w *Worker) quietRule(r *rule.Rule) *event.Rule {
	t := &w.rules.trusted
	if t.quiet == nil || t.quiet[r.Index] == nil {
		return nil
	}
	source, hasSource := w.event.Static.Get(event.SrcIP)
	if !hasSource {
		source, _ = dynamic(w.event, "win.eventdata.ipaddress")
	}
	address, _ := netip.ParseAddr(source)
	if _, isTrusted := t.list.Find(address); !isTrusted {
		return nil
	}
	if w.parent != nil && w.rules.tree.MixesSources(w.parent) {
		return nil
	}
	return t.quiet[r.Index]
}

// concludeQuietly is like conclude, for a rule that quietRule has replaced. It begins no "ignore" period
// that would hide other addresses.
func (w *Worker) concludeQuietly(r *rule.Rule, quiet *event.Rule, v event.Verdict) event.Verdict {
	if r.Counts != nil && r.Counts.IgnoresPerKey {
		w.beginIgnoring(r.Counts)
	}
	w.keep(r, true)
	v.Rule = quiet
	v.Description = trustedPrefix + w.describe(r)
	return v
}
