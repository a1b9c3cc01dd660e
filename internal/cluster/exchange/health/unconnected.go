package health

import (
	"fmt"
	"slices"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/platform/logging"
)

// This file holds the master's reports on absent, refused and unknown nodes.

// reportDeparted reports on a worker that has disconnected.
func (m *Master) reportDeparted(registry Registry, d member.Departure) Report {
	r := Report{Node: d.Name, ToldBy: m.name, State: Gone, Since: optionalTime(d.Ended)}
	r.Summary = fmt.Sprintf("%s is no longer connected.", d.Name)
	code, advice := codeAndAdvice(d.Numbered)
	f := Declared(NodeDown.As(Critical), Finding{
		Since:  optionalTime(d.Ended),
		Code:   code,
		Remedy: advice,
		Text:   fmt.Sprintf("Its session from %s, started at %s, ended: %s.", d.Address, formatTime(d.Connected), d.Reason),
		Waits:  "the node, which retries automatically while it is running",
	})
	if d.Ended.IsZero() {
		f.Text = fmt.Sprintf("It belongs to the cluster, but has been absent at least since %s, when %s took over or started as the master.",
			formatTime(m.cfg.Started), m.name)
		f.Since = optionalTime(m.cfg.Started)
	} else if d.BeforeStart {
		f.Text = fmt.Sprintf("It hasn't connected since this master started. Its last recorded contact, from %s, was at %s.", d.Address, formatTime(d.Ended))
	}
	if f.Remedy == "" {
		f.Remedy = "Check that the node is running and can reach the master; run 'testudo doctor' on that node."
	}
	f.Remedy += " " + forgetHint(d.Name)
	r.add(f.after(d.Parting))
	m.addRefusals(&r, registry, d.Name)
	m.addStrangers(&r, registry, d.Address)
	return r.sorted()
}

// addRefusals adds a finding for each peer that was refused under this node name.
func (m *Master) addRefusals(r *Report, registry Registry, name string) {
	for _, refusal := range registry.Refusals() {
		if refusal.Name == name {
			r.add(refusalFinding(refusal))
		}
	}
}

func refusalFinding(refusal member.Refusal) Finding {
	code, advice := refusalAdvice(refusal)
	return Declared(NodeRefused.As(Critical), Finding{
		Since:  optionalTime(refusal.Since),
		Code:   code,
		Remedy: advice,
		Text: fmt.Sprintf("A node of this name, at %s, was refused %s, last at %s: %s. It presents cluster %s and version %s.",
			refusal.Address, formatTimes(refusal.Times), formatTime(refusal.Last), refusalText(refusal),
			logging.Quote(refusal.Cluster), logging.Quote(refusal.Version)),
	})
}

// reportRefused reports on a node whose connection attempts have all been rejected.
func (m *Master) reportRefused(refusal member.Refusal) Report {
	r := Report{Node: refusal.Name, ToldBy: m.name, State: Refused, Since: optionalTime(refusal.Since)}
	r.Summary = fmt.Sprintf("%s tries to connect but is refused.", logging.Quote(refusal.Name))
	r.add(refusalFinding(refusal))
	return r.sorted()
}

// maxStrangers is the maximum number of unidentified peers listed in one report.
const maxStrangers = 5

// addStrangers adds findings about peers that connected but didn't identify themselves
// with a valid hello message. If address isn't empty, it includes only peers with that
// address.
func (m *Master) addStrangers(r *Report, registry Registry, address string) {
	n := 0
	for _, s := range slices.Concat(registry.Undecryptable(), registry.Strangers()) {
		if address != "" && s.Address != address {
			continue
		}
		n++
		if n > maxStrangers {
			return
		}
		code, advice := codeAndAdvice(s.Numbered)
		r.add(Finding{
			Severity: Warning, Since: optionalTime(s.Since), Code: code, Remedy: advice,
			Text: fmt.Sprintf("A peer at %s connects without a valid hello (%s, last at %s): %s. It may be this node.",
				s.Address, formatTimes(s.Times), formatTime(s.Last), s.Reason),
		})
	}
}

// reportUnknown reports on a node name that the master has never seen.
func (m *Master) reportUnknown(registry Registry, name string) Report {
	name = logging.Quote(name)
	r := Report{Node: name, ToldBy: m.name, State: Unknown}
	r.Summary = fmt.Sprintf("No node called %s is known to %s.", name, m.name)
	r.add(Finding{
		Severity: Critical, Since: optionalTime(m.cfg.Started), Text: "No node with this name has contacted this master.",
		Remedy: "Check that the name matches the node's <node_name> and that the node is running; run 'testudo doctor' on that node.",
	})
	m.addStrangers(&r, registry, "")
	r.Known = []string{m.name}
	for _, w := range registry.Members() {
		r.Known = append(r.Known, w.Name)
	}
	for _, d := range registry.Absent() {
		r.Known = append(r.Known, d.Name)
	}
	return r.sorted()
}
