//go:build interop

package interop

import (
	"fmt"
	"sync"
	"testing"

	"testudo/internal/testkit/keyhistory"
)

// enrolling returns p with enrolment enabled on all nodes.
func enrolling(p plan) plan {
	p.enrols = true
	return p
}

// Testudo's and Wazuh's enrolment clients both work at masters and workers of both
// implementations. In a Wazuh installation, wazuh-authd runs beside the node and
// reaches the master through the cluster.
func TestEnrolment(t *testing.T) {
	each(t, testEnrolment, enrolling(mixedUnder(ours)), enrolling(mixedUnder(theirs)), enrolling(inInstallations(ours)), enrolling(inInstallations(theirs)))
}

func TestReleases_Enrolment(t *testing.T) {
	each(t, testEnrolment, enrolling(mixedUnder(ours)).of("4.14"), enrolling(mixedUnder(theirs)).of("4.14"),
		enrolling(inInstallations(ours)).of("4.14"), enrolling(inInstallations(theirs)).of("4.14"))
}

func testEnrolment(t *testing.T, p plan) {
	s := newEnrolTest(newCluster(t, p))
	number := 0
	var some []keyhistory.Entry
	for _, n := range s.nodes() {
		s.checkRefusedLines(n)
		for _, e := range enrolClients() {
			number++
			s.exercise(e, n, number)
			some = append(some, s.accepted(e, n, enrolRequest{name: fmt.Sprintf("some-%d", number)}))
		}
	}
	for i, n := range []int{0, 2, 4} { // for each node, remove one of its agents and replace another
		s.administrate(some[n], some[n+1])
		s.accepted(enrolClients()[i%2], s.nodes()[i], enrolRequest{name: some[n].Name})
	}
	s.verdict()
	s.checkGroups(s.master)
	s.verify()
}

// Many agents enrol concurrently at all nodes. Wazuh's server handles them one at a
// time.
func TestEnrolment_ManyAtOnce(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		s := newEnrolTest(newCluster(t, p))
		s.atOnce = true
		const atOnce, each = 15, 4
		var all sync.WaitGroup
		for _, n := range s.nodes() {
			for i := range atOnce {
				all.Go(func() {
					for j := range each {
						s.accepted(enrolClients()[0], n, enrolRequest{name: fmt.Sprintf("%s-%02d-%d", n.name, i, j)})
					}
				})
			}
		}
		all.Wait()
		s.verdict()
		s.verify()
	}, enrolling(mixedUnder(ours)), enrolling(mixedUnder(theirs)))
}

// While the master's wazuh-authd restarts, workers of both implementations keep
// retrying, and their agents get keys.
func TestEnrolment_ServerAway(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		s := newEnrolTest(newCluster(t, p))
		s.explain(
			explanation{"our worker", `\[Enrolment\] Forwarding (a registration to the master failed|registrations to the master works again)`, "the server is away"},
			explanation{"", `\[Master\] \[SendSync\] Error in SendSync \(parameters`, "the server is away"},
		)
		s.master.stopAuthd()
		var waiting sync.WaitGroup
		for _, w := range s.workers {
			waiting.Go(func() { s.accepted(enrolClients()[0], w, enrolRequest{name: "patient-" + w.name}) })
		}
		for range 40 { // wait two seconds
			pause()
		}
		s.master.startAuthd()
		waiting.Wait()
		s.verdict()
		s.verify()
	}, enrolling(mixedUnder(theirs)))
}
