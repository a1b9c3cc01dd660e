package system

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
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fleet"
	"testudo/internal/node/feedsync"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

// mustRun runs a command in a node's home and returns its output.
func mustRun(t *testing.T, n *fleet.Node, args ...string) string {
	t.Helper()
	out, err := n.Run(within(t, 2*time.Minute), "", args...)
	if err != nil {
		t.Fatalf("%v\n%s\nthe log ends:\n%s", err, out, tail(n, 12))
	}
	return out
}

// program returns a command that runs testudo in a process of its own.
func program(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	path, err := os.Executable()
	check.Must(t, err)
	cmd := exec.CommandContext(within(t, time.Minute), path, args...)
	cmd.Args[0] = "testudo"
	return cmd
}

// put writes a file atomically in a node's directory.
func put(t *testing.T, n *fleet.Node, path, content string) {
	t.Helper()
	if err := save(n.Home, path, []byte(content)); err != nil {
		t.Fatal(err)
	}
}

// save writes a temporary file outside the synchronised directories and renames it into
// place, so that the master never distributes a half-written file.
func save(home, path string, content []byte) error {
	full := filepath.Join(home, path)
	if err := os.MkdirAll(filepath.Dir(full), 0o770); err != nil {
		return err
	}
	aside := filepath.Join(home, "var", "being-written")
	if err := os.WriteFile(aside, content, 0o660); err != nil {
		return err
	}
	return os.Rename(aside, full)
}

// editConf replaces a text in a node's ossec.conf.
func editConf(n *fleet.Node, old, with string) error {
	text := readFile(n, config.ConfPath)
	if !strings.Contains(text, old) {
		return fmt.Errorf("the ossec.conf of %s has no %s", n.Name, old)
	}
	return save(n.Home, config.ConfPath, []byte(strings.Replace(text, old, with, 1)))
}

func addSection(n *fleet.Node, section string) error {
	return editConf(n, "</ossec_config>", section+"</ossec_config>")
}

// syslogSection returns a section of ossec.conf that receives syslog on the loopback address.
func syslogSection(protocol string, port int) string {
	return fmt.Sprintf("<remote><connection>syslog</connection><protocol>%s</protocol><port>%d</port>"+
		"<local_ip>127.0.0.1</local_ip><allowed-ips>127.0.0.1</allowed-ips></remote>", protocol, port)
}

// apiTransport trusts a node's certificate, and keeps no idle connections.
func apiTransport(t testing.TB, n *fleet.Node) *http.Transport {
	t.Helper()
	certificate, err := os.ReadFile(n.APICertificate())
	check.Must(t, err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(certificate)
	return &http.Transport{
		TLSClientConfig:       &tls.Config{RootCAs: trusted},
		DisableKeepAlives:     true,
		ExpectContinueTimeout: patience,
	}
}

// importFeeds gives feeds of vulnerabilities to a running master.
func importFeeds(t *testing.T, master *apitest.Node, inputs ...feed.Input) {
	t.Helper()
	send := func(ctx context.Context, r feedsync.Request) (feedsync.Answer, error) {
		return ctl.Send(ctx, ctl.New(master.Home), feedsync.Command, r)
	}
	_, err := feedsync.Import(t.Context(), send, t.TempDir(), inputs, false)
	check.Must(t, err)
}

// readFile returns the content of a node's file, or else the error's text. It reads the alerts of all days.
func readFile(n *fleet.Node, path string) string {
	text, err := alertfile.Read(n.Home, path)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// awaitText waits until a file of each node contains the text.
func awaitText(t *testing.T, nodes []*fleet.Node, path, text string) {
	t.Helper()
	for _, n := range nodes {
		check.Within(t, time.Minute, func() string {
			if strings.Contains(readFile(n, path), text) {
				return ""
			}
			return fmt.Sprintf("%s of %s lacks %s; its log ends:\n%s", path, n.Name, text, tail(n, 12))
		})
	}
}

// logText returns a node's cluster.log.
func logText(n *fleet.Node) string { return readFile(n, layout.ClusterLog) }

// tail returns the last lines of a node's cluster.log.
func tail(n *fleet.Node, lines int) string {
	all := strings.Split(strings.TrimSpace(logText(n)), "\n")
	return strings.Join(all[max(0, len(all)-lines):], "\n")
}

// metricOf returns the value of a node's metric, or -1 if it has none or doesn't answer.
func metricOf(ctx context.Context, n *fleet.Node, name string) float64 {
	page, _ := n.Get(ctx, "/metrics")
	value := -1.0
	if _, rest, found := strings.Cut(string(page), "\n"+name+" "); found {
		_, _ = fmt.Sscan(rest, &value)
	}
	return value
}

// dialEvents connects to a home's event socket. It waits, because a node opens the socket only when its
// rules are loaded, which can be after it has rejoined the cluster.
func dialEvents(t *testing.T, home string) (conn net.Conn) {
	t.Helper()
	check.Within(t, patience, func() string {
		var err error
		if conn, err = net.Dial("unixgram", filepath.Join(home, layout.EventSocket)); err != nil {
			return err.Error()
		}
		return ""
	})
	return conn
}

// sendEvent writes an event, such as "1:app:text", to a node's event socket.
func sendEvent(t *testing.T, n *fleet.Node, event string) {
	t.Helper()
	conn := dialEvents(t, n.Home)
	defer conn.Close()
	_, err := io.WriteString(conn, event)
	check.Must(t, err)
}
