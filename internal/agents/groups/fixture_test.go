package groups

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	goleak.VerifyTestMain(m)
}

// fixture is a temporary installation directory with a Builder.
type fixture struct {
	t      testing.TB
	dir    string
	root   confine.Dir
	source *combinationSource
	health *status.Board
	*Builder
}

func newFixture(t testing.TB) *fixture {
	t.Helper()
	w := &fixture{t: t, dir: t.TempDir(), source: &combinationSource{}, health: status.NewBoard()}
	for _, dir := range []string{layout.SharedDir + "/default", "var"} {
		if err := os.MkdirAll(filepath.Join(w.dir, dir), 0o770); err != nil {
			t.Fatal(err)
		}
	}
	root, err := confine.Open(w.dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	w.root = root
	w.Builder = NewBuilder(Config{Home: root, Source: w.source, Log: slog.New(slog.DiscardHandler), Health: w.health})
	w.shrinkWait = 0
	return w
}

func (w *fixture) path(name string) string { return filepath.Join(w.dir, name) }

// put writes a file, creating its parent directories.
func (w *fixture) put(name, text string) {
	w.t.Helper()
	name = w.path(name)
	if err := os.MkdirAll(filepath.Dir(name), 0o770); err != nil {
		w.t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o660); err != nil {
		w.t.Fatal(err)
	}
}

func (w *fixture) read(name string) string {
	data, err := os.ReadFile(w.path(name))
	if err != nil {
		return "(" + filepath.Base(err.Error()) + ")"
	}
	return string(data)
}

func (w *fixture) scan() Result {
	w.t.Helper()
	r, err := w.Scan(context.Background())
	if err != nil {
		w.t.Fatal(err)
	}
	return r
}

func md5Of(text string) string {
	sum := md5.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

// combinationSource is a fake Source with small pages.
type combinationSource struct {
	mu    sync.Mutex
	texts []string
	err   error
	asked int
	page  int // rows per page; default 2
}

func (c *combinationSource) set(texts ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.texts = texts
}

func (c *combinationSource) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.asked
}

func (c *combinationSource) DistinctGroups(_ context.Context, after string) ([]byte, bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asked++
	type row struct {
		Group string `json:"group"`
		Hash  string `json:"group_hash"`
	}
	rows := []row{}
	for _, text := range c.texts {
		if hash := agent.GroupHash(text); hash > after {
			rows = append(rows, row{text, hash})
		}
	}
	slices.SortFunc(rows, func(a, b row) int { return strings.Compare(a.Hash, b.Hash) })
	size := max(c.page, 2)
	more := len(rows) > size
	if more {
		rows = rows[:size]
	}
	page, err := json.Marshal(rows)
	if c.err != nil {
		err = c.err
	}
	return page, more, err
}
