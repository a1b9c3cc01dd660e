package managerapi

import (
	"regexp"
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/wazuhversion"
)

func TestInfo_InstallationIDAndUpdates(t *testing.T) {
	h := newFixture(t)
	h.write("api/configuration/security/.keep", "")
	h.build(Config{Release: wazuhversion.NewCurrent(wazuhversion.Newest)})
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
		`{}`: `"uuid":"` + id + `","last_check_date":"","current_version":"v` + wazuhversion.Newest.String() + `","update_check":false`,
		`{"update_information": {"status_code": 200, "uuid": "theirs"}}`:  `{"data":{"uuid":"theirs"}}`,
		`{"update_information": {"status_code": 500, "message": "down"}}`: `"code":2100,"extra_message":"down"`,
	} {
		if got := string(h.callAs(master, "wazuh.manager.get_update_information", args).JSON()); !strings.Contains(strings.ReplaceAll(got, " ", ""), want) {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
}
