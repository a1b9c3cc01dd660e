package filetree

import (
	"os"
	"strings"
	"testing"

	"testudo/internal/files/manifest"
	"testudo/internal/testkit/check"
)

// Apply doesn't follow a link even if its target is inside the root, doesn't block on a
// FIFO, and doesn't remove an empty directory when asked to remove a file. A plain
// os.Root would do all three.
func TestApply_IsStricterThanRoot(t *testing.T) {
	h := newHome(t).write("etc/rules/real/a", "1").remove("etc/lists")
	h.link("real", "etc/rules/link")
	h.fifo("etc/lists")
	check.Must(h.t, os.Mkdir(h.path("etc/rules/empty"), 0o770))
	stage, err := h.open().NewStage("queue/cluster/x")
	check.Must(h.t, err)
	defer stage.Close()
	_, err = stage.Put("etc/lists/l", strings.NewReader(""))
	check.Must(h.t, err)
	done, err := stage.Apply(t.Context(), manifest.Difference{
		Missing: []manifest.Entry{{Path: "etc/lists/l", ItemKey: "etc/lists/", Digest: manifest.DigestOf(nil)}},
		Extra:   []manifest.Entry{{Path: "etc/rules/empty", ItemKey: "etc/rules/"}, {Path: "etc/rules/link/a", ItemKey: "etc/rules/"}},
	})
	check.Must(h.t, err)
	wantProblems(t, done.Problems, "etc/lists/l: not a directory")
	if done.Removed != 0 || !h.exists("etc/rules/real/a") || !h.exists("etc/rules/empty") {
		t.Errorf("removed too much: %+v", done)
	}
}
