package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// A worker keeps an early event until it has the master's rule. Once it is revoked, it takes no
// agents, even after a restart without a master.
func TestReady_FromJoinToRevocation(t *testing.T) {
	t.Parallel()
	f := e2e.NewCluster(t, localcluster.Options{Workers: 1, Join: true})
	master, worker := f.Master(), f.Workers()[0]
	e2e.Put(t, master, "etc/rules/shop.xml",
		`<group name="shop,"><rule id="109001" level="9"><match>order failed</match><description>Order</description></rule></group>`)
	check.Must(t, worker.Start())
	e2e.SendEvent(t, worker, "1:shop:order failed early")
	check.Must(t, master.Start())
	check.Must(t, worker.WaitReady(e2e.Within(t, time.Minute)))
	e2e.AwaitText(t, f.Workers(), "logs/alerts/alerts.json", "order failed early")

	isClosed := func() bool {
		state, _ := worker.Get(t.Context(), "/status")
		_, notReady := worker.Get(t.Context(), "/readyz")
		return strings.Contains(string(state), "node-revoked") && notReady != nil && !e2e.CanDial("tcp", worker.AgentAddress())
	}
	e2e.MustRun(t, master, "ctl", "forget", worker.Name)
	check.Eventually(t, "that the revoked node closes", isClosed)
	check.Must(t, master.Kill())
	check.Must(t, worker.Kill())
	check.Must(t, worker.Start())
	check.Eventually(t, "that it stays closed", isClosed)
}

// A standby that was down at its revocation still finds itself among the members in its log.
func TestReady_RevokedStandbyIsNotPromoted(t *testing.T) {
	t.Parallel()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1, Masters: 2, Join: true})
	master, standby := f.Nodes()[0], f.Nodes()[1]
	check.Must(t, standby.Kill())
	e2e.MustRun(t, master, "ctl", "forget", standby.Name)
	check.Must(t, standby.Start())
	awaitInStatus(t, standby, "node-revoked", true)
	out := e2e.RunInProcess("ctl", "masters", "promote", "--force", "--yes", "--home", standby.Home)
	if !strings.Contains(out, "can't be promoted") {
		t.Errorf("the promotion says: %s", out)
	}
	out = e2e.RunInProcess("doctor", "--home", standby.Home)
	if strings.Contains(out, "Still works") {
		t.Errorf("doctor says: %s", out)
	}
}
