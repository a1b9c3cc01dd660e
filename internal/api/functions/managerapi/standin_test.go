package managerapi

import (
	"os"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

func TestAsExecutor(t *testing.T) {
	h := newFixture(t)
	if listener, err := h.api.ListenAsExecutor(); listener != nil || err != nil {
		t.Fatalf("beside an installed daemon: %v, %v", listener, err)
	}
	h.build(Config{StandIns: []string{executorDaemon}})
	listener, err := h.api.ListenAsExecutor()
	if listener == nil {
		t.Fatalf("no socket: %v", err)
	}
	defer listener.Close()
	ask := func(request string) []byte { return h.api.AnswerAsExecutor(t.Context(), nil, []byte(request)) }
	for request, want := range map[string]string{
		"getconfig logging": `"plain":"yes"`, "check-manager-configuration": `"error":0`, "restart": "err ",
	} {
		if got := string(ask(request)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", request, got)
		}
	}
	h.write("etc/ossec.conf", "<ossec_config>")
	got, want := parseValidation(ask("check-manager-configuration")), h.api.validate(t.Context())
	if !errcode.Has(got, errcode.ValidationFailed) || got.Error() != want.Error() {
		t.Errorf("the socket says %v, the function %v", got, want)
	}
}

// "testudo execd" has no pid file, and doesn't answer for the configuration or the log.
func TestStatus_SeparateExecd(t *testing.T) {
	h := newFixture(t)
	if err := os.RemoveAll(h.api.path(layout.RunDir)); err != nil {
		t.Fatal(err)
	}
	served := false
	h.build(Config{ExecServed: func() bool { return served }})
	for _, want := range []string{Stopped, Running} {
		if got := h.items(h.call("wazuh.manager.get_status", `{}`)); !strings.Contains(got, `"wazuh-execd":"`+want+`"`) || h.api.hasExecutor() == served {
			t.Errorf("socket served: %v; wazuh-execd available: %v; states: %s", served, h.api.hasExecutor(), got)
		}
		served = true
	}
}

// The node restarts itself if it runs the responses, or if "testudo execd" does.
func TestRestart_WithoutWazuhsExecd(t *testing.T) {
	h := newFixture(t)
	if err := os.RemoveAll(h.api.path(layout.RunDir)); err != nil {
		t.Fatal(err)
	}
	for name, cfg := range map[string]Config{
		"embedded": {Embedded: []string{executorDaemon}},
		"separate": {ExecServed: func() bool { return true }},
	} {
		restarts := 0
		cfg.Restart = func() { restarts++ }
		h.build(cfg)
		if got := h.items(h.call("wazuh.manager.restart", `{}`)); got != `["w3"]` || restarts != 1 {
			t.Errorf("%s: %d restarts, items %s", name, restarts, got)
		}
	}
}
