//go:build interop

package interop

import (
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"testing"

	"testudo/internal/cli"
	"testudo/internal/testkit/need"
)

// When the test binary is started under one of these names, it runs Testudo instead of
// the tests.
const (
	program  = "testudo"
	replaced = "wazuh-clusterd"
	tool     = "cluster_control"
)

// clusters is the minimum number of clusters that run in parallel, unless -parallel is
// set.
const clusters = 4

func TestMain(m *testing.M) {
	if name := filepath.Base(os.Args[0]); slices.Contains([]string{program, replaced, tool}, name) {
		os.Exit(cli.Main(os.Args, cli.Streams{Out: os.Stdout, Err: os.Stderr}))
	}
	flag.Parse()
	// The nodes are mostly idle, so more clusters than CPUs can run at once.
	if at := flag.Lookup("test.parallel"); at.Value.String() == at.DefValue && runtime.GOMAXPROCS(0) < clusters {
		if err := flag.Set("test.parallel", strconv.Itoa(clusters)); err != nil {
			panic(err)
		}
	}
	os.Exit(m.Run())
}

// needRelease returns the reference directory of a release such as "4.14", with any patch
// number, or skips the test if there is none.
func needRelease(t *testing.T, minor string) string {
	t.Helper()
	releases := need.Releases.Require(t)
	found, _ := filepath.Glob(filepath.Join(releases, minor+".*", "home"))
	if len(found) == 0 {
		need.Releases.Skip(t, releases+" lacks "+minor)
	}
	return found[0]
}
