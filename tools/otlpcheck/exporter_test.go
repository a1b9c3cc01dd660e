// Package otlpcheck tests the HTTP input with the OpenTelemetry Collector's own exporter. It is a
// module of its own, because the exporter needs about 80 others. TESTUDO_BINARY names the program.
package otlpcheck

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.opentelemetry.io/collector/component/componenttest"
	"go.opentelemetry.io/collector/confmap"
	"go.opentelemetry.io/collector/consumer/consumererror"
	"go.opentelemetry.io/collector/exporter"
	"go.opentelemetry.io/collector/exporter/exportertest"
	"go.opentelemetry.io/collector/exporter/otlphttpexporter"
	"go.opentelemetry.io/collector/pdata/plog"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func freePort(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	return fmt.Sprint(listener.Addr().(*net.TCPAddr).Port)
}

type node struct {
	t          *testing.T
	home, port string
}

func (n node) run(args ...string) []byte {
	n.t.Helper()
	cmd := exec.Command(os.Getenv("TESTUDO_BINARY"), append(args, "--home", n.home)...)
	// At midnight, the node would rotate the files that await reads. In this zone it is noon.
	cmd.Env = append(os.Environ(), fmt.Sprintf("TZ=Etc/GMT%+d", time.Now().UTC().Hour()-12))
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		n.t.Fatalf("$TESTUDO_BINARY %v: %v", args, err)
	}
	return out
}

// exporter returns an exporter without a queue, so that its caller sees each error.
func (n node) exporter(token, encoding string) exporter.Logs {
	factory := otlphttpexporter.NewFactory()
	cfg := factory.CreateDefaultConfig()
	must(n.t, confmap.NewFromStringMap(map[string]any{
		"endpoint":         "https://127.0.0.1:" + n.port,
		"encoding":         encoding,
		"headers":          map[string]any{"Authorization": "Bearer " + token},
		"tls":              map[string]any{"ca_file": filepath.Join(n.home, "api/configuration/ssl/server.crt")},
		"sending_queue":    map[string]any{"enabled": false},
		"retry_on_failure": map[string]any{"initial_interval": "100ms"},
	}).Unmarshal(cfg))
	e, err := factory.CreateLogs(n.t.Context(), exportertest.NewNopSettings(factory.Type()), cfg)
	must(n.t, err)
	must(n.t, e.Start(n.t.Context(), componenttest.NewNopHost()))
	return e
}

// await waits until a file of the home has a text count times.
func (n node) await(file, text string, count int) {
	n.t.Helper()
	deadline := time.Now().Add(time.Minute)
	for now := range time.Tick(50 * time.Millisecond) {
		content, _ := os.ReadFile(filepath.Join(n.home, file))
		if strings.Count(string(content), text) == count {
			return
		}
		if now.After(deadline) {
			n.t.Fatalf("%s lacks %s %d times:\n%s", file, text, count, content)
		}
	}
}

func batch(t *testing.T, bodies ...any) plog.Logs {
	logs := plog.NewLogs()
	resource := logs.ResourceLogs().AppendEmpty()
	resource.Resource().Attributes().PutStr("service.name", "gate")
	records := resource.ScopeLogs().AppendEmpty().LogRecords()
	for _, body := range bodies {
		record := records.AppendEmpty()
		record.SetTraceID([16]byte{1})
		must(t, record.Body().FromRaw(body))
	}
	return logs
}

const (
	alerts      = "logs/alerts/alerts.json"
	failedLogin = "Jan  1 00:00:00 web1 sshd[1]: Failed password for root from 203.0.113.7 port 5112 ssh2"
	rules       = `<group name="doors,"><rule id="100900" level="5"><decoded_as>json</decoded_as>
<field name="door.number">^7$</field><description>Door of $(shipper.service.name)</description></rule></group>`
)

func TestExporter(t *testing.T) {
	n := node{t, t.TempDir(), freePort(t)}
	n.run("init", "--listen", "127.0.0.1", "--api-port", n.port, "--port", freePort(t), "--metrics", "127.0.0.1:"+freePort(t), "--agent-port", "0", "--enrol-port", "0")
	must(t, os.WriteFile(filepath.Join(n.home, "etc/rules/doors.xml"), []byte(rules), 0o644))
	n.run("node", "--daemon", "-r")
	defer n.run("stop")
	var added struct{ Token string }
	must(t, json.Unmarshal(n.run("senders", "add", "collector", "--json"), &added))

	door := map[string]any{"door": map[string]any{"number": 7}}
	for _, encoding := range []string{"proto", "json"} {
		e := n.exporter(added.Token, encoding)
		err := e.ConsumeLogs(t.Context(), batch(t, door, strings.Repeat("x", 1<<20)))
		if !consumererror.IsPermanent(err) {
			t.Fatalf("a long line in %s: %v", encoding, err)
		}
		if encoding == "proto" && !strings.Contains(err.Error(), "record 2: the event has more") { // it reads no cause from JSON
			t.Errorf("the exporter doesn't log the cause: %v", err)
		}
		must(t, e.ConsumeLogs(t.Context(), batch(t, failedLogin, "Latin-1 \xfc and a zero \x00", door)))
	}
	n.await(alerts, `"full_log":"`+failedLogin+`"`, 2)
	n.await(alerts, "Door of gate", 2)

	// A node that can't check the token defers the batch, and gets it after its repair.
	n.run("stop")
	table := filepath.Join(n.home, "queue/db/testudo-senders.json")
	must(t, os.Rename(table, table+".good"))
	must(t, os.WriteFile(table, []byte("damaged"), 0o600))
	n.run("node", "--daemon", "-r")
	e, logs, sent := n.exporter(added.Token, "proto"), batch(t, door), make(chan error, 1)
	go func() { sent <- e.ConsumeLogs(t.Context(), logs) }()
	n.await("logs/cluster.log", "answered 503", 1)
	n.run("stop")
	must(t, os.Rename(table+".good", table))
	n.run("node", "--daemon", "-r")
	must(t, <-sent)
	n.await(alerts, "Door of gate", 3)
}
