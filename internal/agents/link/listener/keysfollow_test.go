package listener

import (
	"log/slog"
	"os"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestKeyTable_FollowsARemovalJustBeforeTheFileBreaks(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	check.Must(t, err, root.Mkdir("etc", 0o750), root.WriteFile(layout.Keys, []byte("001 a any aa\n002 b any bb\n"), 0o640))
	defer root.Close()
	keys := newKeyTable(Config{Home: root, Log: slog.New(slog.DiscardHandler)})
	keys.follow()
	if keys.byID([]byte("001")) == nil {
		t.Fatal("agent 001 is unknown")
	}
	for _, text := range []string{"002 b any bb\n", "\xff\xfe0\x00"} {
		check.Must(t, root.WriteFile(layout.Keys, []byte(text), 0o640))
		keys.table.Refresh()
	}
	keys.follow()
	if keys.byID([]byte("001")) != nil || keys.byID([]byte("002")) == nil {
		t.Error("want only agent 002")
	}
}
