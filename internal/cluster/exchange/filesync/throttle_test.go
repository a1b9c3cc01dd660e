package filesync

import (
	"context"
	"io"
	"iter"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
)

// growing is a Tree with one file that grows at each scan.
type growing struct {
	Tree
	size  int64
	scans int
}

func (g *growing) Scan(context.Context) (*filetree.Scan, error) {
	g.scans++
	g.size++
	m, err := manifest.New([]manifest.Entry{{Path: "etc/client.keys", ItemKey: "etc/", Size: g.size}})
	return &filetree.Scan{Manifest: m, HashedBytes: g.size}, err
}

func (*growing) Watch(ctx context.Context, changed chan<- struct{}) error {
	return restlessTree{every: 2 * settleDelay, span: time.Hour}.Watch(ctx, changed)
}

func (*growing) Invalidate(...string) {}

type noStates struct{}

func (noStates) Set(string, *manifest.Manifest, iter.Seq[filestate.Row]) {}
func (noStates) SetNode(filestate.NodeState)                             {}
func (noStates) Epoch() uint64                                           { return 0 }

// Small changes trigger a scan at once. A large file that keeps changing is scanned
// less often, but at least once a second.
func TestLocalTree_ThrottlesLargeChanges(t *testing.T) {
	for name, c := range map[string]struct {
		size  int64
		scans int // number of scans expected in ten seconds
	}{
		"a rule": {2 << 10, 100}, "8 MiB": {8 << 20, 19}, "1 GiB": {1 << 30, 10},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tree := &growing{size: c.size}
				log := slog.New(slog.NewTextHandler(io.Discard, nil))
				l := NewMaster(MasterConfig{Recalculate: time.Hour, Watch: true, States: noStates{}, Home: emptyHome(t), Log: log}, tree, nil).local
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				defer cancel()
				if err := l.run(ctx); err != nil {
					t.Fatal(err)
				}
				if tree.scans < c.scans*9/10 || tree.scans > c.scans*11/10+1 {
					t.Errorf("scanned %d times in ten seconds, want about %d", tree.scans, c.scans)
				}
			})
		})
	}
}

func emptyHome(t *testing.T) *os.Root {
	t.Helper()
	home, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { home.Close() })
	return home
}
