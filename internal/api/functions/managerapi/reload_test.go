package managerapi

import (
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
)

func TestReload(t *testing.T) {
	const function = "wazuh.analysis.reload_ruleset"
	h := newFixture(t)
	fails := func(reason string) {
		t.Helper()
		if err := h.failure(h.call(function, `{}`)); err.Code != errcode.ReloadFailed || !strings.Contains(err.Error(), reason) {
			t.Errorf("got %v, want 1914 with %q", err, reason)
		}
	}
	fails("only since 4.13.0")
	h.build(Config{Stored: wazuhversion.NewCurrent(wazuhversion.Newest)})
	fails("isn't running")
	for reply, reason := range map[string]string{
		`{"error":1,"message":"due","data":["one","two"]}`:       "one, two",
		`{"error":4,"message":"Unrecognized command","data":{}}`: "Unrecognized command", //nolint:misspell // the daemon's text
		"": "hasn't confirmed",
	} {
		h.serve(layout.AnalysisSocket, always(reply))
		fails(reason)
	}
	for data, message := range map[string]string{`[]`: "Ruleset reload request sent successfully.", `["one","two"]`: "one, two"} {
		h.serve(layout.AnalysisSocket, always(`{"error":0,"message":"ok","data":`+data+`}`))
		if got := h.items(h.call(function, `{}`)); got != `[{"name":"w3","msg":"`+message+`"}]` {
			t.Errorf("%s: got %s", data, got)
		}
	}
	asked := len(h.requests(layout.AnalysisSocket))
	if o := h.callAs(&dapi.Call{Node: "w3"}, function, `{}`); h.failure(o).Code != errcode.PermissionDenied || len(h.requests(layout.AnalysisSocket)) > asked {
		t.Errorf("without permission: %s", o.JSON())
	}
}
