package alertcoverage

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Command lists or accepts the outages, and the periods whose alerts are gone.
var Command = operator.Command[Request, Report]{Name: "t_gaps", OnWorker: operator.Relayed}

// Request is the argument of Command. The zero value only lists.
type Request struct {
	Accept    string `json:"accept,omitempty"` // a node's name
	AcceptAll bool   `json:"accept_all,omitempty"`

	AcceptOutages bool `json:"accept_outages,omitempty"` // AcceptAll includes it
}

// Report is the answer to Command.
type Report struct {
	Gaps []alertsearch.Loss `json:"gaps"`
	Note string             `json:"note,omitempty"` // set if the gaps are in doubt

	Outages []alertsearch.Outage `json:"outages,omitempty"`
	// Missing has the nodes that haven't reported which alerts they still hold.
	Missing []fanout.Gap `json:"missing_nodes,omitempty"`
}

// Handle answers Command. Accepting covers only the losses that exist now.
func (m *Master) Handle(ctx context.Context, q Request) (Report, error) {
	missing := m.round(ctx, roundTime)
	if q.AcceptOutages || q.AcceptAll {
		if err := m.cfg.Outages.Accept(ctx); err != nil {
			return Report{}, err
		}
	}
	if q.Accept == "" && !q.AcceptAll {
		return m.listGaps(ctx, missing), nil
	}
	listed := m.awaitUnsaved(ctx).periods()
	if err := m.adoptCutOffs(ctx, q.Accept, listed); err != nil {
		return Report{}, err
	}
	if err := m.accept(q); err != nil {
		return Report{}, err
	}
	if err := m.save(ctx); err != nil {
		return Report{}, err
	}
	return m.listGaps(ctx, missing), nil
}

func (m *Master) listGaps(ctx context.Context, missing []fanout.Gap) Report {
	gaps := m.awaitUnsaved(ctx).periods()
	outages, caveat := m.cfg.Outages.Outages(ctx)
	note := strings.TrimSpace(m.verdicts.caveat() + " " + m.caveat(ctx).And(caveat).Text)
	return Report{Gaps: gaps, Outages: outages, Note: note, Missing: missing}
}

func (m *Master) accept(q Request) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	hadSpells := m.dropFormerSpells(q.Accept)
	r := m.records[q.Accept]
	hasLosses := r != nil && len(r.Losses) > 0
	if !q.AcceptAll && !hasLosses && !hadSpells {
		return fmt.Errorf("%s has no gap; 'testudo alerts gaps' lists them. A node that is down for good needs 'testudo ctl forget NODE' first",
			logging.Quote(q.Accept))
	}
	for node, r := range m.records {
		if !q.AcceptAll && node != q.Accept {
			continue
		}
		next := r.clone()
		for i, l := range next.Losses {
			next.Losses[i] = m.accepted(node, l)
		}
		if !next.equals(r) {
			m.records[node] = next
			m.cfg.Log.Info("An operator has accepted the loss of alerts of " + logging.Quote(node) + ".")
		}
	}
	return nil
}

// Forget calls forget, which takes a node off the roster, and then stores that the node has left.
func (m *Master) Forget(ctx context.Context, forget func() error) error {
	m.round(ctx, briefWait) // note how the node has stopped, while the roster still knows
	if err := forget(); err != nil {
		return err
	}
	m.round(ctx, roundTime) // another node may have its files
	_ = m.save(ctx)         // Run retries, and the next master would see the same roster
	m.awaitUnsaved(ctx)     // for GoneWith
	return nil
}

// GoneWith returns the periods of the alerts that a forgotten node has taken along.
func (m *Master) GoneWith(node string) (periods []health.Period) {
	rest, _ := m.unsaved(m.current())
	for _, l := range rest.periods() {
		if l.Node == node && l.Cause == alertsearch.Left && !l.Accepted {
			periods = append(periods, health.Period{From: l.From, Until: l.Until})
		}
	}
	return periods
}

// alertsLost means that a node lacks alerts that it had, and no operator has accepted that
// (docs/alerts.md#alerts-that-are-gone).
var alertsLost = status.Declaration{
	Name:     "alerts-lost",
	Severity: status.Warning,
	Title:    "Stored alerts are gone",
	Shared:   true,
}

// publish raises or clears alertsLost, once it is known which lost alerts the bucket has.
func (m *Master) publish(all records) {
	all, isChecked := m.unsaved(all)
	if !isChecked {
		return
	}
	if text := m.describeOpen(all, alertsearch.Vanished, alertsearch.Restored, alertsearch.Unanalysed); text != "" {
		m.cfg.Health.Raise(alertsLost, text, "Put lost files of alerts back, or run 'testudo alerts gaps accept --all'.")
	} else {
		m.cfg.Health.Clear(alertsLost)
	}
}

// Remark returns sentences about a recent outage and the open gaps of nodes that have left, or "".
// These gaps are no problem, because a node leaves at an operator's request.
func (m *Master) Remark() string {
	rest, isChecked := m.unsaved(m.current())
	if !isChecked { // the bucket probably has the unchecked losses
		return m.cfg.Outages.Remark()
	}
	return strings.TrimSpace(m.describeOpen(rest, alertsearch.Left) + " " + m.cfg.Outages.Remark())
}

// describeOpen returns a sentence about the open gaps with some causes, or "" if there are none.
func (m *Master) describeOpen(all records, causes ...alertsearch.Cause) string {
	const most = 3
	var periods []string
	for _, l := range all.periods() {
		if !l.Accepted && slices.Contains(causes, l.Cause) {
			periods = append(periods, l.Node+" "+l.Period())
		}
	}
	if len(periods) == 0 {
		return ""
	}
	periods = slices.Compact(periods) // separate gaps can lie in the same minutes
	if len(periods) > most {
		periods = append(periods[:most], "further periods")
	}
	text := "No node has the alerts of " + strings.Join(periods, ", or of ") + "; see 'testudo alerts gaps'."
	return strings.TrimSpace(text + " " + m.verdicts.caveat())
}
