package web

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

const (
	updateInterval = 5 * time.Second // how often the page's script refreshes
	measureFor     = 2 * updateInterval

	// nodeVariable is the environment variable that makes BenchmarkOpenPages act as the
	// node process instead of as the clients.
	nodeVariable = "TESTUDO_BENCH_NODE"
)

// nodeProcess describes a node that runs in its own process, so that its measured CPU time
// and memory exclude those of the clients.
type nodeProcess struct {
	PID                            int
	URL, AgentAddress, Certificate string

	input io.Writer
}

// serveNode runs the node in the child process. It writes a nodeProcess to descriptor 3,
// frees unused memory whenever it reads a line of input, and stops when the input ends.
func serveNode(b *testing.B) {
	n := apitest.Start(b, apitest.Options{Alone: true, Prepare: withAgents(2)}).Master()
	description := nodeProcess{os.Getpid(), n.URL, n.AgentAddress, n.Read("api/configuration/ssl/server.crt"), nil}
	check.Must(b, json.NewEncoder(os.NewFile(3, "parent")).Encode(description))
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		debug.FreeOSMemory()
	}
}

func startNodeProcess(b *testing.B) (n nodeProcess) {
	fromChild, toParent, err := os.Pipe()
	check.Must(b, err)
	defer fromChild.Close()
	child := exec.CommandContext(context.WithoutCancel(b.Context()), os.Args[0], "-test.run=^$", "-test.bench=^BenchmarkOpenPages$", "-test.benchtime=1x")
	child.Env, child.ExtraFiles = append(os.Environ(), nodeVariable+"=1"), []*os.File{toParent}
	input, err := child.StdinPipe()
	check.Must(b, err)
	check.Must(b, child.Start())
	b.Cleanup(func() {
		check.Must(b, input.Close())
		check.Must(b, child.Wait())
	})
	check.Must(b, toParent.Close())
	check.Must(b, json.NewDecoder(fromChild).Decode(&n))
	n.input = input
	return n
}

// BenchmarkOpenPages measures the processor time and the memory of a node while alerts
// arrive, without and with 200 open lists of alerts. Each page has a connection of its own.
// In the runs "filters" and "texts" no two pages have the same address, so they share no
// answers. Run it with -benchtime=1x.
func BenchmarkOpenPages(b *testing.B) {
	if os.Getenv(nodeVariable) != "" {
		serveNode(b)
		return
	}
	for _, rate := range []int{0, 100, 2000} {
		b.Run(fmt.Sprintf("alerts=%d", rate), func(b *testing.B) {
			n := startNodeProcess(b)
			web := connectSender(b, 1, n.AgentAddress)
			raise := func(count int) {
				for i := range count {
					web.raise("medium", fmt.Sprintf("Request %d for a blocked page", i), "198.51.100.7")
				}
			}
			raise(1000)
			repeat(b, 0, 50*time.Millisecond, func() { raise(rate / 20) })
			b.Run("pages=0", func(b *testing.B) { measure(b, n, 0, nil) })
			b.Run("pages=200", func(b *testing.B) { measure(b, n, 200, func(int) string { return "/page/alerts" }) })
			b.Run("filters=200", func(b *testing.B) {
				times, rules, agents := []string{"1h", "24h", "7d"}, []string{"", "100101"}, []string{"", "1", "001", "web-01"}
				measure(b, n, 200, func(i int) string {
					return fmt.Sprintf("/page/alerts?time=%s&rule=%s&agent=%s&level=%d", times[i%3], rules[i/3%2], agents[i/6%4], i/24)
				})
			})
			b.Run("texts=200", func(b *testing.B) {
				measure(b, n, 200, func(i int) string { return fmt.Sprintf("/page/alerts?q=request+%d", i) })
			})
		})
	}
}

// repeat calls f after the delay, and then at every interval until the benchmark ends.
func repeat(b *testing.B, delay, interval time.Duration, f func()) {
	var running sync.WaitGroup
	b.Cleanup(running.Wait)
	ctx := b.Context()
	running.Go(func() {
		for next := time.Now().Add(delay); ; next = next.Add(interval) {
			lifecycle.Sleep(ctx, time.Until(next))
			if ctx.Err() != nil {
				return
			}
			f()
		}
	})
}

func measure(b *testing.B, n nodeProcess, pages int, path func(page int) string) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(n.Certificate))
	newTransport := func() *http.Transport {
		t := &http.Transport{ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "localhost", MinVersion: tls.VersionTLS12}}
		b.Cleanup(t.CloseIdleConnections)
		return t
	}
	session := logIn(b, n.URL, newTransport(), apitest.Admin, apitest.AdminPassword).client.Jar
	_, err := io.WriteString(n.input, "\n") // make the node free the password check's memory, which would distort the result
	check.Must(b, err)
	var updates, failures atomic.Int64
	for i := range pages {
		v := &siteUser{b, n.URL, &http.Client{Jar: session, Transport: newTransport()}}
		repeat(b, updateInterval*time.Duration(i)/time.Duration(pages), updateInterval, func() {
			page, err := v.send(b.Context(), http.MethodGet, path(i), "", asUpdate())
			if b.Context().Err() != nil {
				return
			}
			updates.Add(1)
			if err != nil || !strings.Contains(page.html, `id="summary"`) || strings.Contains(page.html, "are missing") {
				if failures.Add(1) == 1 {
					b.Logf("an update has failed: %v %.600s", err, page.text())
				}
			}
		})
	}
	lifecycle.Sleep(b.Context(), updateInterval) // wait until every page has connected
	updates.Store(0)
	failures.Store(0)
	before, err := localcluster.UsageOf(n.PID)
	check.Must(b, err)
	start := time.Now()
	lifecycle.Sleep(b.Context(), measureFor)
	after, err := localcluster.UsageOf(n.PID)
	check.Must(b, err)
	elapsed := time.Since(start) // longer than measureFor on a busy machine
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(100*float64(after.CPU-before.CPU)/float64(elapsed), "%cpu")
	b.ReportMetric(float64(after.RSS)/(1<<20), "MiB")
	b.ReportMetric(float64(updates.Load())/elapsed.Seconds(), "updates/s")
	b.ReportMetric(float64(failures.Load()), "failures")
}

// BenchmarkAgents measures the views of a node with 100,000 agents.
func BenchmarkAgents(b *testing.B) {
	c := apitest.Start(b, apitest.Options{Alone: true, Prepare: withAgents(100_000), Configure: func(_ *apitest.Node, c *config.Config) {
		c.Testudo.AgentDB.SQLWrites = true
	}})
	queryDatabase(b, c.Master(), "global sql UPDATE agent SET connection_status = 'active', node_name = 'w' || (id % 20), version = 'Wazuh v4.7.5', "+
		"ip = '10.0.' || (id / 250 % 250) || '.' || (id % 250), last_keepalive = 1790000000 + id % 997, `group` = 'default', os_name = 'Debian GNU/Linux', "+
		"os_uname = printf('%100s', name), config_sum = printf('%32s', id), merged_sum = printf('%32s', id) WHERE id > 0")
	admin := visit(b, c.Master(), apitest.Admin, apitest.AdminPassword)
	for _, path := range []string{"", "?page=2500", "?q=desk-4711", "?q=10.0.7.", "?q=dsek-4711", "?sort=-name", "?sort=seen", "?node=w7&state=active", "/4711"} {
		b.Run("agents"+path, func(b *testing.B) {
			admin.get("/page/agents") // warm-up: loads the lists that the filter form shows
			before, err := localcluster.UsageOf(os.Getpid())
			check.Must(b, err)
			for b.Loop() {
				if page := admin.get("/page/agents" + path); page.status != http.StatusOK {
					b.Fatal(page.text())
				}
			}
			after, err := localcluster.UsageOf(os.Getpid())
			check.Must(b, err)
			b.ReportMetric(float64(after.CPU-before.CPU)/1e6/float64(b.N), "cpu-ms/op")
		})
	}
}
