package managerapi

import (
	"regexp"
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
)

func TestReload(t *testing.T) {
	const function = "wazuh.analysis.reload_ruleset"
	h := newFixture(t)
	fails := func(reason string) {
		t.Helper()
		if err := h.failure(h.call(function, `{}`)); err.Code != fault.ReloadFailed || !strings.Contains(err.Error(), reason) {
			t.Errorf("got %v, want 1914 with %q", err, reason)
		}
	}
	fails("only since 4.13.0")
	h.build(Config{Stored: release.NewCurrent(release.Newest)})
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
	if o := h.callAs(&dapi.Call{Node: "w3"}, function, `{}`); h.failure(o).Code != fault.PermissionDenied || len(h.requests(layout.AnalysisSocket)) > asked {
		t.Errorf("without permission: %s", o.JSON())
	}
}

func TestInfo_OfLaterRelease(t *testing.T) {
	h := newFixture(t)
	h.write("api/configuration/security/.keep", "")
	h.build(Config{Release: release.NewCurrent(release.Newest)})
	if got := h.items(h.call("wazuh.manager.get_basic_info", `{}`)); !strings.Contains(got, `"uuid":null`) || strings.Contains(got, "compilation_date") {
		t.Errorf("a worker: %s", got)
	}
	master := &dapi.Call{Node: "m", Master: true, Permissions: rbac.All()}
	info := h.items(h.callAs(master, "wazuh.manager.get_basic_info", `{}`))
	id := h.read(idFile)
	if !regexp.MustCompile(`^\w{8}-\w{4}-4\w{3}-\w{4}-\w{12}$`).MatchString(id) || !strings.Contains(info, id) {
		t.Errorf("the master has the ID %q and answers %s", id, info)
	}
	for args, want := range map[string]string{
		`{}`: `"uuid":"` + id + `","last_check_date":"","current_version":"v` + release.Newest.String() + `","update_check":false`,
		`{"update_information": {"status_code": 200, "uuid": "theirs"}}`:  `{"data":{"uuid":"theirs"}}`,
		`{"update_information": {"status_code": 500, "message": "down"}}`: `"code":2100,"extra_message":"down"`,
	} {
		if got := string(h.callAs(master, "wazuh.manager.get_update_information", args).JSON()); !strings.Contains(strings.ReplaceAll(got, " ", ""), want) {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
}
