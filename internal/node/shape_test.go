package node

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

var update = flag.Bool("update", false, "rewrite "+shapeFile)

const shapeFile = "testdata/shape.txt"

// keyOf returns the key of a service in the section "services" of testudo.yaml.
func keyOf(s config.Service) string { return strings.TrimPrefix(s.Setting(), "services.") }

// shapeSections configures the services that would otherwise be idle in a new home.
const shapeSections = `<ossec_config>
<global><email_notification>yes</email_notification><smtp_server>127.0.0.1</smtp_server>
<email_from>from@example.com</email_from><email_to>ops@example.com</email_to><forward_to>out</forward_to></global>
<socket><name>out</name><location>var/run/out.sock</location></socket>
<integration><name>slack</name><hook_url>http://127.0.0.1/</hook_url><alert_format>json</alert_format></integration>
<syslog_output><server>127.0.0.1</server></syslog_output>
<agentless><type>probe</type><host>a@127.0.0.1</host><state>periodic</state></agentless>
<localfile><log_format>syslog</log_format><location>logs/app.log</location></localfile>
</ossec_config>
`

// TestNew_Shape compares the tasks, order of closing, pid files, sockets and keys of /status
// with shapeFile. The file has the full record of each role with all services embedded. For
// each other case it has the lines that are missing (-) or new (+).
func TestNew_Shape(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	previous := map[string]string{}
	for _, role := range []config.Role{config.Master, config.Worker} {
		h := newShapeHome(t, role)
		full := h.record(choices(config.Embedded, ""))
		fmt.Fprintf(&got, "== %s: all embedded\n%s\n", role, strings.Join(full, "\n"))
		add := func(name string, record []string) {
			text := difference(full, record)
			if text == previous[name] && role == config.Worker {
				text = "as for the master\n"
			}
			previous[name] = text
			fmt.Fprintf(&got, "== %s: %s\n%s", role, name, text)
		}
		add("all external", h.record(choices(config.External, "")))
		var taken []*selfrepair.TakenError
		for _, s := range config.Services() {
			add(keyOf(s)+" external", h.record(choices(config.Embedded, keyOf(s))))
			taken = append(taken, &selfrepair.TakenError{Service: s.Setting(), Daemon: s.Daemon()})
		}
		add("stepped aside from all", h.record("", taken...))
		add("other processes serve the sockets of events and responses", h.recordBeside("queue/sockets/queue", "queue/alerts/execq"))
		for _, s := range config.Services() {
			h.write("bin/"+s.Daemon(), "")
		}
		add("daemons installed", h.record(""))
	}
	if *update {
		if err := os.WriteFile(shapeFile, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(shapeFile)
	if diff := gocmp.Diff(string(want), got.String()); err != nil || diff != "" {
		t.Errorf("%v; if the change is intended, run the test with -update (-want +got):\n%s", err, diff)
	}
}

// choices returns a "services" section of testudo.yaml that sets every service to choice.
// The service whose key equals the argument external is set to "external" instead.
func choices(choice, external string) string {
	text := "services:\n"
	for _, s := range config.Services() {
		if keyOf(s) == external {
			text += "  " + keyOf(s) + ": external\n"
		} else {
			text += "  " + keyOf(s) + ": " + choice + "\n"
		}
	}
	return text
}

// difference returns a line diff between from and to. A line that has moved appears as both
// added and removed.
func difference(from, to []string) (text string) {
	for _, line := range to {
		at := slices.Index(from, line)
		if at < 0 {
			text += "+ " + line + "\n"
			continue
		}
		text += difference(from[:at], nil)
		from = from[at+1:]
	}
	for _, line := range from {
		text += "- " + line + "\n"
	}
	return text
}

// shapeHome is a home in which every service has work to do.
type shapeHome struct {
	*testing.T
	dir string
}

func newShapeHome(t *testing.T, role config.Role) shapeHome {
	const here = "127.0.0.1"
	h := shapeHome{t, shortdir.New(t)}
	_, err := home.Init(h.dir, home.Spec{
		Role: string(role), Name: "n", Key: strings.Repeat("k", 32), Master: here, Bind: here, AgentBind: here,
		Port: freeport.New(t), APIPort: freeport.New(t), SyslogFrom: []netip.Prefix{netip.MustParsePrefix(here + "/32")},
		Ruleset: long.SampleRuleset,
	}, false)
	h.must(err)
	conf, err := os.ReadFile(filepath.Join(h.dir, config.ConfPath))
	h.must(err)
	h.write(config.ConfPath, string(conf)+shapeSections)
	return h
}

func (h shapeHome) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h shapeHome) write(name, text string) {
	path := filepath.Join(h.dir, name)
	h.must(os.MkdirAll(filepath.Dir(path), 0o770))
	h.must(os.WriteFile(path, []byte(text), 0o640))
}

// recordBeside is like record with default settings, but first opens the given datagram
// sockets, as running Wazuh daemons would.
func (h shapeHome) recordBeside(sockets ...string) []string {
	for _, socket := range sockets {
		path := filepath.Join(h.dir, socket)
		conn, err := net.ListenPacket("unixgram", path)
		h.must(err)
		defer os.Remove(path)
		defer conn.Close()
	}
	return h.record("")
}

var portNumber = regexp.MustCompile(`:\d+$`)

// build builds a node with this testudo.yaml. The caller must close it.
func (h shapeHome) build(settings string, steppedAside ...*selfrepair.TakenError) *instance {
	h.write(layout.Settings, settings+"metrics: {address: ''}\nenrolment: {address: 127.0.0.1}\n")
	c, problems := config.Load(config.LoadOptions{Home: h.dir})
	h.must(config.Error(problems))
	c.Testudo.Metrics.Address, c.Auth.Port = "127.0.0.1:0", 0
	if c.Remote.Secure != nil {
		c.Remote.Secure.Port = 0
	}
	for i := range c.Remote.Syslog {
		c.Remote.Syslog[i].Port = 0
	}
	n, err := newInstance(h.Context(), Options{Config: c, Log: slog.New(slog.DiscardHandler), SteppedAside: steppedAside})
	h.must(err)
	return n
}

// record builds and closes a node, and returns one line for each fact about it.
func (h shapeHome) record(settings string, steppedAside ...*selfrepair.TakenError) (lines []string) {
	n := h.build(settings, steppedAside...)
	add := func(kind string, names ...string) {
		for _, name := range names {
			lines = append(lines, kind+" "+portNumber.ReplaceAllString(name, ""))
		}
	}
	add("task", taskNames(n.group)...)
	for _, s := range n.services {
		var names []string
		for _, part := range s.parts.all() {
			for _, t := range part.tasks {
				names = append(names, t.name)
			}
		}
		add("task of a part", slices.Sorted(slices.Values(names))...)
	}
	add("role task", taskNames(n.roles.latest().group)...)
	add("pid file", h.pidFiles()...)
	add("socket", h.sockets(n.sockets())...)
	add("status", h.keys(n.metrics)...)
	var closed []string
	n.onClosing = func(s stage) { closed = append(closed, cmp.Or(string(s), "other services")) }
	n.Close()
	add("close", slices.Compact(closed)...)
	add("pid file left", h.pidFiles()...)
	return lines
}

func taskNames(g *lifecycle.Group) (names []string) {
	for _, task := range reflect.ValueOf(g).Elem().FieldByName("tasks").Seq2() {
		names = append(names, task.Elem().FieldByName("name").String())
	}
	return names
}

func (h shapeHome) pidFiles() (daemons []string) {
	entries, err := os.ReadDir(filepath.Join(h.dir, "var/run"))
	h.must(err)
	for _, e := range entries {
		if daemon, ok := strings.CutSuffix(e.Name(), fmt.Sprintf("-%d.pid", os.Getpid())); ok {
			daemons = append(daemons, daemon)
		}
	}
	return daemons
}

func (h shapeHome) sockets(all []selfrepair.Socket) (lines []string) {
	for _, s := range all {
		lines = append(lines, fmt.Sprintf("%s daemon=%s service=%s yields=%t", strings.TrimPrefix(s.Path(), h.dir+"/"), s.Daemon, s.Service, s.Yields))
	}
	slices.Sort(lines)
	return lines
}

// keys returns the keys of a JSON object in their order.
func (h shapeHome) keys(object json.Marshaler) (keys []string) {
	text, err := object.MarshalJSON()
	h.must(err)
	d := json.NewDecoder(bytes.NewReader(text))
	_, err = d.Token()
	h.must(err)
	for d.More() {
		key, err := d.Token()
		h.must(err)
		h.must(d.Decode(new(json.RawMessage)))
		keys = append(keys, key.(string))
	}
	return keys
}
