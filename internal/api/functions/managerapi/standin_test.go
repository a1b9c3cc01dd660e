package managerapi

import (
	"strings"
	"testing"

	"testudo/internal/installation/fault"
)

func TestAsExecutor(t *testing.T) {
	h := newFixture(t)
	if listener, err := h.api.ListenAsExecutor(-1, -1); listener != nil || err != nil {
		t.Fatalf("beside an installed daemon: %v, %v", listener, err)
	}
	h.build(Config{StandIns: []string{executorDaemon}})
	listener, err := h.api.ListenAsExecutor(-1, -1)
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
	if !fault.Has(got, fault.ValidationFailed) || got.Error() != want.Error() {
		t.Errorf("the socket says %v, the function %v", got, want)
	}
}
