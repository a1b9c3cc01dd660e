package faults

import (
	"archive/zip"
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
)

// BenchmarkLimits measures the figures of docs/reference/limits.md. It fails if an input takes more
// than allowedMemory or allowedCPU, or gets a wrong answer.
func BenchmarkLimits(b *testing.B) {
	b.Setenv("GOGC", "")
	b.Setenv("GOMEMLIMIT", "358MiB") // a node chooses this in a cgroup of 512 MiB
	for _, c := range slices.Concat(sigmaLimits, xmlLimits, settingsLimits, apiLimits, eventLimits, commandLimits) {
		b.Run(c.name, func(b *testing.B) { c.report(b, 0) })
	}
	for _, c := range clusterLimits {
		b.Run(c.name, func(b *testing.B) { c.report(b, 1) })
	}
}

func (c limitCase) report(b *testing.B, workers int) {
	g := c.measure(b, workers)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(g.cpu.Seconds(), "CPU-s")
	b.ReportMetric(float64(g.peak>>20), "MiB")
	if g.worker != nil {
		b.ReportMetric(g.worker.cpu.Seconds(), "worker-CPU-s")
		b.ReportMetric(float64(g.worker.peak>>20), "worker-MiB")
	}
}

// A node starts, reloads and raises alerts beside a Sigma file whose tree would fill its memory.
func TestLimits_DenseSigmaFile(t *testing.T) {
	t.Parallel()
	denseSigma.measure(t, 0)
}

// limitCase is an input at a limit, or beyond it.
type limitCase struct {
	name  string
	via   inputPath
	input shape
	want  string // a part of the answers
}

func (c limitCase) measure(t testing.TB, workers int) *gauge {
	g := newGauge(t, workers)
	c.via(g, c.input)
	if answers := g.answers.String(); !strings.Contains(answers, c.want) {
		t.Errorf("after %v and %d MiB, the answers lack %q:\n%.700s\n…\n%s",
			g.cpu, g.peak>>20, c.want, answers, answers[max(0, len(answers)-700):])
	}
	return g
}

// shape describes a text: a head, a repeated item and a tail. In the item, § stands for a serial
// number of at least six digits, and ¤ for a SHA-256 hash.
type shape struct {
	head, item string
	count      int
	tail       string
}

func (s shape) text() string { return s.nth(0) }

// nth returns the text with serial numbers that no other n has.
func (s shape) nth(n int) string {
	if !strings.ContainsAny(s.item, "§¤") {
		return s.head + strings.Repeat(s.item, s.count) + s.tail
	}
	text := []byte(s.head)
	for i := range s.count {
		serial := strconv.Itoa(200_000 + n*s.count + i)
		item := strings.ReplaceAll(s.item, "§", serial)
		if strings.Contains(item, "¤") {
			item = strings.ReplaceAll(item, "¤", fmt.Sprintf("%x", sha256.Sum256([]byte(serial))))
		}
		text = append(text, item...)
	}
	return string(text) + s.tail
}

// filled returns a shape with as many items as fit into size bytes.
func filled(size int, head, item, tail string) shape {
	room := size - len(head) - len(tail)
	itemSize := len(shape{item: item, count: 1}.text())
	return shape{head, item, room / itemSize, tail}
}

// nested returns a shape that opens and closes depth times.
func nested(depth int, head, opening, closing, tail string) shape {
	return shape{head, opening, depth, strings.Repeat(closing, depth) + tail}
}

// inputPath gives an input to the product.
type inputPath func(g *gauge, input shape)

const (
	asJSON    = "application/json"
	asXML     = "application/xml"
	asFile    = "application/octet-stream"
	allLoaded = "all rules are loaded"
)

// inRuleset puts the input into count files, whose numbers replace the * in path.
func inRuleset(count int, path string) inputPath {
	return func(g *gauge, input shape) {
		for i := range count {
			g.write(strings.Replace(path, "*", strconv.Itoa(i), 1), input.nth(i))
		}
		if strings.HasPrefix(path, "etc/lists/") {
			check.Must(g, e2e.EditConf(g.node, "</ruleset>", "<list>"+path+"</list></ruleset>"))
		}
		g.useRuleset()
	}
}

// besideLastGood starts a node a second time, with the input in a file that refuses the ruleset.
func besideLastGood(path string) inputPath {
	return func(g *gauge, input shape) {
		g.analyse(func() {}, g.sendLine)
		check.Must(g, g.node.Stop(g.Context()))
		g.write(path, input.text())
		g.token = ""
		g.start()
		g.awaitLog(path)
		g.call("PUT /logtest?wait_for_complete=true", asJSON, logtestHead+`a"}`)
	}
}

// inDownloads starts a node with the input as files.yml, and waits until it has merged a group.
func inDownloads(g *gauge, input shape) {
	g.write("etc/shared/files.yml", input.text())
	g.write("etc/shared/late/agent.conf", "<agent_config></agent_config>")
	g.start()
	g.step(g.node.PID(), func() {
		check.Eventually(g, "merged.mg", func() bool {
			return strings.Contains(e2e.ReadFile(g.node, "etc/shared/late/merged.mg"), "agent_config")
		})
	})
	g.answers.WriteString(e2e.LogText(g.node))
}

// atStart starts a node with the input at the end of a file, and then sends the requests.
func atStart(path string, requests ...string) inputPath {
	return func(g *gauge, input shape) {
		old, _ := os.ReadFile(filepath.Join(g.node.Home, path))
		g.write(path, string(old)+input.text())
		g.start()
		for _, request := range requests {
			g.call(request, "", "")
		}
		g.answers.WriteString(e2e.LogText(g.node))
	}
}

// inBody sends the input as the body of the first request.
func inBody(contentType string, requests ...string) inputPath {
	return func(g *gauge, input shape) {
		g.startIdle()
		g.call(requests[0], contentType, input.text())
		for _, request := range requests[1:] {
			g.call(request, "", "")
		}
	}
}

// uploaded uploads the input as a file, and reads it back in parsed form.
func uploaded(contentType, path string) inputPath {
	path += "?wait_for_complete=true"
	return inBody(contentType, "PUT "+path, "GET "+path)
}

// inQuery appends the input to a request.
func inQuery(request string) inputPath {
	return func(g *gauge, input shape) {
		g.startIdle()
		g.call(request+url.QueryEscape(input.text()), "", "")
	}
}

// toCommand runs a command with the input in a file.
func toCommand(path string, args ...string) inputPath {
	return func(g *gauge, input shape) {
		g.write(path, input.text())
		g.run(args...)
	}
}

// inArchive imports a ZIP archive with the input in count files.
func inArchive(count int) inputPath {
	return func(g *gauge, input shape) {
		var packed strings.Builder
		archive := zip.NewWriter(&packed)
		for i := range count {
			member, err := archive.CreateHeader(&zip.FileHeader{Name: fmt.Sprintf("rules/%d.yml", i)})
			check.Must(g, err)
			io.WriteString(member, input.nth(i))
		}
		check.Must(g, archive.Close())
		g.write("tmp/rules.zip", packed.String())
		g.run("ruleset", "import", "tmp/rules.zip", "--dry-run")
	}
}

// analyse starts the node, and measures it from the call of send until a later line has its alert.
func (g *gauge) analyse(send func(), sendLine func(string)) {
	g.write("etc/rules/marker.xml", markerRule(0))
	g.startIdle()
	g.step(g.node.PID(), func() {
		send()
		g.awaitMarker(0, sendLine)
	})
}

// asEvents writes the input to the event socket 100 times.
func asEvents(g *gauge, input shape) {
	events := slices.Repeat([]string{input.text()}, 100)
	g.analyse(func() { g.send("unixgram", filepath.Join(g.node.Home, layout.EventSocket), events...) }, g.sendLine)
}

func asSyslog(g *gauge, input shape) {
	port := freeport.New(g)
	g.configure(e2e.SyslogSection("tcp", port))
	send := func() { g.send("tcp", fmt.Sprint("127.0.0.1:", port), input.text(), "\n<13>marker 0\n") }
	g.analyse(send, func(string) {})
}

func asLocalLog(g *gauge, input shape) {
	path := filepath.Join(g.TempDir(), "app.log")
	check.Must(g, os.WriteFile(path, nil, 0o644))
	g.configure("<localfile><log_format>syslog</log_format><location>" + path + "</location><only-future-events>no</only-future-events></localfile>")
	g.analyse(func() { check.Must(g, os.WriteFile(path, []byte(input.text()+"\nmarker 0\n"), 0o644)) }, func(string) {})
}

// toPort writes the input to a connection, and reads until the node closes it.
func toPort(dial func(*gauge) (net.Conn, error)) inputPath {
	return func(g *gauge, input shape) {
		g.startIdle()
		g.step(g.node.PID(), func() {
			conn, err := dial(g)
			check.Must(g, err)
			defer conn.Close()
			conn.SetDeadline(time.Now().Add(10 * time.Second))
			io.WriteString(conn, input.text()) // fails if the node closes early
			if _, err := io.Copy(&g.answers, conn); !os.IsTimeout(err) {
				g.answers.WriteString("closed")
			}
		})
	}
}

var (
	toEnrolment = toPort(func(g *gauge) (net.Conn, error) {
		return tls.Dial("tcp", g.node.EnrolAddress(), &tls.Config{InsecureSkipVerify: true})
	})
	toAgentPort   = toPort(func(g *gauge) (net.Conn, error) { return net.Dial("tcp", g.node.AgentAddress()) })
	toClusterPort = toPort(func(g *gauge) (net.Conn, error) { return net.Dial("tcp", fmt.Sprint("127.0.0.1:", g.node.Port)) })
)
