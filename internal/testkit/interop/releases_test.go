package interop

import (
	"path/filepath"
	"testing"
)

// of returns the plan with other releases: see plan.releases.
func (p plan) of(releases ...string) plan {
	p.releases = releases
	return p
}

// reference returns the directory of the programs for the node with the given index, or
// skips the test.
func (p plan) reference(t *testing.T, index int) string {
	t.Helper()
	if p.releases == nil {
		return needReference(t)
	}
	return needRelease(t, p.releases[min(index, len(p.releases)-1)])
}

// version returns the full version of the node's release, such as "4.14.7".
func (n *node) version() string {
	if n.cluster.plan.releases == nil {
		return "4.7.5"
	}
	return filepath.Base(filepath.Dir(n.programs))
}
