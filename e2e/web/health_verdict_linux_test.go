package web

import (
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"html"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// healthFault is a fault of a cluster with the master m and the worker w. It ends with the test.
type healthFault struct {
	name      string
	condition string
	onPage    string
	cause     func(t *testing.T, m, w *localcluster.Node)
}

// replaceFile changes or creates a file until the test ends.
func replaceFile(t *testing.T, n *localcluster.Node, path string, edit func(old string) string) {
	full := filepath.Join(n.Home, path)
	old, missing := os.ReadFile(full)
	check.Must(t, os.WriteFile(full, []byte(edit(string(old))), 0o640))
	t.Cleanup(func() {
		if missing != nil {
			check.Must(t, os.Remove(full))
		} else {
			check.Must(t, os.WriteFile(full, old, 0o640))
		}
	})
}

func appending(text string) func(string) string {
	return func(old string) string { return old + text }
}

// endTomorrow replaces a self-signed certificate with one that ends in a day.
func endTomorrow(t *testing.T, n *localcluster.Node, file, key string) {
	pair, err := certificate.ReadPair(n.Home, file, key)
	check.Must(t, err)
	pair.Leaf.NotAfter = time.Now().Add(24 * time.Hour)
	der, err := x509.CreateCertificate(rand.Reader, pair.Leaf, pair.Leaf, pair.Leaf.PublicKey, pair.PrivateKey)
	check.Must(t, err)
	replaceFile(t, n, file, func(string) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	})
}

var healthFaults = []healthFault{
	{"a broken testudo.yaml", "settings-held", "testudo.yaml", func(t *testing.T, m, _ *localcluster.Node) {
		replaceFile(t, m, layout.Settings, appending("log: [\n"))
	}},
	{"a broken ossec.conf", "settings-held", "ossec.conf", func(t *testing.T, m, _ *localcluster.Node) {
		replaceFile(t, m, config.ConfPath, appending("<ossec_config><global>"))
	}},
	{"a broken api.yaml", "settings-held", "api.yaml", func(t *testing.T, m, _ *localcluster.Node) {
		replaceFile(t, m, config.APIConfPath, appending("port: [\n"))
	}},
	{"a broken rule file", "broken-file-held:etc/rules/broken.xml", "broken.xml has an error", func(t *testing.T, m, _ *localcluster.Node) {
		replaceFile(t, m, "etc/rules/broken.xml",
			appending(`<group name="a"><rule id="100901" level="3"><nonsense/></rule></group>`))
	}},
	{"a broken agent.conf", "broken-file-held:etc/shared/default/agent.conf", "of group default", func(t *testing.T, m, _ *localcluster.Node) {
		replaceFile(t, m, "etc/shared/default/agent.conf", appending("<agent_config>"))
	}},
	{"a worker's disk at 3 %", "disk-low:backup/db", "Little disk space", func(t *testing.T, _, w *localcluster.Node) {
		dir := filepath.Join(w.Home, layout.DatabaseBackupDir)
		e2e.MountTmpfs(t, dir, 1000)
		check.Must(t, os.Chmod(dir, 0o770))
		replaceFile(t, w, layout.DatabaseBackupDir+"/filler", appending(strings.Repeat("x", 970<<10)))
	}},
	{"a worker's certificate for enrolment", "certificate-expires:" + layout.EnrolCertificate, "expires on", func(t *testing.T, _, w *localcluster.Node) {
		endTomorrow(t, w, layout.EnrolCertificate, layout.EnrolPrivateKey)
	}},
	{"the master's certificate for the API", "api-certificate-expires", "expires on", func(t *testing.T, m, _ *localcluster.Node) {
		endTomorrow(t, m, config.APITLSDir+"/server.crt", config.APITLSDir+"/server.key")
	}},
	{"a worker's deleted identity", "start-blocked", identity.Path, func(t *testing.T, _, w *localcluster.Node) {
		path := filepath.Join(w.Home, identity.Path)
		check.Must(t, os.Rename(path, path+".away"))
		t.Cleanup(func() { check.Must(t, os.Rename(path+".away", path)) })
	}},
	{"a drained worker", "drained", "drained", func(t *testing.T, m, w *localcluster.Node) {
		e2e.MustRun(t, m, "ctl", "drain", w.Name)
		t.Cleanup(func() { e2e.RunInProcess("ctl", "undrain", w.Name, "--home", m.Home) })
	}},
	{"a webhook that fails for both nodes", "alerts-undelivered:integration chat", "deliver", func(t *testing.T, m, w *localcluster.Node) {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
		}))
		t.Cleanup(server.Close)
		replaceFile(t, m, config.ConfPath, appending("<ossec_config>"+webhookSection(server.URL)+"</ossec_config>"))
		for _, n := range []*localcluster.Node{m, w} {
			check.Eventually(t, n.Name+" can't deliver", func() bool {
				e2e.SendEvent(t, n, "1:test:tortoise")
				page, _ := n.Get(t.Context(), "/healthz")
				return strings.Contains(string(page), "alerts-undelivered")
			})
		}
	}},
	{"a frozen worker", "node-down", "doesn’t answer", func(t *testing.T, _, w *localcluster.Node) {
		check.Must(t, w.Signal(syscall.SIGSTOP))
		t.Cleanup(func() { check.Must(t, w.Signal(syscall.SIGCONT)) })
	}},
	{"a dead worker", "node-down", "Bring back", func(t *testing.T, _, w *localcluster.Node) { check.Must(t, w.Kill()) }},
}

// ownSettingsFaults are the faults of a cluster whose nodes keep their own settings.
var ownSettingsFaults = []healthFault{
	{"a worker's broken testudo.yaml", "settings-invalid", "testudo.yaml", func(t *testing.T, _, w *localcluster.Node) {
		replaceFile(t, w, layout.Settings, appending("log: [\n"))
	}},
	{"a worker's edit without a reload", "settings-unread", "ossec.conf", func(t *testing.T, _, w *localcluster.Node) {
		replaceFile(t, w, config.ConfPath, func(old string) string {
			return strings.Replace(old, "<log_alert_level>3", "<log_alert_level>4", 1)
		})
	}},
	{"a worker's damaged private key", "start-blocked", layout.EnrolPrivateKey, func(t *testing.T, _, w *localcluster.Node) {
		replaceFile(t, w, layout.EnrolPrivateKey, func(string) string { return "damaged" })
	}},
	{"keys that anyone may write", "file-unprotected:" + layout.Keys, "Any user", func(t *testing.T, m, _ *localcluster.Node) {
		check.Must(t, os.Chmod(filepath.Join(m.Home, layout.Keys), 0o642))
	}},
}

func TestVerdict_JoinedNodes(t *testing.T) { expectEachFaultOnce(t, true, healthFaults) }

func TestVerdict_SharedKey(t *testing.T) { expectEachFaultOnce(t, false, ownSettingsFaults) }

// expectEachFaultOnce checks that the page, status, status --url and doctor each report every fault, once.
func expectEachFaultOnce(t *testing.T, isJoined bool, faults []healthFault) {
	t.Parallel()
	f := e2e.StartWithRules(t, localcluster.Options{Workers: 1, Join: isJoined, API: true})
	m, w := f.Master(), f.Workers()[0]
	e2e.Put(t, m, "etc/rules/tortoise.xml", e2e.TortoiseRule)
	o := newObserver(t, f)
	for _, fault := range faults {
		t.Run(fault.name, func(t *testing.T) {
			o.await(t, nil, "status", "--home", m.Home)
			fault.cause(t, m, w)
			o.expectEverywhere(t, fault)
		})
	}
}

// observer asks a cluster for its problems, as users do.
type observer struct {
	m, w     *localcluster.Node
	page     *siteUser
	password string   // a file
	usual    []string // the problems that doctor finds without a fault, because of this machine
}

func newObserver(t *testing.T, f *localcluster.Cluster) *observer {
	o := &observer{m: f.Master(), w: f.Workers()[0], password: filepath.Join(t.TempDir(), "password")}
	check.Must(t, os.WriteFile(o.password, []byte(f.APIPassword()), 0o600))
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} // a fault replaces the certificate
	t.Cleanup(transport.CloseIdleConnections)
	o.page = logIn(t, o.m.APIURL(), transport, localcluster.APIUser, f.APIPassword())
	o.await(t, nil, "status", "--home", o.m.Home)
	for _, n := range f.Nodes() {
		found, _ := o.problems("doctor", "--problems", "--home", n.Home)
		o.usual = append(o.usual, found...)
	}
	return o
}

// problems returns the name of each problem that a command reports, or its text if it has none.
func (o *observer) problems(args ...string) (names []string, output string) {
	output = e2e.RunInProcess(append(args, "--json")...)
	var report struct {
		Problems, Findings []struct{ Name, Text string }
	}
	if err := json.Unmarshal([]byte(output), &report); err != nil {
		return []string{err.Error()}, output
	}
	for _, p := range slices.Concat(report.Problems, report.Findings) {
		if name := cmp.Or(p.Name, p.Text); !slices.Contains(o.usual, name) && !e2e.IsAboutMachine(name) {
			names = append(names, name)
		}
	}
	return names, output
}

func (o *observer) await(t *testing.T, want []string, args ...string) {
	t.Helper()
	var got []string
	var output string
	isAsWanted := func() bool {
		got, output = o.problems(args...)
		return slices.Equal(got, want)
	}
	if !check.PollSparingly(e2e.Patience, 300*time.Millisecond, isAsWanted) {
		t.Fatalf("%q reports %q, want %q:\n%s", args, got, want, output)
	}
}

func (o *observer) expectEverywhere(t *testing.T, fault healthFault) {
	want := []string{fault.condition}
	o.await(t, want, "status", "--home", o.m.Home)
	o.await(t, want, "status", "--url", o.m.APIURL(), "--ca", o.m.APICertificate(), "--user", localcluster.APIUser,
		"--password-file", o.password)
	o.await(t, want, "doctor", "--problems", "--home", o.m.Home)
	if fault.condition != "node-down" {
		o.await(t, want, "status", "--home", o.w.Home)
		o.await(t, want, "doctor", "--problems", "--home", o.w.Home)
	}
	var tasks []string
	showsOnlyTheFault := func() bool {
		overview, err := o.page.send(t.Context(), http.MethodGet, "/page/nodes", "", http.Header{})
		check.Must(t, err)
		page, _, _ := strings.Cut(html.UnescapeString(overview.html), `id="more-tasks"`)
		tasks = strings.Split(page, `<li class="task `)[1:]
		tasks = slices.DeleteFunc(tasks, func(task string) bool { return strings.Contains(task, "file system of the home") })
		return len(tasks) == 1 && strings.Contains(tasks[0], fault.onPage) && !strings.Contains(page, "is well")
	}
	if !check.Poll(e2e.Patience, 500*time.Millisecond, showsOnlyTheFault) {
		t.Errorf("the page has the tasks %q, want one with %q", tasks, fault.onPage)
	}
}
