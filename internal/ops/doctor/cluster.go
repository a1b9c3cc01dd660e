package doctor

import (
	"context"
	"slices"

	"testudo/internal/cluster/exchange/why"
)

// clusterCheck is the name of the check that reports absent and rejected nodes.
const clusterCheck = "cluster"

// cluster reports a running master's absent workers and the peers that it rejects.
func (x *exam) cluster(ctx context.Context) {
	if !x.answers() || x.isWorker() {
		return
	}
	reports, err := x.client.Why(ctx, "")
	if err != nil {
		return // the "node" check reports this error
	}
	for _, f := range why.Lost(reports) {
		x.warn(f.Remedy, "%s", f.Text)
	}
}

// clusterFirst moves the findings of the "cluster" check to the top. That check can't
// simply run first, because it needs to know from the "process" check whether the node
// answers.
func clusterFirst(findings []Finding) []Finding {
	var lost, rest []Finding
	for _, f := range findings {
		if f.Check == clusterCheck {
			lost = append(lost, f)
		} else {
			rest = append(rest, f)
		}
	}
	return slices.Concat(lost, rest)
}
