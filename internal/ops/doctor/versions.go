package doctor

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/buildinfo"
)

// versions reports the version that the node presents, and any warnings about it. A mix of
// releases in one cluster isn't an error.
func (x *exam) versions(ctx context.Context) {
	choice, err := wazuhversion.Choose(x.Home, x.cfg.Testudo.Version)
	if err != nil {
		return // the "configuration" check reports this error
	}
	choice.Worker = x.cfg.WorkerName()
	n := len(x.Findings)
	for _, m := range choice.Misfits() {
		f := health.MisfitFinding(m)
		x.warn(f.Remedy, "%s", f.Text).quoting(f.Text)
	}
	if len(x.Findings) == n {
		source := choice.Source.Phrase()
		if choice.Source == wazuhversion.FromLastRun {
			source = layout.SavedVersion
		}
		x.fine("Testudo %s presents version %s, from %s.", buildinfo.Version(), choice.Presented, source)
	}
	if !x.answers() {
		return
	}
	reports, _ := x.client.Why(ctx, x.Node) // ignore the error: the "node" check reports it
	for _, r := range reports {
		for _, f := range r.Findings {
			switch {
			case !f.Version, slices.ContainsFunc(x.Findings[n:], func(known Finding) bool { return known.Text == f.Text }):
			case f.Severity == health.Note:
				x.fine("%s", strings.TrimSpace(f.Text+" "+f.Remedy))
			default:
				x.warn(f.Remedy, "%s", f.Text).quoting(f.Text)
			}
		}
	}
}
