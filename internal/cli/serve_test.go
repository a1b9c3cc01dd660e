package cli

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
	"testudo/internal/cli/setupcmd"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/serve"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

// When serve rebuilds the node because a Wazuh daemon has taken over one service, the
// services that were already external stay external.
func TestServe_KeepsExternalServicesAfterSteppingAside(t *testing.T) {
	cfg := config.Default(shortdir.New(t))
	cfg.Cluster.Disabled, cfg.Cluster.Key = false, config.Secret(strings.Repeat("k", 32))
	cfg.Cluster.BindAddr, cfg.Cluster.Port, cfg.Testudo.Metrics.Address = "127.0.0.1", 0, ""
	in := func(name string) string { return filepath.Join(cfg.Home, name) }
	for _, dir := range []string{"logs", layout.SharedDir, layout.DatabaseDir, layout.ClusterDir, layout.SocketDir, layout.RunDir} {
		check.Must(t, os.MkdirAll(in(dir), 0o770))
	}
	// This socket makes the first node treat the analysis as external. The pid file of
	// wazuh-monitord then makes serve rebuild the node.
	analysis, err := net.ListenPacket("unixgram", in(layout.EventSocket))
	check.Must(t, err, os.WriteFile(in(fmt.Sprintf("%s/wazuh-monitord-%d.pid", layout.RunDir, os.Getppid())), nil, 0o640))
	defer analysis.Close()
	systemd, err := net.ListenPacket("unixgram", in("notify"))
	check.Must(t, err)
	defer systemd.Close()
	t.Setenv("NOTIFY_SOCKET", in("notify"))
	ctx, stop := context.WithCancel(t.Context())
	go func() {
		_, _, _ = systemd.ReadFrom(make([]byte, 64)) // wait until the second node reports that it is ready
		stop()
	}()
	n := serve.Node{Config: cfg, StayRoot: true, Console: silentConsole{}}
	check.Must(t, n.Run(ctx))
	log, err := os.ReadFile(in(layout.ClusterLog))
	for _, text := range []string{"such as the wazuh-analysisd", "has left the work of wazuh-monitord"} {
		if count := strings.Count(string(log), text); count != 1 {
			t.Errorf("the log has %q %d times, want once: %v\n%s", text, count, err, log)
		}
	}
}

func TestServe_NotifiesSystemdOnceItAcceptsEvents(t *testing.T) {
	dir := filepath.Join(shortdir.New(t), "m")
	var create setupcmd.Init
	_, err := kong.Must(&create).Parse(strings.Fields("--role master --name m --no-local-logs --bind 127.0.0.1 --enrol-port 0 --agent-port 0 --api-port 0 --metrics off --unattended --home " + dir))
	check.Must(t, err)
	check.Must(t, create.Run(&command.Env{Ctx: t.Context(), Out: io.Discard}))
	cfg, _ := config.Load(config.LoadOptions{Home: dir})
	cfg.Cluster.Port = 0
	systemd, err := net.ListenPacket("unixgram", filepath.Join(dir, "notify"))
	check.Must(t, err)
	defer systemd.Close()
	t.Setenv("NOTIFY_SOCKET", systemd.LocalAddr().String())
	ctx, stop := context.WithCancel(t.Context())
	socketErr := make(chan error, 1)
	go func() {
		_, _, _ = systemd.ReadFrom(make([]byte, 64))
		_, err := os.Stat(filepath.Join(dir, layout.EventSocket))
		socketErr <- err
		stop()
	}()
	n := serve.Node{Config: cfg, StayRoot: true, Console: silentConsole{}}
	check.Must(t, n.Run(ctx))
	check.Must(t, <-socketErr)
}

type silentConsole struct{}

func (silentConsole) Notice(string)                        {}
func (silentConsole) Started()                             {}
func (silentConsole) StopReason() string                   { return "" }
func (silentConsole) LogRewriter(bool) func(string) string { return nil }
