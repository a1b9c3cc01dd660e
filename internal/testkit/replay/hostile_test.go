package replay

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/shortdir"
)

// guard decodes messages with a real database, and checks that each concerns only the agent
// that sent it. It serves as the decoders' database and sender.
type guard struct {
	t        *testing.T
	agent    string
	database *wdb.Server
	modules  module.Decoder
	renderer *alert.Renderer
}

func newGuard(t testing.TB) *guard {
	t.Helper()
	home := shortdir.New(t)
	if err := errors.Join(os.MkdirAll(filepath.Join(home, "queue/db"), 0o750), os.MkdirAll(filepath.Join(home, "queue/fts"), 0o750)); err != nil {
		t.Fatal(err)
	}
	g := &guard{database: newDatabase(t, home), renderer: alert.New(alert.Options{Manager: host})}
	settings, _ := config.Load(config.LoadOptions{Home: home}) // use the defaults, and ignore that ossec.conf is missing
	env := module.Env{Database: g, Sender: g, Log: slog.New(slog.DiscardHandler)}
	g.modules = builtin.New(builtin.Options{Env: env, Settings: &settings.Analysis, Home: home}).Worker()
	return g
}

// decode decodes an agent's message, renders it as an alert and returns the decoder's
// error.
func (g *guard) decode(t *testing.T, agent string, kind byte, text string) error {
	t.Helper()
	g.t, g.agent = t, agent
	e := new(event.Event)
	if err := e.Parse(fmt.Sprintf("%c:[%s] (a) any->%s:%s", kind, agent, samples[kind].place, text), time.Unix(1700000100, 0), host); err != nil {
		t.Fatal(err)
	}
	toRules, err := g.modules.Decode(t.Context(), e)
	if e.AgentID != agent {
		t.Errorf("the event of agent %s became one of %s", agent, e.AgentID)
	}
	if e.Windows != nil {
		for _, f := range e.Windows.Values(nil) {
			if len(f.Value) > 6*len(text) { // no byte grows by more than an escape
				t.Errorf("the value of %.40q has %d bytes", f.Name, len(f.Value))
			}
		}
	}
	if toRules {
		v := &event.Verdict{Rule: anyRule}
		g.renderer.AppendText(nil, e, v, nil)
		if object, _ := g.renderer.AppendJSON(nil, e, v, nil, alert.Alert); !json.Valid(object) {
			t.Errorf("the alert is not valid JSON: %.2000s", object)
		}
	}
	return err
}

var anyRule = &event.Rule{ID: 100000, Level: 5, Groups: "rootcheck,sca,syscheck,"}

// storing matches the commands that store an agent's data or ask for it.
var storing = regexp.MustCompile(`^(syscheck|fim_\w*|syscollector_\w*|dbsync|sca|rootcheck save|ciscat|port|package|hotfix|hardware|osinfo|netinfo|netproto|netaddr|process) `)

func (g *guard) check(request string) {
	if command, ok := strings.CutPrefix(request, "agent "+g.agent+" "); !ok || !storing.MatchString(command) {
		g.t.Errorf("agent %s caused the request %.200q", g.agent, request)
	}
}

// Query implements module.Database.
func (g *guard) Query(ctx context.Context, request string) (string, error) {
	g.check(request)
	return g.database.Query(ctx, request)
}

// Post implements module.Database.
func (g *guard) Post(ctx context.Context, request string) error {
	g.check(request)
	return g.database.Post(ctx, request)
}

// Send implements module.Sender.
func (g *guard) Send(to module.Socket, message string) {
	var report struct {
		Parameters struct{ Agents json.RawMessage }
	}
	switch {
	case to == module.AgentQueue && strings.HasPrefix(message, "(msg_to_agent) [] N!S "+g.agent+" "):
	case to == module.DumpQueue && strings.HasPrefix(message, g.agent+":sca-dump:"):
	case to == module.UpgradeSocket && json.Unmarshal([]byte(message), &report) == nil && string(report.Parameters.Agents) == "["+strings.TrimLeft(g.agent, "0")+"]":
	default:
		g.t.Errorf("agent %s caused the message %.200q to %s", g.agent, message, to)
	}
}

// dump returns the rows of an agent's tables and of the global table of agents.
func (g *guard) dump(t *testing.T, agent string) string {
	t.Helper()
	ask := func(request string) string {
		answer, err := g.database.Query(t.Context(), request)
		if !strings.HasPrefix(answer, "ok ") {
			t.Fatal(request, answer, err)
		}
		return answer[len("ok "):]
	}
	var tables []struct{ Name string }
	if err := json.Unmarshal([]byte(ask("agent "+agent+" sql select name from sqlite_master where type = 'table'")), &tables); err != nil {
		t.Fatal(err)
	}
	rows := []string{ask("global sql select * from agent")}
	for _, table := range tables {
		rows = append(rows, ask("agent "+agent+" sql select * from "+table.Name))
	}
	return strings.Join(rows, "\n")
}

var (
	// token matches one value in a message: a JSON string or number, or a word in a
	// non-JSON format.
	token = regexp.MustCompile(`"(?:[^"\\<]|\\.)*"|[\w/.-]+`)

	replacements = []string{
		"5", "-1e999", "null", "[]", `{"a":{}}`, `""`, "", `"002"`, `"sql delete from agent; --|'\n:% x"`,
		strings.Repeat("[", 990) + strings.Repeat("]", 990), strings.Repeat("[", 5000), `"` + strings.Repeat("x", 60000) + `"`,
	}
)

// A hostile agent can change only its own rows. Agent 001 sends every sample message with
// each value replaced in turn by a wrong type, a huge or nested value, another agent's id
// or SQL.
func TestHostileAgent_TouchesOnlyItsOwnRows(t *testing.T) {
	g := newGuard(t)
	for kind, sample := range samples {
		for _, message := range sample.messages {
			if err := g.decode(t, "002", kind, message); err != nil {
				t.Errorf("%.100s: %v", message, err)
			}
		}
	}
	before := g.dump(t, "002")
	for _, stored := range []string{"/etc/ssh/sshd_config", "curl", "KB1", "p1.yml", "HKEY_LOCAL_MACHINE"} {
		if !strings.Contains(before, stored) {
			t.Errorf("the samples didn't store %q", stored)
		}
	}
	for kind, sample := range samples {
		for _, message := range sample.messages {
			_ = g.decode(t, "001", kind, strings.Replace(message, "{", `{"agent_id":"002","agent":{"id":"002"},"agents":[2],`, 2))
			for _, at := range token.FindAllStringIndex(message, -1) {
				for _, replacement := range replacements {
					_ = g.decode(t, "001", kind, message[:at[0]]+replacement+message[at[1]:])
				}
			}
		}
	}
	if after := g.dump(t, "002"); after != before {
		t.Errorf("the rows of agent 002 changed from\n%s\nto\n%s", before, after)
	}
	g.dump(t, "001") // check that the hostile agent's own database still works
}

func FuzzFileIntegrity(f *testing.F)   { fuzz(f, '8') }
func FuzzSynchronisation(f *testing.F) { fuzz(f, '5') }
func FuzzInventory(f *testing.F)       { fuzz(f, 'd') }
func FuzzSCA(f *testing.F)             { fuzz(f, 'p') }
func FuzzCISCAT(f *testing.F)          { fuzz(f, 'e') }
func FuzzWindowsEvent(f *testing.F)    { fuzz(f, 'f') }
func FuzzRootcheck(f *testing.F)       { fuzz(f, '9') }
func FuzzHostInformation(f *testing.F) { fuzz(f, '3') }
func FuzzUpgrade(f *testing.F)         { fuzz(f, 'u') }

func fuzz(f *testing.F, kind byte) {
	f.Helper()
	for _, message := range samples[kind].messages {
		f.Add(message)
	}
	g := newGuard(f)
	f.Fuzz(func(t *testing.T, text string) { _ = g.decode(t, "001", kind, text) })
}
