// Package e2e has the helpers of the end-to-end tests, which are in the folder e2e at the root.
//
// A test gets its nodes in one of two ways. StartCluster runs each node as a process, a copy
// of the test binary, which the test can kill and send commands to. apitest.Start and StartElection
// run the nodes inside the test, which is cheaper.
//
// Tests mostly wait, so they call t.Parallel, unless they change the state of the process.
package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/api/access/password"
	"testudo/internal/cli"
	"testudo/internal/testkit/clockshift"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/testlog"
)

// SoakVariable sets the duration of TestSoak.
const SoakVariable = "TESTUDO_SOAK"

// Setup prepares the process in TestMain, and returns the tests to run. If the binary is called
// "testudo", Setup runs that program instead, and exits.
func Setup(m *testing.M) testlog.M {
	password.Default = password.Cheap
	if filepath.Base(os.Args[0]) == "testudo" {
		if err := clockshift.Follow(); err != nil {
			panic(err)
		}
		os.Exit(cli.Main(os.Args, cli.Streams{Out: os.Stdout, Err: os.Stderr}))
	}
	if os.Getenv(SoakVariable) == "" { // a soak needs a real disk, and copes with midnight
		long.UseMemory()
		long.AvoidMidnight()
	}
	long.Parallel(long.Pick(6, 3))
	return testlog.Compacting(m)
}
