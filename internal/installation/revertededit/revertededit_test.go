package revertededit

import (
	"os"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestPending_EndsOnceSettled(t *testing.T) {
	const dir = layout.UndoneDir + "/1"
	for name, test := range map[string]struct {
		fault  string
		settle func(*os.Root) error
	}{
		"copy deleted":     {"", func(h *os.Root) error { return h.Remove(dir + "/a") }},
		"edit repeated":    {"", func(h *os.Root) error { return h.WriteFile("a", []byte("new"), 0o600) }},
		"too old":          {"", func(h *os.Root) error { return h.Chtimes(dir+"/"+noticeName, time.Time{}, time.Now().Add(-2*lifetime)) }},
		"file saved again": {"typo", func(h *os.Root) error { return h.Chtimes("a", time.Time{}, time.Now().Add(time.Hour)) }},
	} {
		home, err := os.OpenRoot(t.TempDir())
		check.Must(t, err)
		t.Cleanup(func() { home.Close() })
		check.Must(t, home.MkdirAll(dir, 0o750))
		check.Must(t, home.WriteFile("a", []byte("old"), 0o600), home.WriteFile(dir+"/a", []byte("new"), 0o600))
		check.Must(t, Notice{Dir: dir, Files: []string{"a"}, Fault: test.fault}.Post(home))
		if got := Describe(Pending(home)); got != "a is saved as "+dir+"/a" {
			t.Errorf("%s: before: %q", name, got)
		}
		check.Must(t, test.settle(home))
		after := Pending(home)
		check.Must(t, home.Remove("a"))
		if later := Pending(home); after != nil || later != nil {
			t.Errorf("%s: after: %v; after a later change: %v", name, after, later)
		}
	}
}
