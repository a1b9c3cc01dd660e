package forward

import (
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestLoadPositions_UnreadableDirectoryKeepsAllFiles(t *testing.T) {
	const file = "logs/alerts/2020/Jan/ossec-alerts-02.json"
	home := t.TempDir()
	if got := LoadPositions(home).WaitingFor(file); got != nil {
		t.Errorf("without destinations, the file waits for %q", got)
	}
	dir := filepath.Join(home, layout.NotifyPositions)
	check.Must(t, os.MkdirAll(filepath.Dir(dir), 0o750), os.Symlink(dir, dir))
	if LoadPositions(home).WaitingFor(file) == nil {
		t.Error("the file may be deleted although the positions are unknown")
	}
}
