package filesync

import (
	"strings"
	"testing"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
)

func treeWithKeys(t *testing.T, keys string) *manifest.Manifest {
	t.Helper()
	m, err := manifest.New([]manifest.Entry{
		{Path: layout.Keys, Digest: manifest.DigestOf([]byte(keys)), Size: int64(len(keys))},
		{Path: "etc/rules/local_rules.xml"},
	})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestShrinkGuard_KeysThatAreLost(t *testing.T) {
	all := strings.Repeat("001 web01 any 0123456789abcdef\n", 10)
	removed := false
	g := &shrinkGuard{ratio: 0.5, accepted: treeWithKeys(t, all), keysRemoved: func() bool { return removed }}
	for _, step := range []struct {
		keys    string
		removed bool // the agents were removed on purpose
		want    string
	}{
		{all[:len(all)/5], false, ""}, // losing keys isn't suspicious unless the file becomes empty
		{"", true, ""},
		{"", false, "has become empty"},
		{all[:len(all)/10], false, "most of its keys are still missing"},
		{all[:len(all)/10], true, ""},
		{all[:len(all)*3/5], false, ""},
		{all, false, ""},
	} {
		removed = step.removed
		if got := g.keysSuspicion(treeWithKeys(t, step.keys)); !strings.Contains(got, step.want) || (got == "") != (step.want == "") {
			t.Errorf("%d bytes, removed %v: %q, want %q", len(step.keys), step.removed, got, step.want)
		}
	}
}
