package web

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

const blockedAddress = "203.0.113.9"

// awaitBlock waits until the only block of blockedAddress has a state and a summary, and returns its id.
func awaitBlock(t *testing.T, n *apitest.Node, want string) (id string) {
	t.Helper()
	check.Within(t, time.Minute, func() string {
		list, err := ctl.New(n.Home).Blocks(t.Context(), blockedAddress, false)
		if err != nil || len(list.Blocks) != 1 {
			return fmt.Sprint(list, err)
		}
		id = list.Blocks[0].ID
		if got := string(list.Blocks[0].State) + ": " + list.Blocks[0].Summary(); got != want {
			return fmt.Sprintf("got %q, want %q", got, want)
		}
		return ""
	})
	return id
}

// blockThroughThePage blocks an address with the form's defaults. The cluster has three agents, of which 001 and 002
// are connected, and a user who may read 001.
func blockThroughThePage(t *testing.T, worker *apitest.Node) {
	t.Helper()
	user := visit(t, worker, apitest.Admin, apitest.AdminPassword)
	form := user.get("/page/blocks/new?ip=" + blockedAddress + "&agent=2&agent=000&reason=%3Cb%3Esecret&back=//example.com/page/")
	for _, want := range []string{`value="agents:002" selected>` + keyOf(2).Name, `value="4h" selected`, "&lt;b&gt;secret", `name="back" value=""`, "lifted early"} {
		if !strings.Contains(form.html, want) {
			t.Errorf("the form lacks %s: %s", want, form.html)
		}
	}
	values := url.Values{"ip": {"127.0.0.1"}, "target": {"all"}, "duration": {"4h"}, "reason": {"<b>secret"}, "back": {"/page/alerts?q=a"}}
	if text := user.post(form, "/page/blocks/new", values).text(); !strings.Contains(text, "because you are connected from it") {
		t.Errorf("the user's own address: %s", text)
	}
	values.Set("ip", blockedAddress)
	user.post(form, "/page/blocks/new", values)
	id := awaitBlock(t, worker, "active: 1 disconnected, 2 confirmed")
	for path, reason := range map[string]string{
		"/page/blocks":                       "&lt;b&gt;secret",
		"/page/blocks/" + id:                 "&lt;b&gt;secret",
		"/page/address?ip=" + blockedAddress: "",
	} {
		check.Within(t, time.Minute, func() string { // an agent that gets new shared files must confirm again
			if html := user.get(path).html; !strings.Contains(html, "In force on 2 of 3") || !strings.Contains(html, reason) {
				return path + ": " + html
			}
			return ""
		})
	}
	if log := worker.Read("logs/api-audit.log"); !strings.Contains(log, `"change":"Block address"`) || !strings.Contains(log, "id="+id) {
		t.Errorf("the audit log lacks the block: %s", log)
	}

	limited := worker.Client()
	limited.Login(apitest.User, apitest.UserPassword)
	own := string(limited.Must(http.MethodGet, "/blocks/"+id, "").Body)
	if !strings.Contains(own, keyOf(1).Name) || strings.Contains(own, keyOf(2).Name) || strings.Contains(own, "secret") {
		t.Errorf("the reader of one group sees %s", own)
	}
	if a := limited.Do(http.MethodPost, "/blocks", `{"ip":"192.0.2.8","all":true,"reason":"a"}`); a.Status != http.StatusForbidden {
		t.Errorf("a reader's block gets %d: %s", a.Status, a.Body)
	}
}

// checkBlockAfterFailover follows the block of blockThroughThePage to its end, under a new master.
func checkBlockAfterFailover(t *testing.T, worker *apitest.Node, agents ...*fakeagent.Agent) {
	t.Helper()
	id := awaitBlock(t, worker, "active: 1 disconnected, 2 confirmed")
	remote := ctl.NewRemote(apiclient.Cluster{API: apiOf(t, worker, apitest.Admin, apitest.AdminPassword)})
	_, err := remote.Block(t.Context(), block.Request{IP: "192.0.2.8", Agents: []string{keyOf(2).Name}, Duration: "1h", Reason: "a"})
	check.Must(t, err)
	check.Eventually(t, "a block after the failover", func() bool { return agents[1].Blocks("192.0.2.8") })
	wantBlocking := func(want bool) {
		for i, a := range agents {
			if a.Blocks(blockedAddress) != want {
				t.Errorf("agent %d: blocking is %v", i+1, !want)
			}
		}
	}
	wantBlocking(true)
	user := visit(t, worker, apitest.Admin, apitest.AdminPassword)
	user.post(user.get("/page/blocks/"+id), "/page/blocks/"+id+"/lift", url.Values{})
	awaitBlock(t, worker, "lifted: 2 unblocked")
	wantBlocking(false)
}
