package cluster

import (
	"archive/zip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"testudo/internal/feature/confighistory"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

const (
	publishedFile = layout.SigmaDir + "/from-url/rules/published.yml"
	publishedRule = `title: Published in release %d
level: high
status: stable
logsource: {product: linux, service: sshd}
detection: {words: [published-word], condition: words}
`
)

// sigmaPublisher serves numbered releases of one Sigma rule, for TestFailover_CountriesAndNetworks.
type sigmaPublisher struct {
	t       *testing.T
	url     string
	release atomic.Int32
}

func startSigmaPublisher(t *testing.T) *sigmaPublisher {
	p := &sigmaPublisher{t: t}
	p.release.Store(1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		archive := zip.NewWriter(w)
		defer archive.Close()
		member, _ := archive.Create("rules/published.yml")
		fmt.Fprintf(member, publishedRule, p.release.Load())
	}))
	t.Cleanup(server.Close)
	p.url = server.URL
	return p
}

// updateAndRollBack leaves the cluster with release 1, after a rollback of release 2.
func (p *sigmaPublisher) updateAndRollBack(c e2e.Election, master, worker *apitest.Node) {
	c.WaitContent(publishedFile, "release 1", true, worker)
	p.release.Store(2)
	c.WaitContent(publishedFile, "release 2", true, worker)

	client, paths := ctl.New(master.Home), []string{layout.SigmaDir}
	var report confighistory.Report
	var err error
	c.Wait("the rollback", func() bool { // it is refused until the update has ended
		report, err = client.History(p.t.Context(), confighistory.Request{Op: confighistory.OpRollback, Paths: paths})
		return err == nil
	})
	if !strings.Contains(fmt.Sprint(report.Notes), "until its URL has another release") {
		p.t.Errorf("the rollback doesn't say how long it lasts: %+v", report)
	}
	report, err = client.History(p.t.Context(), confighistory.Request{Op: confighistory.OpList, Paths: paths})
	check.Must(p.t, err)
	if update := report.Entries[1]; update.By.Kind != confighistory.ByDownload || update.Note != "Sigma rules from "+p.url {
		p.t.Errorf("the history doesn't name the update: %+v", report)
	}
	c.WaitContent(publishedFile, "release 1", true, worker)
}

// wantNextRelease checks that the rollback still holds, and that release 3 raises alerts on the worker.
func (p *sigmaPublisher) wantNextRelease(c e2e.Election, master, worker *apitest.Node) {
	c.Wait("the new master knows of the rollback", func() bool {
		reports, _ := ctl.New(master.Home).Why(p.t.Context(), master.Name)
		return strings.Contains(fmt.Sprint(reports), "as a rollback left them")
	})
	if text, _ := os.ReadFile(filepath.Join(worker.Home, publishedFile)); !strings.Contains(string(text), "release 1") {
		p.t.Errorf("the rollback is undone: %s", text)
	}
	p.release.Store(3)
	conn := e2e.DialEvents(p.t, worker.Home)
	defer conn.Close()
	c.Wait("an alert of release 3", func() bool {
		fmt.Fprint(conn, "1:/var/log/auth.log:Jan  1 00:00:00 host sshd[1]: published-word")
		return strings.Contains(worker.Read(layout.AlertsJSON), "Published in release 3")
	})
}
