package web

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/testkit/apitest"
)

// The API must hide the cluster key from read-only users. With the key, they could run any
// function through the cluster port.
func TestClusterKey_IsShownOnlyToThoseWhoMayChangeIt(t *testing.T) {
	t.Parallel()
	master := apitest.Start(t, apitest.Options{Alone: true, FewRules: true}).Master()
	key := regexp.MustCompile(`<key>(\w{32})</key>`).FindStringSubmatch(master.Read("etc/ossec.conf"))[1]
	admin, reader := master.Admin(), master.Client()
	admin.Must("POST", "/security/users", `{"username": "reader", "password": "Reader-1234"}`)
	admin.Must("POST", "/security/users/100/roles?role_ids=2", "") // role 2 is "readonly"
	reader.Login("reader", "Reader-1234")
	targets := []string{"/cluster/local/config"}
	for _, node := range []string{"/manager", "/cluster/" + master.Name} {
		targets = append(targets, node+"/configuration", node+"/configuration?section=cluster&field=key", node+"/configuration/com/cluster")
	}
	for _, target := range append(targets, "/manager/configuration?raw=true") {
		if got := admin.Get(target); !strings.Contains(string(got.Body), key) {
			t.Errorf("%s: the administrator gets status %d without the key", target, got.Status)
		}
		if got := reader.Get(target); got.Status != http.StatusOK || strings.Contains(string(got.Body), key) || !strings.Contains(string(got.Body), "***") {
			t.Errorf("%s: the reader gets status %d and no mask", target, got.Status)
		}
	}
}

func TestCredentials_AreHiddenFromReadersAndSurviveAnUpload(t *testing.T) {
	t.Parallel()
	master := apitest.Start(t, apitest.Options{Alone: true, FewRules: true}).Master()
	admin, reader := master.Admin(), master.Client()
	admin.Must("POST", "/security/users", `{"username": "reader", "password": "Reader-1234"}`)
	admin.Must("POST", "/security/users/100/roles?role_ids=2", "") // role 2 is "readonly"
	reader.Login("reader", "Reader-1234")
	const shared = "<agent_config><localfile><command>curl https://a:sesame@example.com</command></localfile><github><api_token>sesame</api_token></github></agent_config>"
	conf := master.Read("etc/ossec.conf") + "<ossec_config><integration><name>slack</name><hook_url>https://example.com/sesame</hook_url></integration></ossec_config>"
	master.Write("etc/ossec.conf", conf)
	master.Write("etc/shared/default/agent.conf", shared)
	for _, target := range []string{
		"/manager/configuration", "/manager/configuration?raw=true", "/manager/configuration?section=integration&field=hook_url",
		"/groups/default/configuration", "/groups/default/files/agent.conf/xml", "/groups/default/files/agent.conf/json",
	} {
		if got := admin.Get(target); !strings.Contains(string(got.Body), "sesame") {
			t.Errorf("%s: the administrator gets %s", target, got.Body)
		}
		if got := reader.Get(target); strings.Contains(string(got.Body), "sesame") || !strings.Contains(string(got.Body), "***") {
			t.Errorf("%s: the reader gets %s", target, got.Body)
		}
	}
	for target, source := range map[string]string{
		"/manager/configuration": "/manager/configuration?raw=true", "/groups/default/configuration": "/groups/default/files/agent.conf/xml",
	} {
		upload := admin.NewRequest("PUT", target, string(reader.Get(source).Body)+"\n")
		upload.Header.Set("Content-Type", map[bool]string{true: "application/xml", false: "application/octet-stream"}[strings.Contains(target, "groups")])
		t.Logf("%s: %s", target, admin.Send(upload).Body)
	}
	if got := master.Read("etc/ossec.conf") + master.Read("etc/shared/default/agent.conf"); got != conf+"\n"+shared+"\n" {
		t.Errorf("stored %s", got)
	}
}
