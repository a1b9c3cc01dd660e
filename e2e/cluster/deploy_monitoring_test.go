package cluster

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

const monitoringDir = "../../packaging/monitoring"

func monitoringFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(monitoringDir, name))
	check.Must(t, err)
	return string(text)
}

func TestMonitoring_UnitTestsOfRules(t *testing.T) {
	need.Prometheus.Require(t)
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), "promtool", "test", "rules", "alerts_test.yml")
	cmd.Dir = monitoringDir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	tests := monitoringFile(t, "alerts_test.yml")
	for _, rule := range regexp.MustCompile(`- alert: (\w+)`).FindAllStringSubmatch(monitoringFile(t, "alerts.yml"), -1) {
		if !strings.Contains(tests, "- alertname: "+rule[1]+"\n") {
			t.Errorf("no test makes %s fire", rule[1])
		}
	}
}

// prometheus is a running server.
type prometheus struct {
	t       *testing.T
	address string
}

// startPrometheus runs the example configuration against a cluster. It scrapes more often, and
// its alerts fire without delay.
func startPrometheus(t *testing.T, f *localcluster.Cluster) prometheus {
	t.Helper()
	var targets []string
	for _, n := range f.Nodes() {
		targets = append(targets, n.Metrics)
	}
	dir, p := t.TempDir(), prometheus{t, fmt.Sprint("127.0.0.1:", freeport.New(t))}
	settings := strings.NewReplacer("15s", "1s", "127.0.0.1:9616", strings.Join(targets, `", "`)).Replace(monitoringFile(t, "prometheus.yml"))
	rules := regexp.MustCompile(`(?m)^ +for: .*$`).ReplaceAllString(monitoringFile(t, "alerts.yml"), "")
	check.Must(t, os.WriteFile(dir+"/prometheus.yml", []byte(settings), 0o600), os.WriteFile(dir+"/alerts.yml", []byte(rules), 0o600))
	cmd := exec.CommandContext(t.Context(), "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--web.listen-address="+p.address, "--log.level=error")
	cmd.Dir, cmd.Stderr = dir, t.Output()
	check.Must(t, cmd.Start())
	t.Cleanup(func() { cmd.Wait() })
	return p
}

// await waits until each query has an answer.
func (p prometheus) await(queries ...string) {
	p.t.Helper()
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, query := range queries {
		check.Within(p.t, time.Minute, func() string {
			response, err := client.PostForm("http://"+p.address+"/api/v1/query", url.Values{"query": {query}})
			if err != nil {
				return err.Error()
			}
			defer response.Body.Close()
			var answer struct {
				Error string
				Data  struct{ Result []any }
			}
			if err := json.NewDecoder(response.Body).Decode(&answer); err != nil || len(answer.Data.Result) == 0 {
				return fmt.Sprintf("no answer to %s: %s %v", query, answer.Error, err)
			}
			return ""
		})
	}
}

// shippedQueries returns the dashboard's queries, and every selector in them and in the rules.
func shippedQueries(t *testing.T) (queries []string) {
	t.Helper()
	var dashboard struct {
		Panels     []struct{ Targets []struct{ Expr string } }
		Templating struct{ List []struct{ Query string } }
	}
	text := strings.NewReplacer("$job", "testudo", "$instance", ".*", "$__rate_interval", "1m").Replace(monitoringFile(t, "dashboard.json"))
	check.Must(t, json.Unmarshal([]byte(text), &dashboard))
	for _, panel := range dashboard.Panels {
		for _, target := range panel.Targets {
			queries = append(queries, target.Expr)
		}
	}
	all := fmt.Sprint(queries, dashboard.Templating, monitoringFile(t, "alerts.yml"))
	selectors := regexp.MustCompile(`\b(up\{[^}]*\}|(testudo|process|go)_\w+(\{[^}]*\})?)`).FindAllString(all, -1)
	if len(queries) < 20 || len(selectors) < 50 {
		t.Fatalf("found only %d queries and %d selectors", len(queries), len(selectors))
	}
	return append(queries, selectors...)
}

// Prometheus can answer everything that packaging/monitoring asks. The rules are quiet while the
// cluster is healthy, and report the loss of a worker and of the majority.
func TestMonitoring_WithPrometheus(t *testing.T) {
	long.Only(t, "runs Prometheus beside a cluster, and waits for its alerts")
	need.Prometheus.Require(t)
	destination, err := net.ListenPacket("udp", "127.0.0.1:0")
	check.Must(t, err)
	defer destination.Close()
	f := e2e.NewCluster(t, localcluster.Options{Workers: 3, Masters: 3, Join: true, API: true, Ruleset: e2e.WholeRuleset, Prepare: func(n *localcluster.Node) error {
		if n.Role != "master" {
			return nil
		}
		return e2e.EditConf(n, "<global>", fmt.Sprintf("<syslog_output><server>127.0.0.1</server><port>%d</port></syslog_output><global>", destination.LocalAddr().(*net.UDPAddr).Port))
	}})
	p := startPrometheus(t, f) // first, because it takes five seconds to find its targets
	e2e.Start(t, f)
	agents, stopAgents := connectAgents(t, f, 8)
	awaitServed(t, agents, 8, "at first")

	var ofConditions []string // these have no series while the cluster is healthy
	for _, query := range shippedQueries(t) {
		switch {
		case strings.Contains(query, "disk-low:"): // no disk is low here; TestVerdict_JoinedNodes checks the name
		case strings.HasPrefix(query, "testudo_condition"):
			ofConditions = append(ofConditions, query)
		default:
			p.await(query)
		}
	}
	p.await(`sum(testudo_agents_connected) == 8`, `sum(testudo_notification_alerts_total{result="delivered"}) > 0`,
		`count(0 < testudo_disk_free_bytes <= testudo_disk_size_bytes) == 8`,
		`absent(count_over_time(ALERTS{alertname!~"TestudoDisk.*"}[2s]))`) // this machine's disk may really be full
	stopAgents()

	master := e2e.ElectedMaster(t, f)
	others := slices.DeleteFunc(slices.Clone(f.Nodes()[:3]), func(n *localcluster.Node) bool { return n == master })
	worker := f.Nodes()[3]
	e2e.MustRun(t, master, "ctl", "drain", worker.Name)
	check.Must(t, others[0].Kill())
	p.await(ofConditions...)
	firing := func(name string) string { return `ALERTS{alertstate="firing",alertname="Testudo` + name + `"}` }
	p.await(firing("NodeDown"), firing("WorkerMissing"), firing("VoterNotReady"), firing("Condition"), "absent("+firing("NoMaster")+")")
	check.Must(t, others[1].Kill())
	p.await(firing("NoMajority"), firing("NoMaster"))
}
