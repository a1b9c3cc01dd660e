package filestate

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"testudo/internal/files/manifest"
)

// Whether the store writes only a snapshot's changes or all of it, queries must return its rows.
func TestSet_ManifestsMatchModel(t *testing.T) {
	s := mustOpen(t, newPath(t))
	s.pageRows = 3
	nodes := []string{"master", "w1", "w2"}
	rapid.Check(t, func(rt *rapid.T) {
		for _, node := range nodes {
			s.Forget(node)
		}
		s.SetNode(NodeState{Node: "master", Role: "master", Connected: true})
		files, model := manifest.Empty(), map[string]map[string]Row{}
		for range 20 {
			node, edits, others := rapid.SampledFrom(nodes).Draw(rt, "node"), manifest.Edits{}, []Row(nil)
			for range rapid.SampledFrom([]int{0, 0, 1, 1, 5}).Draw(rt, "changes") {
				file, content := rapid.StringMatching(`[a-h]`).Draw(rt, "file"), rapid.StringMatching(`[xyz]?`).Draw(rt, "content")
				edits[file] = nil
				if content != "" {
					edits[file] = &manifest.Entry{Path: file, Digest: digest(content)}
				}
			}
			files, model[node] = files.With(edits), map[string]Row{}
			for _, e := range files.Entries() {
				model[node][e.Path] = synchronized(e)
			}
			if state := rapid.SampledFrom([]State{"", "", "", Pending, Failed, ToBeDeleted}).Draw(rt, "state"); state != "" {
				others = []Row{{File: rapid.StringMatching(`[a-h]`).Draw(rt, "other"), State: state}}
				model[node][others[0].File] = others[0]
			}
			s.Set(node, files, slices.Values(others))
			mustFlush(t, s)
			counts, _ := s.Counts(t.Context())
			for n, want := range model {
				got := map[string]Row{}
				for _, r := range readAll(t, cursor{db: s.database(), filter: Filter{Node: n}, size: 2}) {
					r.Node, r.Since = "", time.Time{}
					got[r.File] = r
					counts[n][r.State]--
				}
				if !maps.Equal(want, got) || slices.ContainsFunc(States(), func(state State) bool { return counts[n][state] != 0 }) {
					rt.Fatalf("%s: counts are off by %v\n%s", n, counts[n], cmp.Diff(want, got))
				}
			}
		}
	})
}
