package need

import (
	"fmt"
	"path/filepath"
	"testing"
)

// fakeT records why a test would be skipped.
type fakeT struct {
	testing.TB
	skipped string
}

func (f *fakeT) Skipf(format string, args ...any) { f.skipped = fmt.Sprintf(format, args...) }

func TestRequire(t *testing.T) {
	f := &fakeT{TB: t}
	n := &Need{remedy: "install them", find: programs("sh", "cat")}
	if path := n.Require(f); filepath.Base(path) != "sh" || f.skipped != "" {
		t.Errorf("got %q, skipped with %q; want the path of sh", path, f.skipped)
	}
	n.find = programs("sh", "no-such-tool")
	n.Require(f)
	if f.skipped != "no program no-such-tool; install them" {
		t.Errorf("skipped with %q", f.skipped)
	}
}

func TestFindRecordings_RelativeToTheRepository(t *testing.T) {
	t.Setenv(RecordingsVariable, "internal/testkit")
	want, _ := filepath.Abs("..")
	if got, err := findRecordings(); got != want || err != nil {
		t.Errorf("got %q, %v, want %q", got, err, want)
	}
}
