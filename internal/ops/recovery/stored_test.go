package recovery

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/platform/objectstore"
	"testudo/internal/testkit/check"
)

func TestNewest_RefusesABackupOfTheFuture(t *testing.T) {
	dir := t.TempDir()
	add := func(days int) string {
		name := "testudo-m-master-0123abcd-" + time.Now().UTC().AddDate(0, 0, days).Format(storedTime) + ".tar.gz"
		check.Must(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		return name
	}
	folder, _, err := OpenFolder(objectstore.Config{URL: "file://" + dir})
	check.Must(t, err)
	defer folder.Close()
	add(-1)
	want := add(0)
	if got, err := folder.Newest(t.Context()); err != nil || got.Name != want {
		t.Errorf("got %v, %v", got, err)
	}
	add(365)
	if _, err := folder.Newest(t.Context()); err == nil || !strings.Contains(err.Error(), "probably file://"+filepath.Join(dir, want)) {
		t.Errorf("got %v", err)
	}
}
