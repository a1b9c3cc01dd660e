package apitest_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/testkit/apitest"
)

// With the cluster's key, a reader could run any function through the cluster's port.
func TestClusterKey_IsShownOnlyToThoseWhoMayChangeIt(t *testing.T) {
	master := apitest.Start(t, apitest.Options{Alone: true}).Master()
	key := regexp.MustCompile(`<key>(\w{32})</key>`).FindStringSubmatch(master.Read("etc/ossec.conf"))[1]
	admin, reader := master.Admin(), master.Client()
	admin.Must("POST", "/security/users", `{"username": "reader", "password": "Reader-1234"}`)
	admin.Must("POST", "/security/users/100/roles?role_ids=2", "") // readonly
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
