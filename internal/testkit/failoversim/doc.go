// Package failoversim tests the election of the master, and the stream of changes to its workers,
// in virtual time. It has only tests.
//
// Each seed runs two, three or five nodes and a plain worker in one testing/synctest bubble. A
// node has a real home and a real replica, and while it holds the lease, the real stores of
// keys, groups, files and users. The others follow it through the real exchanges. Clients make
// changes at the master and at deposed masters, while faults hit the network, the disks and the
// nodes, and an operator promotes, clones and rolls back nodes. Afterwards the history must be
// linearisable, and all ledgers and homes must be equal.
//
// Two seeds in three have small limits, so that the journals of changes overflow and a repair takes
// many pieces. In one of five, the plain worker stays away for a day.
//
// The tests run a few seeds. To run others:
//
//	TESTUDO_SEEDS=1-1000 go test -v -timeout 2h -run TestSeeds ./internal/testkit/failoversim
//
// A seed reproduces the cluster and its faults, but not the order of goroutines or raft's
// random timeouts. So a failing run saves its history and logs in a directory, and prints
// the path.
package failoversim
