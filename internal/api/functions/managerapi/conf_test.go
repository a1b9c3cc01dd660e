package managerapi

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

func TestReadConf(t *testing.T) {
	const file = `<ossec_config><remote><port>1</port></remote><remote><port>2</port><zz>1</zz></remote>` +
		`<ruleset><rule_dir>a</rule_dir><rule_dir>b</rule_dir><rule_dir>a</rule_dir></ruleset><global><white_list>x</white_list></global></ossec_config>`
	tests := []struct {
		name, kwargs, want string
		code               errcode.Code
	}{
		{"section", `{"section": "global"}`, `[{"global": {"white_list":["x"]}}]`, 0},
		{"field of a list of sections", `{"section": "remote", "field": "port"}`, `[{"remote": [{"port": "1"},{"port": "2"}]}]`, 0},
		{"field missing in one section", `{"section": "remote", "field": "zz"}`, "", errcode.InvalidField},
		{"distinct directories", `{"section": "ruleset", "field": "rule_dir", "distinct": true}`, `[{"ruleset": {"rule_dir": ["a","b"]}}]`, 0},
		{"repeated directories", `{"section": "ruleset", "field": "rule_dir"}`, `[{"ruleset": {"rule_dir": ["a","b","a"]}}]`, 0},
		{"unsupported section", `{"section": "client_buffer"}`, "", errcode.InvalidSection},
		{"case of a section", `{"section": "Global"}`, "", errcode.InvalidSection},
		{"a section that is not there", `{"section": "auth"}`, "", errcode.SectionAbsent},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := newFixture(t)
			h.write("etc/ossec.conf", file)
			o := h.call("wazuh.manager.read_ossec_conf", test.kwargs)
			if test.code != 0 {
				if got := h.failure(o).Code; got != test.code {
					t.Errorf("error %d, want %d", got, test.code)
				}
				return
			}
			if got := strings.ReplaceAll(h.items(o), " ", ""); got != strings.ReplaceAll(test.want, " ", "") {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestReadConf_Unreadable(t *testing.T) {
	for name, file := range map[string]string{"left open": "<ossec_config>", "not UTF-8": "<ossec_config>\xff</ossec_config>"} {
		t.Run(name, func(t *testing.T) {
			h := newFixture(t)
			h.write("etc/ossec.conf", file)
			if got := h.failure(h.call("wazuh.manager.read_ossec_conf", `{}`)); got.Code != errcode.UnknownComponent {
				t.Errorf("error %v, want 1101", got)
			}
		})
	}
	h := newFixture(t)
	if err := os.Remove(filepath.Join(h.dir, "etc/ossec.conf")); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Mkfifo(filepath.Join(h.dir, "etc/ossec.conf"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := h.failure(h.call("wazuh.manager.read_ossec_conf", `{"raw": true}`)); got.Code != errcode.UnknownComponent {
		t.Errorf("FIFO: error %v, want 1101", got)
	}
	if err := os.Remove(filepath.Join(h.dir, "etc/ossec.conf")); err != nil {
		t.Fatal(err)
	}
	if got := h.failure(h.call("wazuh.manager.read_ossec_conf", `{"raw": true}`)); got.Code != errcode.UnknownComponent {
		t.Errorf("no file: error %v, want 1101", got)
	}
}

func TestUpdateConf_Refused(t *testing.T) {
	api := "upload_configuration:\n  remote_commands:\n    localfile: {allow: no, exceptions: [ls -l]}\n    wodle_command: {allow: no}\n" +
		"  limits:\n    eps: {allow: no}\n  agents:\n    allow_higher_versions: {allow: no}\n"
	add := func(section string) string { return conf("w3") + "<ossec_config>" + section + "</ossec_config>" }
	tests := []struct {
		name, conf string
		code       errcode.Code
	}{
		{"nothing", "", errcode.InvalidConfig},
		{"a tag left open", "<ossec_config><bb></ossec_config>", errcode.InvalidXML},
		{"no element", "a < b & c", errcode.InvalidXML},
		{"tag over several lines", "<ossec_config>\n<aa\n x=\"1\">\n</aa></ossec_config>", errcode.InvalidXML},
		{"a command to be run", add("<localfile><command>rm x</command></localfile>"), errcode.RemoteCommand},
		{"a command of a module", add(`<wodle name="command"><command>rm x</command></wodle>`), errcode.RemoteCommand},
		{"limits of events", add("<global><limits><eps><maximum>1</maximum></eps></limits></global>"), errcode.ProtectedSection},
		{"higher versions", add("<auth><agents><allow_higher_versions>yes</allow_higher_versions></agents></auth>"), errcode.HigherVersions},
		{"invalid cluster section", strings.Replace(conf("w3"), "1616", "99999", 1), errcode.ValidationFailed},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := newFixture(t)
			h.write("api/configuration/api.yaml", api)
			h.serve(comSocket, always(`{"error": 0}`))
			got := h.failure(h.update(test.conf))
			if got.Code != test.code {
				t.Errorf("error %v, want %d", got, test.code)
			}
			if h.read("etc/ossec.conf") != conf("w3") {
				t.Error("the configuration has changed")
			}
			if asked := h.requests(comSocket); len(asked) != 0 {
				t.Errorf("the daemon was asked: %q", asked)
			}
		})
	}
	for name, allowed := range map[string]string{
		"allowed command": add("<localfile><command>ls -l</command></localfile>"),
		"another module":  add(`<wodle name="other"><command>rm x</command></wodle>`),
		"older agents":    add("<auth><agents><allow_higher_versions>no</allow_higher_versions></agents></auth>"),
	} {
		t.Run(name, func(t *testing.T) {
			h := newFixture(t)
			h.write("api/configuration/api.yaml", api)
			h.serve(comSocket, always(`{"error": 0}`))
			if got := h.items(h.update(allowed)); got != `["w3"]` || h.read("etc/ossec.conf") != allowed {
				t.Errorf("items %s, configuration %q", got, h.read("etc/ossec.conf"))
			}
		})
	}
}

// An update is rolled back if validation fails or gives no usable result.
func TestUpdateConf_RolledBack(t *testing.T) {
	for answer, code := range map[string]errcode.Code{
		`{"error": 1, "message": "x: ERROR: (1): bad"}`: errcode.ValidationFailed,
		`{"error": 1}`: errcode.BadAnswer,
		`nonsense`:     errcode.BadAnswer,
		``:             errcode.SocketIO,
	} {
		t.Run(answer, func(t *testing.T) {
			h := newFixture(t)
			seen := make(chan string, 1)
			h.serve(comSocket, func(string) string {
				seen <- h.read("etc/ossec.conf")
				return answer
			})
			wanted := conf("w3") + "<!-- new -->"
			if got := h.failure(h.update(wanted)); got.Code != code {
				t.Errorf("error %v, want %d", got, code)
			}
			if tried := <-seen; tried != wanted {
				t.Errorf("validated configuration is %q", tried)
			}
			if h.read("etc/ossec.conf") != conf("w3") || HasTrial(h.dir) {
				t.Error("the configuration was not rolled back")
			}
		})
	}
}

// Without wazuh-execd, the node validates the configuration itself.
func TestUpdateConf_WithoutExecutor(t *testing.T) {
	h := newFixture(t)
	h.uninstallExecutor()
	wanted := conf("w3") + "<!-- new -->"
	if got := h.items(h.update(wanted)); got != `["w3"]` || h.read("etc/ossec.conf") != wanted {
		t.Errorf("items %s, configuration %q", got, h.read("etc/ossec.conf"))
	}
	if got := h.items(h.call("wazuh.manager.validation", `{}`)); !strings.Contains(got, `"OK"`) {
		t.Errorf("validation %s", got)
	}
	h.write("etc/ossec.conf", strings.Replace(conf("w3"), "worker", "chief", 1))
	got := h.failure(h.call("wazuh.manager.validation", `{}`))
	if got.Code != errcode.ValidationFailed || !strings.Contains(got.Error(), "Invalid node type chief") {
		t.Errorf("validation %v", got)
	}
	if got := h.failure(h.call("wazuh.manager.restart", `{}`)); got.Code != errcode.ExecQueueMissing {
		t.Errorf("restart: %v, want 1901", got)
	}
}

// uninstallExecutor removes the executable of wazuh-execd.
func (h *fixture) uninstallExecutor() {
	h.t.Helper()
	if err := os.Remove(filepath.Join(h.dir, "bin", executorDaemon)); err != nil {
		h.t.Fatal(err)
	}
}

func (h *fixture) update(text string) result.Outcome {
	h.t.Helper()
	kwargs := result.Object{}
	if err := kwargs.Set("new_conf", text); err != nil {
		h.t.Fatal(err)
	}
	return h.call("wazuh.manager.update_ossec_conf", string(kwargs.JSON()))
}

func TestPermissions(t *testing.T) {
	h := newFixture(t)
	h.queue()
	p, err := rbac.Parse([]byte(`{"rbac_mode": "white", "cluster:read": {"node:id:w4": "allow"}}`))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range h.api.Functions() {
		if f.Name == "get_update_information" { // needs no permission: like GET /, it reveals only the version
			continue
		}
		kwargs := map[string]string{
			"totals": `{"date": {"__wazuh_datetime__": "2026-11-22"}}`, "get_agent_config": `{"agent_list": ["001"]}`,
			"get_daemons_stats_agents": `{"agent_list": ["001"]}`, "get_agents_component_stats_json": `{"agent_list": ["001"], "component": "agent"}`,
			"deprecated_get_daemons_stats": `{"filename": "/x"}`, "send_event_to_analysisd": `{"events": ["a"]}`,
		}[f.Name]
		if kwargs == "" {
			kwargs = "{}"
		}
		o := h.callAs(&dapi.Call{Node: "w3", Permissions: p}, f.Key(), kwargs)
		if o.Err == nil || o.Err.Code != errcode.PermissionDenied {
			t.Errorf("%s: %s, want error 4000", f.Key(), o.JSON())
		}
		if f.Needs[0].Resource != nodeID {
			continue
		}
		o = h.callAs(&dapi.Call{Node: "w3", Permissions: p, Broadcasting: true}, f.Key(), kwargs)
		if r, ok := o.Result.(*result.Affected); !ok || r.Total != 0 || len(r.Failed) != 0 {
			t.Errorf("%s of all nodes: %s, want nothing", f.Key(), o.JSON())
		}
	}
}

func TestRestart_NeedsReadToo(t *testing.T) {
	p, err := rbac.Parse([]byte(`{"rbac_mode": "black", "cluster:read": {"node:id:w3": "deny"}}`))
	if err != nil {
		t.Fatal(err)
	}
	o := newFixture(t).callAs(&dapi.Call{Node: "w3", Permissions: p}, "wazuh.manager.restart", `{}`)
	if o.Err == nil || o.Err.Code != errcode.PermissionDenied {
		t.Errorf("%s, want error 4000", o.JSON())
	}
}

// With the cluster disabled, replies name the node "manager" and the manager:*
// permissions apply.
func TestClusterDisabled(t *testing.T) {
	h := newFixture(t)
	h.build(Config{Alone: true})
	h.serve(comSocket, always(`{"error": 0}`))
	p, err := rbac.Parse([]byte(`{"rbac_mode": "white", "manager:read": {"*:*:*": "allow"}}`))
	if err != nil {
		t.Fatal(err)
	}
	c := &dapi.Call{Node: "w3", Permissions: p}
	o := h.callAs(c, "wazuh.manager.validation", `{}`)
	if got := string(o.JSON()); !strings.Contains(got, `"name":"manager"`) || !strings.Contains(got, "Validation was successfully checked\"") {
		t.Errorf("answer %s", got)
	}
	o = h.callAs(c, "wazuh.manager.update_ossec_conf", `{}`)
	if o.Err == nil || o.Err.Code != errcode.PermissionDenied || o.Err.Extra != "Resource type: *:*" {
		t.Errorf("update: %s", o.JSON())
	}
}
