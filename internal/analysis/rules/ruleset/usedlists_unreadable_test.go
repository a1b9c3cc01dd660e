package ruleset

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestListUses_AnUnreadableListIsNotDeleted(t *testing.T) {
	home := t.TempDir()
	const unreadable = layout.ListsDir + "/bad-hosts"
	path := filepath.Join(home, unreadable)
	check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750), os.Symlink(path, path))
	uses := ListUses{paths: []string{unreadable, layout.ListsDir + "/deleted"}}
	if got := uses.find(home, nil); !slices.Equal(got, []string{unreadable}) {
		t.Errorf("got %q", got)
	}
}
