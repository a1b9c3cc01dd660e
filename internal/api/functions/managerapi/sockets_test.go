package managerapi

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

func TestActiveConf(t *testing.T) {
	const mail, analysis, auth = socketDir + "mail", layout.AnalysisSocket, socketDir + "auth"
	tests := []struct {
		name, component, socket, answer, want string
		code                                  errcode.Code
		class                                 errcode.Class
	}{
		{"text", "mail", mail, `ok {"email":{"a":1}}`, `[{"email":{"a":1}}]`, 0, ""},
		{"JSON", "analysis", analysis, `{"error":0,"data":{"global":{"x":1}}}`, `[{"global":{"x":1}}]`, 0, ""},
		{"nothing", "mail", mail, `ok {}`, `[]`, 0, ""},
		{"manager's agent component", "agent", analysis, `{"error":0,"data":{"q":1}}`, `[{"q":1}]`, 0, ""},
		{"enrolment password", "auth", auth, `ok {"auth":{"use_password":"yes"}}`, `[{"auth":{"use_password":"yes"},"authd.pass":"secret"}]`, 0, ""},
		{"no password", "auth", auth, `ok {"auth":{"use_password":"no"}}`, `[{"auth":{"use_password":"no"}}]`, 0, ""},
		{"unknown", "mail", mail, `err Could not get requested section`, "", errcode.ConfigUnknown, errcode.ClassBadRequest},
		{"unknown in JSON", "analysis", analysis, `{"error":2,"data":"bad section"}`, "", errcode.ConfigUnknown, errcode.ClassBadRequest},
		{"unreachable", "auth", auth, `err Cannot send request`, "", errcode.ComponentSilent, errcode.ClassBadRequest},
		{"one word", "mail", mail, `okwithoutspace`, "", errcode.ComponentFailed, errcode.ClassInternal},
		{"no object", "mail", mail, `ok [1]`, "", errcode.ComponentFailed, errcode.ClassInternal},
		{"no JSON", "analysis", analysis, `nope`, "", errcode.ComponentFailed, errcode.ClassInternal},
		{"no error", "analysis", analysis, `{"data":{}}`, "", errcode.ComponentFailed, errcode.ClassInternal},
		{"connection closed", "mail", mail, ``, "", errcode.SocketIO, errcode.ClassException},
		{"not there", "syscheck", "", ``, "", errcode.SocketRefused, errcode.ClassBadRequest},
		{"no component", "zzz", "", ``, "", errcode.UnknownComponent, errcode.ClassBadRequest},
		{"none named", "", "", ``, "", errcode.ComponentMissing, errcode.ClassBadRequest},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := newFixture(t)
			h.write(layout.EnrolPassword, "secret\n")
			if test.socket != "" {
				h.serve(test.socket, always(test.answer))
			}
			o := h.call("wazuh.manager.get_config", `{"component": "`+test.component+`", "config": "global"}`)
			if test.code == 0 {
				if got := strings.ReplaceAll(h.items(o), " ", ""); got != test.want {
					t.Errorf("got %s, want %s", got, test.want)
				}
				return
			}
			if got := h.failure(o); got.Code != test.code || got.Class != test.class {
				t.Errorf("error %v (%s), want %d (%s)", got, got.Class, test.code, test.class)
			}
		})
	}
}

// A section name cannot inject additional words into the request to the daemon.
func TestActiveConf_Names(t *testing.T) {
	h := newFixture(t)
	h.serve(socketDir+"mail", always(`ok {}`))
	for _, name := range []string{"a b", "a\nb", "\u00e9", strings.Repeat("x", maxConfigName+1)} {
		kwargs, err := json.Marshal(map[string]string{"component": "mail", "config": name})
		if err != nil {
			t.Fatal(err)
		}
		if got := h.failure(h.call("wazuh.manager.get_config", string(kwargs))); got.Code != errcode.ConfigUnknown {
			t.Errorf("%q: error %v, want 1116", name, got)
		}
	}
	if asked := h.requests(socketDir + "mail"); len(asked) != 0 {
		t.Errorf("the daemon was asked %q", asked)
	}
}

// A socket without a listener, a daemon that never replies and an expired request each
// produce an error.
func TestAsk_UnresponsiveDaemon(t *testing.T) {
	h := newFixture(t)
	h.staleSocket(comSocket)
	if got := h.failure(h.call("wazuh.manager.validation", `{}`)); got.Code != errcode.SocketMissing || !strings.Contains(got.Error(), "'com' cannot receive connections") {
		t.Errorf("validation: %v", got)
	}
	if got := h.failure(h.call("wazuh.manager.get_config", `{"component": "com", "config": "logging"}`)); got.Code != errcode.SocketRefused || got.Class != errcode.ClassInternal {
		t.Errorf("get_config: %v", got)
	}
	h.build(Config{SocketTimeout: 50 * time.Millisecond})
	until := make(chan struct{})
	h.serve(layout.ListenerSocket, func(string) string { <-until; return "ok" })
	defer close(until)
	if got := h.failure(h.call("wazuh.manager.get_config", `{"component": "request", "config": "remote"}`)); got.Code != errcode.RequestTimeout {
		t.Errorf("a silent daemon: %v, want 3020", got)
	}
	h.build(Config{})
	ctx, cancel := context.WithCancelCause(context.Background())
	cancel(errcode.New(errcode.APITimeout, nil))
	o := h.run(ctx, &dapi.Call{Node: "w3", Permissions: rbac.All()}, "wazuh.manager.validation", `{}`)
	if o.Err == nil {
		t.Errorf("expired request: %s", o.JSON())
	}
}

// staleSocket creates a socket file that no process listens on.
func (h *fixture) staleSocket(socket string) {
	h.t.Helper()
	h.serve(socket, always("ok"))
	path := filepath.Join(h.dir, socket)
	if err := os.Rename(path, path+".living"); err != nil {
		h.t.Fatal(err)
	}
	conn := h.queue()
	if err := os.Rename(filepath.Join(h.dir, layout.ExecSocket), path); err != nil {
		h.t.Fatal(err)
	}
	if err := conn.Close(); err != nil {
		h.t.Fatal(err)
	}
}

func TestRestart(t *testing.T) {
	h := newFixture(t)
	queue := h.queue()
	if got := h.items(h.call("wazuh.manager.restart", `{}`)); got != `["w3"]` {
		t.Fatalf("items %s", got)
	}
	buf := make([]byte, 4096)
	n, err := queue.Read(buf)
	if err != nil {
		t.Fatal(err)
	}
	const want = `{"version":1,"origin":{"module":"API"},"command":"restart-wazuh","parameters":{"alert":{},"extra_args":[]}}`
	if string(buf[:n]) != want {
		t.Errorf("sent %s, want %s", buf[:n], want)
	}
	if err := queue.Close(); err != nil { // closing the socket leaves its file behind, with no listener
		t.Fatal(err)
	}
	if got := h.failure(h.call("wazuh.manager.restart", `{}`)); got.Code != errcode.ExecQueueRefused {
		t.Errorf("no listener: %v, want 1902", got)
	}
}

// While the lock file for restarts is held elsewhere, a restart request fails when it
// times out.
func TestRestart_Locked(t *testing.T) {
	h := newFixture(t)
	h.queue()
	unlock, err := h.api.lock(context.Background())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeoutCause(context.Background(), 3*lockRetryInterval, errcode.New(errcode.APITimeout, nil))
	defer cancel()
	c := &dapi.Call{Node: "w3", Permissions: rbac.All()}
	if got := h.failure(h.run(ctx, c, "wazuh.manager.restart", `{}`)); got.Code != errcode.APITimeout {
		t.Errorf("error %v, want 3021", got)
	}
	unlock()
	if got := h.items(h.call("wazuh.manager.restart", `{}`)); got != `["w3"]` {
		t.Errorf("items %s", got)
	}
}

func TestDaemons(t *testing.T) {
	pid := strconv.Itoa(os.Getpid())
	tests := []struct {
		name  string
		files []string
		want  string
	}{
		{"none", nil, Stopped},
		{"alive", []string{"wazuh-execd-" + pid + ".pid"}, Running},
		{"died", []string{"wazuh-execd-2147483647.pid"}, Failed},
		{"one of two alive", []string{"wazuh-execd-2147483647.pid", "wazuh-execd-" + pid + ".pid"}, Running},
		{"failed", []string{"wazuh-execd.failed", ".restart", "wazuh-execd-" + pid + ".pid"}, Failed},
		{"all restart", []string{".restart", "wazuh-execd.start", "wazuh-execd-" + pid + ".pid"}, Restarting},
		{"starts", []string{"wazuh-execd.start", "wazuh-execd-" + pid + ".pid"}, Starting},
		{"unrelated files", []string{"wazuh-execd-x" + pid + ".pid", "wazuh-execd_child-" + pid + ".pid", "wazuh-execd-.pid", "wazuh-execd-" + pid}, Stopped},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			for _, name := range append(test.files, ".") {
				path := filepath.Join(dir, layout.RunDir, name)
				if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if name != "." {
					if err := os.WriteFile(path, nil, 0o600); err != nil {
						t.Fatal(err)
					}
				}
			}
			d := Daemons{Dir: dir, Embedded: []string{"wazuh-clusterd"}}
			if got := d.State("wazuh-execd"); got != test.want {
				t.Errorf("wazuh-execd is %s, want %s", got, test.want)
			}
			if got := d.State("wazuh-clusterd"); got != Running {
				t.Errorf("embedded daemon is %s", got)
			}
		})
	}
	d := Daemons{Dir: t.TempDir(), Embedded: []string{"wazuh-db", "wazuh-analysisd"}, Starting: func(daemon string) bool { return daemon == "wazuh-analysisd" }}
	all, err := d.All()
	if err != nil || !slices.Contains(all, State{"wazuh-db", Running}) || !slices.Contains(all, State{"wazuh-analysisd", Starting}) {
		t.Errorf("embedded daemons: %v, %v", all, err)
	}
	if _, err := (Daemons{Dir: t.TempDir(), Proc: "/nowhere"}).All(); !errcode.Has(err, errcode.ProcessUnknown) {
		t.Errorf("without /proc: %v, want 1913", err)
	}
	if states, err := (Daemons{Dir: t.TempDir()}).All(); err != nil || len(states) != len(daemonNames) {
		t.Errorf("an empty home: %v, %v", states, err)
	}
}
