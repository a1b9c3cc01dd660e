package report

import (
	"context"

	"testudo/internal/analysis/coverage"
)

// Coverage is the section about the kinds of events that the agents send.
type Coverage struct {
	Limits
	Report *coverage.Report // nil after a Failure
}

func (c *collector) addCoverage(ctx context.Context) {
	r, err := c.ask.Coverage(ctx, coverage.Query{Group: c.Group, Limit: summaryRows})
	if err != nil {
		c.Coverage.Failure = c.ask.Explain(err)
		return
	}
	c.Coverage.Report = r
	for _, gap := range r.Gaps {
		c.Coverage.Gaps = append(c.Coverage.Gaps, "The events that "+gap.Node+" has received may be missing: "+gap.Reason+".")
	}
}
