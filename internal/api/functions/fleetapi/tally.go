package fleetapi

import (
	"context"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/agentapi"
)

// Tally sums up the findings or the checks of one agent, for a caller on the master.
type Tally struct {
	*agentapi.Record
	IsKnown bool // the facts of the agent are known
	IsWhole bool // and they are neither incomplete nor outdated, and a feed covers each package

	CVEs    []string // the known exploited ones that nobody has accepted; sorted
	Updates []string // the updates of these CVEs; sorted

	Failed, Passed int // checks
}

// TallyExploited calls visit with the known exploited CVEs of each agent whose findings the user may read.
func (a *API) TallyExploited(ctx context.Context, c *dapi.Call, visit func(Tally)) (Coverage, error) {
	query := Query{Status: AnyStatus, IsExploited: true}
	return a.tally(ctx, c, ofFindings, query, func(h *host, t Tally) {
		for _, d := range h.digests {
			for _, f := range d.findings {
				if h.scope.Of(d.Affected, f) == nil {
					t.CVEs = append(t.CVEs, f.CVE.ID)
					t.Updates = append(t.Updates, d.Update)
				}
			}
		}
		t.CVEs = distinct(t.CVEs)
		t.Updates = distinct(t.Updates)
		visit(t)
	})
}

// TallyChecks calls visit with the results of each agent whose checks the user may read.
func (a *API) TallyChecks(ctx context.Context, c *dapi.Call, visit func(Tally)) (Coverage, error) {
	return a.tally(ctx, c, ofChecks, Query{}, func(h *host, t Tally) {
		if t.IsKnown {
			t.Failed = len(h.Host.Failed)
			t.Passed = len(h.Host.Passed)
		}
		visit(t)
	})
}

func (a *API) tally(ctx context.Context, c *dapi.Call, s subject, query Query, visit func(*host, Tally)) (coverage Coverage, _ error) {
	err := a.inquire(ctx, c, s, query, func(in *inquiry) error {
		err := in.walk(ctx, agentapi.Range{}, func(h *host) bool {
			isKnown := h.whyLacking == ""
			isWhole := isKnown && len(h.notes) == 0 && h.uncoveredCount == 0
			visit(h, Tally{Record: h.record, IsKnown: isKnown, IsWhole: isWhole})
			return true
		})
		coverage = in.finish()
		return err
	})
	return coverage, err
}

// Faults returns a sentence for each fault that may hide findings or checks of any agent. The
// sentences name no agent.
func (c *Coverage) Faults() (faults []string) {
	if c.IsPending {
		faults = append(faults, "Nodes are still reading their agents' facts.")
	}
	if c.IsImpaired {
		faults = append(faults, "A node is absent, or can't read its agents' facts.")
	}
	for _, note := range c.Notes {
		if note == exploitedDamaged || note == exploitedMissing {
			faults = append(faults, note)
		}
	}
	if slices.ContainsFunc(c.Feeds, func(f Feed) bool { return f.IsOld }) {
		faults = append(faults, "A feed is outdated, so newer CVEs are missing.")
	}
	if slices.ContainsFunc(c.Feeds, func(f Feed) bool { return f.isHeldBack }) {
		faults = append(faults, "A feed is held back, so CVEs may be missing; 'testudo vulnerabilities feeds' says why.")
	}
	return faults
}
