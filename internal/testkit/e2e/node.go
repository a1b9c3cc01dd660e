package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/cli"
	"testudo/internal/feature/feedsync"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

// MustRun runs a command in a node's home and returns its output.
func MustRun(t *testing.T, n *localcluster.Node, args ...string) string {
	t.Helper()
	out, err := n.Run(Within(t, 2*time.Minute), "", args...)
	if err != nil {
		t.Fatalf("%v\n%s\nthe log ends:\n%s", err, out, LogTail(n, 12))
	}
	return out
}

// Program returns a command that runs testudo as a child process.
func Program(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	path, err := os.Executable()
	check.Must(t, err)
	cmd := exec.CommandContext(Within(t, time.Minute), path, args...) //nolint:gosec // this very program
	cmd.Args[0] = "testudo"
	return cmd
}

// Put writes a file atomically in a node's directory.
func Put(t *testing.T, n *localcluster.Node, path, content string) {
	t.Helper()
	if err := Save(n.Home, path, []byte(content)); err != nil {
		t.Fatal(err)
	}
}

// Save writes a temporary file outside the synchronised directories and renames it into
// place, so that the master never distributes a half-written file.
func Save(home, path string, content []byte) error {
	full := filepath.Join(home, path)
	if err := os.MkdirAll(filepath.Dir(full), 0o770); err != nil {
		return err
	}
	aside := filepath.Join(home, "var", "being-written")
	if err := os.WriteFile(aside, content, 0o660); err != nil {
		return err
	}
	if err := syncFile(aside); err != nil {
		return err
	}
	return os.Rename(aside, full)
}

// syncFile keeps a power cut from emptying a file.
func syncFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return file.Sync()
}

// EditConf replaces a text in a node's ossec.conf.
func EditConf(n *localcluster.Node, old, with string) error {
	text := ReadFile(n, config.ConfPath)
	if !strings.Contains(text, old) {
		return fmt.Errorf("the ossec.conf of %s has no %s", n.Name, old)
	}
	return Save(n.Home, config.ConfPath, []byte(strings.Replace(text, old, with, 1)))
}

// AddSection appends a section to a node's ossec.conf.
func AddSection(n *localcluster.Node, section string) error {
	return EditConf(n, "</ossec_config>", section+"</ossec_config>")
}

// SyslogSection returns a section of ossec.conf that receives syslog on the loopback address.
func SyslogSection(protocol string, port int) string {
	return fmt.Sprintf("<remote><connection>syslog</connection><protocol>%s</protocol><port>%d</port>"+
		"<local_ip>127.0.0.1</local_ip><allowed-ips>127.0.0.1</allowed-ips></remote>", protocol, port)
}

// APITransport trusts a node's certificate, and keeps no idle connections.
func APITransport(t testing.TB, n *localcluster.Node) *http.Transport {
	t.Helper()
	certificate, err := os.ReadFile(n.APICertificate())
	check.Must(t, err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(certificate)
	return &http.Transport{
		TLSClientConfig:       &tls.Config{RootCAs: trusted},
		DisableKeepAlives:     true,
		ExpectContinueTimeout: Patience,
	}
}

// ImportFeeds gives feeds of vulnerabilities to a running master.
func ImportFeeds(t *testing.T, master *apitest.Node, inputs ...feed.Input) {
	t.Helper()
	send := func(ctx context.Context, r feedsync.Request) (feedsync.Answer, error) {
		return ctl.Send(ctx, ctl.New(master.Home), feedsync.Command, r)
	}
	_, err := feedsync.Import(t.Context(), send, t.TempDir(), inputs, false)
	check.Must(t, err)
}

// ReadFile returns the content of a node's file, or else the error's text. It reads the alerts of all days.
func ReadFile(n *localcluster.Node, path string) string {
	text, err := alertfile.Read(n.Home, path)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// AwaitText waits until a file of each node contains the text.
func AwaitText(t *testing.T, nodes []*localcluster.Node, path, text string) {
	t.Helper()
	for _, n := range nodes {
		check.Within(t, time.Minute, func() string {
			if strings.Contains(ReadFile(n, path), text) {
				return ""
			}
			return fmt.Sprintf("%s of %s lacks %s; its log ends:\n%s", path, n.Name, text, LogTail(n, 12))
		})
	}
}

// LogText returns a node's cluster.log.
func LogText(n *localcluster.Node) string { return ReadFile(n, layout.ClusterLog) }

// LogTail returns the last lines of a node's cluster.log.
func LogTail(n *localcluster.Node, lines int) string {
	all := strings.Split(strings.TrimSpace(LogText(n)), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// Metric returns the value of a node's metric, or -1 if it has none or doesn't answer.
func Metric(ctx context.Context, n *localcluster.Node, name string) float64 {
	page, _ := n.Get(ctx, "/metrics")
	value := -1.0
	if _, rest, found := strings.Cut(string(page), "\n"+name+" "); found {
		_, _ = fmt.Sscan(rest, &value)
	}
	return value
}

// DialEvents connects to a home's event socket. It waits, because a node opens the socket only when its
// rules are loaded, which can be after it has rejoined the cluster.
func DialEvents(t *testing.T, home string) (conn net.Conn) {
	t.Helper()
	check.Within(t, Patience, func() string {
		var err error
		if conn, err = net.Dial("unixgram", filepath.Join(home, layout.EventSocket)); err != nil {
			return err.Error()
		}
		return ""
	})
	return conn
}

// SendEvent writes an event, such as "1:app:text", to a node's event socket.
func SendEvent(t *testing.T, n *localcluster.Node, event string) {
	t.Helper()
	conn := DialEvents(t, n.Home)
	defer conn.Close()
	_, err := io.WriteString(conn, event)
	check.Must(t, err)
}

// NewKeys enrols agents at a node and returns their keys.
func NewKeys(t *testing.T, at *localcluster.Node, agents int) []agent.Key {
	t.Helper()
	e, err := simulate.NewEnrolment(simulate.EnrolOptions{Servers: []string{at.EnrolAddress()}, Count: agents, Tries: 3})
	if err != nil {
		t.Fatal(err)
	}
	e.Run(t.Context())
	if keys := e.Keys(); len(keys) == agents {
		return keys
	}
	t.Fatalf("enrolment: %+v", e.Report())
	return nil
}

// CanDial reports whether an address accepts a connection.
func CanDial(network, address string) bool {
	conn, err := net.Dial(network, address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}

// IsAboutMachine reports whether a health condition is about the disk of the machine that runs the test.
func IsAboutMachine(condition string) bool {
	return strings.Contains(condition, "-low:home") || strings.Contains(condition, "disk-filling:home")
}

// RunInProcess runs a command inside the test, which is cheaper than a process, and returns its output.
func RunInProcess(args ...string) string {
	var out strings.Builder
	cli.Main(append([]string{"testudo"}, args...), cli.Streams{Out: &out, Err: &out})
	return out.String()
}

// CSRFField finds the token in a form of the web UI.
var CSRFField = regexp.MustCompile(`name="csrf" value="([^"]*)"`)
