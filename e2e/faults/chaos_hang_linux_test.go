package faults

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/stall"
)

// hangDisk makes a node's probe of its disk hang, and its log too.
func hangDisk(t *testing.T, n *localcluster.Node) (thaw func()) {
	probe := stall.File(t, filepath.Join(n.Home, "queue", layout.DiskProbe))
	log := stall.File(t, filepath.Join(n.Home, layout.ClusterLog))
	return func() {
		probe()
		log()
	}
}

// awaitPages waits until the node answers /status, and /readyz and /healthz have the wanted result.
func awaitPages(t *testing.T, n *localcluster.Node, isWell bool) {
	t.Helper()
	check.Within(t, e2e.Patience, func() string {
		for path, want := range map[string]bool{"/status": true, "/readyz": isWell, "/healthz": isWell} {
			if body, err := n.Get(t.Context(), path); !json.Valid(body) || (err == nil) != want {
				return fmt.Sprintf("%s: %v: %s", path, err, body)
			}
		}
		return ""
	})
}

func awaitHealthAlert(t *testing.T, f *localcluster.Cluster, summary string) {
	t.Helper()
	check.Eventually(t, "the alert "+summary, func() bool {
		return slices.ContainsFunc(f.Nodes(), func(n *localcluster.Node) bool {
			return strings.Contains(e2e.ReadFile(n, layout.AlertsDir+"/alerts.json"), summary)
		})
	})
}

// The disk of an elected master hangs. The node hands over and sends its agents away, and the others
// say why. Afterwards all is well, and each event has arrived once. Then the new master's address
// leads to a standby, and that master hands over too.
func TestHang_MasterGivesUpItsRoleAndItsAgents(t *testing.T) {
	t.Parallel()
	ports := map[string]*proxy{}
	f := e2e.StartCluster(t, localcluster.Options{
		Workers: 2, Masters: 3, Join: true, BeforeJoin: enableArchives,
		Publish: func(n *localcluster.Node) string {
			address := fmt.Sprint("127.0.0.2:", n.ElectionPort)
			ports[n.Name] = newProxyAt(t, address)
			ports[n.Name].leadTo(n.ElectionAddress())
			return address
		},
	})
	check.Must(t, f.WaitMembers(e2e.Within(t, e2e.Patience)))
	hung, others := e2e.ElectedMaster(t, f), f.Workers()
	finish := sendNumberedEvents(t, f, agentAddress(hung), agentAddress(others[0]), agentAddress(others[1]))

	thaw := hangDisk(t, hung)
	awaitPages(t, hung, false)
	next := e2e.ElectedMaster(t, f, hung)
	for _, n := range others {
		awaitStatus(t, n, hung.Name+": A write to "+hung.Home+" hasn't returned")
	}
	awaitHealthAlert(t, f, hung.Name+": The node's disk hangs")
	awaitAgents(t, f, func(counts []int) bool { return counts[slices.Index(f.Nodes(), hung)] == 0 })
	thaw()
	awaitPages(t, hung, true)
	finish()
	awaitStatus(t, next, "Everything is well.")

	cutOff := e2e.ElectedMaster(t, f)
	port := ports[cutOff.Name]
	port.leadTo(f.Workers()[0].ElectionAddress())
	port.cut(false)
	last := e2e.ElectedMaster(t, f, cutOff)
	awaitStatus(t, last, "(another node answers there)")
	awaitStatus(t, last, "the other members don't reach it at "+port.listener.Addr().String())
	port.leadTo(cutOff.ElectionAddress())
	port.cut(false)
	awaitStatus(t, last, "Everything is well.")
}

// A fixed master can't write the alert about its own disk, so a worker raises one.
func TestHang_AWorkerReportsItsFixedMaster(t *testing.T) {
	t.Parallel()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1})
	hangDisk(t, f.Master())
	awaitPages(t, f.Master(), false)
	e2e.AwaitText(t, f.Workers(), layout.AlertsDir+"/alerts.json", "A write to "+f.Master().Home)
	check.Eventually(t, "that the agents' port is closed", func() bool { return !e2e.CanDial("tcp", agentAddress(f.Master())) })
}
