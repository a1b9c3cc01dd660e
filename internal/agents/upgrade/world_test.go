package upgrade

import (
	"context"
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/taskdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

const taskFile = "queue/tasks/tasks.db"

// content is the upgrade package that all tests use. It is sent in three chunks.
var content = strings.Repeat("wpk \x00\xff", 30)

// world is an Upgrader with a real task database, a repository on loopback, and fake agents
// that record the messages they receive.
type world struct {
	t      *testing.T
	config Config
	u      *Upgrader
	tasks  *TaskManager
	rows   map[agent.ID]target
	files  map[string]string // contents of the repository's files, by path

	mu       sync.Mutex
	received string   // the package, as the agents got it
	commands []string // all other requests to agents
	refuse   string   // agents answer requests that contain this text with an error
}

func ubuntu(id agent.ID, version string) target {
	return target{ID: id, Status: agent.Active, Version: "Wazuh v" + version, Platform: "ubuntu", Major: "22", Minor: "04", Arch: "x86_64"}
}

func newWorld(t *testing.T, agents ...target) *world {
	dir, log := t.TempDir(), slog.New(slog.DiscardHandler)
	home, err := confine.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { home.Close() })
	w := &world{t: t, rows: map[agent.ID]target{}, files: map[string]string{
		"/linux/x86_64/versions":                            fmt.Sprintf("v4.7.5 %x\nv4.0.0 %[1]x\nv4.6.0 %040[2]d\nv4.5.0 %040[2]d", sha1.Sum([]byte(content)), 0),
		"/linux/x86_64/wazuh_agent_v4.7.5_linux_x86_64.wpk": content,
		"/linux/x86_64/wazuh_agent_v4.0.0_linux_x86_64.wpk": content,
		"/linux/x86_64/wazuh_agent_v4.6.0_linux_x86_64.wpk": content,
	}}
	for _, a := range agents {
		w.rows[a.ID] = a
	}
	repository := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		if text, ok := w.files[r.URL.Path]; ok {
			fmt.Fprint(out, text)
		} else {
			http.NotFound(out, r)
		}
	}))
	t.Cleanup(repository.Close)
	w.tasks = &TaskManager{DB: taskdb.New(filepath.Join(dir, taskFile)), Timeout: time.Hour, Keep: time.Hour, Log: log}
	w.config = Config{
		Home: home, Node: "w1", Settings: config.Upgrades{Repository: repository.URL, ChunkSize: 64, Parallel: 2},
		Agents: w, AskAgent: w.askAgent, Log: log,
		AskTasks: func(ctx context.Context, message []byte) ([]byte, error) { return w.tasks.Answer(ctx, message), nil },
	}
	w.u = New(w.config)
	return w
}

func (w *world) AgentInfo(_ context.Context, id agent.ID) (agentdb.Page, error) {
	if row, ok := w.rows[id]; ok {
		return agentdb.Page{JSON: encode([]target{row})}, nil
	}
	return agentdb.Page{JSON: []byte("[]")}, nil
}

func (w *world) askAgent(_ context.Context, _ agent.ID, request []byte) ([]byte, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.refuse != "" && strings.Contains(string(request), w.refuse) {
		return []byte("err Refused"), nil
	}
	var message struct {
		Command    string
		Parameters struct{ Buffer []byte }
	}
	component, text, _ := strings.Cut(string(request), " ")
	words := strings.SplitN(text, " ", 4)
	if component == "com" {
		message.Command, message.Parameters.Buffer = words[0], []byte(words[len(words)-1])
	} else if err := json.Unmarshal([]byte(text), &message); err != nil {
		return nil, err
	}
	if message.Command == "write" {
		w.received += string(message.Parameters.Buffer)
	} else {
		w.commands = append(w.commands, string(request))
	}
	answer := map[string]string{"sha1": fmt.Sprintf("%x", sha1.Sum([]byte(w.received))), "upgrade": "0"}[message.Command]
	if component == "com" {
		return []byte("ok " + answer), nil
	}
	return fmt.Appendf(nil, `{"error":0,"message":%q,"data":[]}`, answer), nil
}

// ask sends a command to the Upgrader, and returns the first entry of the reply.
func (w *world) ask(command, parameters string) entry {
	w.t.Helper()
	var r reply
	text := w.u.Answer(w.t.Context(), fmt.Appendf(nil, `{"command":%q,"parameters":{%s}}`, command, parameters))
	if err := json.Unmarshal(text, &r); err != nil || len(r.Data) == 0 {
		w.t.Fatalf("reply %s: %v", text, err)
	}
	return r.Data[0]
}

// drain runs the Upgrader until it has no jobs and has cleaned up.
func (w *world) drain() {
	w.t.Helper()
	ctx, stop := context.WithTimeout(w.t.Context(), time.Minute)
	var running sync.WaitGroup
	running.Go(func() { _ = w.u.Run(ctx) })
	defer running.Wait()
	defer stop()
	for tick := time.Tick(time.Millisecond); ctx.Err() == nil; <-tick {
		if _, err := w.config.Home.Stat(layout.UpgradesDir); err != nil {
			return
		}
	}
	w.t.Fatal("the jobs haven't ended")
}

// result returns the status of agent 7's task, followed by its error message if any.
func (w *world) result() string {
	w.t.Helper()
	e := w.ask(commandResult, `"agents":[7]`)
	if e.ErrorText != nil {
		return e.Status + ": " + *e.ErrorText
	}
	return e.Status
}
