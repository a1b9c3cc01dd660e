package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/spool"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/shortdir"
)

// A small ruleset with everything that the tests need.
const (
	testDecoders = `<decoder name="app"><program_name>^app</program_name></decoder>
<decoder name="app-user"><parent>app</parent><regex>user=(\S+)</regex><order>user</order></decoder>
<decoder name="plain"><prematch>^plain </prematch></decoder>`
	testRules = `<group name="syslog,">
<rule id="1" level="0" noalert="1"><category>syslog</category><description>All log lines.</description></rule>
<rule id="100" level="5"><decoded_as>app</decoded_as><description>App: $(dstuser)</description></rule>
<rule id="101" level="0"><decoded_as>plain</decoded_as><description>Plain</description></rule>
</group>`
)

// newHome creates a temporary installation directory with testDecoders and testRules.
func newHome(t testing.TB) string {
	t.Helper()
	home := shortdir.New(t)
	for _, dir := range []string{"queue/db", "queue/sockets", "queue/fts", "queue/diff", "logs/alerts", "logs/archives", "logs/firewall", "stats", "var/run"} {
		if err := os.MkdirAll(filepath.Join(home, dir), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range map[string]string{"ruleset/decoders/0001-test.xml": testDecoders, "ruleset/rules/0001-test.xml": testRules} {
		path := filepath.Join(home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, []byte(text), 0o640)); err != nil {
			t.Fatal(err)
		}
	}
	return home
}

// newConfig returns a configuration with all output files enabled.
func newConfig(home string) Config {
	settings := config.Default(home).Analysis
	settings.TextArchives, settings.JSONArchives = true, true
	return Config{Home: home, Settings: &settings, NodeName: "node01", SpoolBytes: 64 << 20}
}

// start runs a service. The returned function stops it and fails the test if Run
// returned an error.
func start(t testing.TB, c Config) (s *Service, stop func()) {
	t.Helper()
	s, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	s.loader.quiet = 0 // no need to wait for files to settle: tests replace one at a time
	s.drainTime = time.Minute
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	select {
	case <-s.Ready():
	case err := <-done:
		t.Fatal(err)
	}
	ended := false
	stop = func() {
		if ended {
			return
		}
		ended = true
		cancel()
		if err := errors.Join(<-done, s.Close()); err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(stop)
	return s, stop
}

// dial connects to the named socket in home/queue/sockets.
func dial(t testing.TB, network, home, name string) net.Conn {
	t.Helper()
	conn, err := net.Dial(network, filepath.Join(home, "queue/sockets", name))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func readLines(t testing.TB, home, name string) []string {
	t.Helper()
	text, err := alertfile.Read(home, name)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

// When Run returns, every accepted event is in the files, in order for each agent,
// whether it came through Submit or the socket.
func TestService_NothingIsLost(t *testing.T) {
	home := newHome(t)
	c := newConfig(home)
	c.SpoolBytes = 256 << 10 // a small spool, so that senders have to wait
	s, stop := start(t, c)
	conn := dial(t, "unixgram", home, "queue")
	const agents, each = 5, 2000
	submitted := make(chan error)
	go func() {
		var err error
		for i := range each {
			for agent := range agents {
				message := fmt.Sprintf("1:[%03d] (a%d) any->/x:Dec 18 21:00:00 h app: user=submit%d", agent+1, agent+1, i)
				err = errors.Join(err, s.Submit(t.Context(), []byte(message)))
			}
		}
		submitted <- err
	}()
	for i := range each {
		for agent := range agents {
			if _, err := fmt.Fprintf(conn, "1:[%03d] (a%d) any->/x:Dec 18 21:00:00 h app: user=socket%d", agent+1, agent+1, i); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := <-submitted; err != nil {
		t.Fatal(err)
	}
	stop()
	next := map[string]int{}
	for _, line := range readLines(t, home, "logs/alerts/alerts.json") {
		var alert struct {
			Agent struct{ ID string }
			Data  struct{ Dstuser string }
		}
		if err := json.Unmarshal([]byte(line), &alert); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		source := strings.TrimRight(alert.Data.Dstuser, "0123456789")
		if want := fmt.Sprint(source, next[alert.Agent.ID+source]); alert.Data.Dstuser != want {
			t.Fatalf("agent %s: got %s, want %s", alert.Agent.ID, alert.Data.Dstuser, want)
		}
		next[alert.Agent.ID+source]++
	}
	for agent := range agents {
		for _, source := range []string{"socket", "submit"} {
			if id := fmt.Sprintf("%03d", agent+1); next[id+source] != each {
				t.Errorf("agent %s: %d of %d events by %s", id, next[id+source], each, source)
			}
		}
	}
	if err := s.Submit(t.Context(), []byte("1:/x:late")); !errors.Is(err, spool.ErrClosed) {
		t.Errorf("Submit after the end: %v", err)
	}
}

// Log files that can't be opened don't stop the node. The analysis starts once they can
// be opened.
func TestService_FilesAtStart(t *testing.T) {
	c := newConfig(newHome(t))
	c.Health = status.NewBoard()
	alerts := filepath.Join(c.Home, "logs/alerts")
	if err := errors.Join(os.Remove(alerts), os.WriteFile(alerts, nil, 0o640)); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		s, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		rules, _ := s.loader.poll()
		opened := make(chan bool)
		go func() { opened <- s.waitForFiles(t.Context(), rules) }()
		synctest.Wait()
		if all := c.Health.All(); len(all) != 1 || all[0].Name != notStarted.Name || !strings.Contains(all[0].Detail, "alerts") {
			t.Errorf("%+v", all)
		}
		if err := os.Remove(alerts); err != nil {
			t.Fatal(err)
		}
		if !<-opened || len(c.Health.All()) != 0 {
			t.Errorf("not opened: %+v", c.Health.All())
		}
		if err := errors.Join(s.close(), s.closeSockets(), s.Close()); err != nil {
			t.Error(err)
		}
	})
}
