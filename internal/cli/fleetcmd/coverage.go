package fleetcmd

import (
	"cmp"
	"fmt"
	"slices"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/platform/screen"
)

// isIncomplete reports whether an answer suffers from a fault in the cluster, or leaves out an agent
// that the query names. Most fleets have some agents that can never be scanned, so these don't count.
func isIncomplete(c *fleetapi.Coverage, query fleetapi.Query) bool {
	lacksAgent := slices.ContainsFunc(c.Lacks, func(l fleetapi.Lack) bool { return !l.IsPartial })
	return c.IsPending || c.IsImpaired || lacksAgent && len(query.Agents) > 0
}

// describe returns the lines that say what an answer hides and lacks, and how old its feeds are.
func describe(c *fleetapi.Coverage, shown fleetapi.Status) (lines []string) {
	covers := "The answer covers"
	if c.Counts != nil {
		covers = "Scanned"
	}
	if c.Counts != nil && c.Covered > 0 {
		lines = append(lines, describeCounts(c.Counts, shown))
	}
	lines = append(lines, fmt.Sprintf("%s %d of %s.", covers, c.Covered, screen.Plural(c.Agents, "agent")))
	return append(lines, c.Sentences()...)
}

func describeCounts(c *fleetapi.Counts, shown fleetapi.Status) string {
	text := fmt.Sprintf("Findings: %d fixable, %d unfixed, %d unimportant, %d accepted.", c.Fixable, c.Unfixed, c.Unimportant, c.Accepted)
	all := c.Fixable + c.Unfixed + c.Unimportant + c.Accepted
	byStatus := map[fleetapi.Status]int{
		fleetapi.Fixable: c.Fixable, fleetapi.Unfixed: c.Unfixed, fleetapi.Unimportant: c.Unimportant, fleetapi.Accepted: c.Accepted,
		fleetapi.AnyStatus: all,
	}
	if hidden := all - byStatus[cmp.Or(shown, fleetapi.Fixable)]; hidden > 0 {
		text += fmt.Sprintf(" This hides %d of them; --all shows all.", hidden)
	}
	return text
}
