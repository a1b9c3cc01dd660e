//go:build interop

package interop

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

// A Testudo worker's web UI shows a mixed cluster, under a Testudo or a Wazuh master. It
// must not send Wazuh nodes a request that they don't know; c.verify would find the error
// in their logs.
func TestPage(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := apiCluster(t, p)
		c.start()
		c.waitInStep()
		c.master.api() // starting Wazuh's API creates the user database
		api := c.workers[0].ownAPI()
		api.client.Jar, _ = cookiejar.New(nil) // never fails
		read := func(answer *http.Response, err error) string {
			if err != nil {
				t.Fatal(err)
			}
			defer answer.Body.Close()
			text, err := io.ReadAll(answer.Body)
			if err != nil || answer.StatusCode != http.StatusOK {
				t.Fatalf("%s: %s, %v: %s", answer.Request.URL, answer.Status, err, text)
			}
			return string(text)
		}
		csrf := regexp.MustCompile(`name="csrf" value="(\w+)"`).FindStringSubmatch(read(api.client.Get(api.url + "/page/signin")))[1]
		read(api.client.PostForm(api.url+"/page/signin", url.Values{
			"csrf": {csrf}, "name": {"wazuh"}, "password": {"wazuh"}, "next": {"/page/nodes"},
		}))

		their := "/page/nodes/" + c.workers[1].name
		views := map[string]string{
			"/page/nodes": "Wazuh 4.7.5</td>", their: "is connected.", "/page/groups?q=def": "In sync", "/page/rules": "local_rules.xml",
		}
		if c.master.impl == theirs {
			c.master.exec("global insert-agent-group default") // by hand, because wazuh-modulesd isn't running
			views["/page/nodes"], views["/page/groups?q=def"] = "The master tells only", "these are the copies on"
		}
		for view, want := range views {
			if text := read(api.client.Get(api.url + view)); !strings.Contains(text, want) {
				t.Errorf("%s lacks %q:\n%s", view, want, text)
			}
		}
		c.verify()
	}, mixedUnder(ours), mixedUnder(theirs))
}
