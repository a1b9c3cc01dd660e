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

// reference is the environment variable that names the directory of Wazuh's programs.
const reference = "TESTUDO_REFERENCE_HOME"

// needReference returns the reference directory, or skips the test if it isn't set.
func needReference(t *testing.T) string {
	t.Helper()
	dir := os.Getenv(reference)
	if dir == "" {
		t.Skip("no real node here: " + reference + " is not set")
	}
	return dir
}
