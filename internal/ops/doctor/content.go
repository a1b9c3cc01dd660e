package doctor

import (
	"context"
	"errors"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/feature/filecheck"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

// content validates client.keys and the agent.conf of each group. Other checks report
// files that can't be opened.
func (x *exam) content(context.Context) {
	const remedy = "Repair it, on the master if this is a worker."
	bad, err := keyadmin.Each(x.Home, func(agent.Key) {})
	if line, ok := errors.AsType[agent.LineError](err); ok {
		x.fail(remedy, "%s is broken: %s.", layout.Keys, line).about(thisNode, brokenFile(layout.Keys)...)
	} else if len(bad) > 0 {
		x.warn(remedy, "%s has lines that are skipped; the first is %s.", layout.Keys, bad[0])
	}
	for name, err := range filecheck.BrokenAgentConfs(x.Home) {
		x.fail(remedy, "%s is broken: %s.", name, err).about(thisNode, brokenFile(name)...)
	}
}

// brokenFile returns the names of the conditions about a broken synchronised file.
func brokenFile(name string) []string {
	return []string{"broken-file-held:" + name, "broken-file-received:" + name}
}
