package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// hostile is markup that would run a script, or load from another host, if a page didn't
// escape it.
const hostile = `</pre></a>"><script>window.pwned=1</script><img src=//other.invalid/x onerror="window.pwned=1">`

// tooSlow is the text that a page shows if a node didn't answer in time, which happens on a
// busy machine.
const tooSlow = "answer in time"

const shopRules = `<group name="shop,">
  <rule id="100100" level="3"><decoded_as>json</decoded_as><field name="shop">^low$</field><description>$(what)</description></rule>
  <rule id="100101" level="8"><decoded_as>json</decoded_as><field name="shop">^medium$</field><description>$(what)</description></rule>
  <rule id="100102" level="12"><decoded_as>json</decoded_as><field name="shop">^high$</field><description>$(what)</description></rule>
</group>
`

// keyOf returns the key of a test agent. Agent 1 is named web-01, agent 2 db-01, and the
// others desk-003, desk-004 and so on.
func keyOf(id agent.ID) agent.Key {
	name, ok := map[agent.ID]string{1: "web-01", 2: "db-01"}[id]
	if !ok {
		name = "desk-" + id.String()
	}
	return agent.Key{ID: id, Text: id.String(), Name: name, Address: "any", Secret: agent.NewSecret(fmt.Sprintf("%064x", int(id)))}
}

// withAgents returns a function that gives a node the test's rules and the keys of count agents.
func withAgents(count agent.ID) func(*apitest.Node) {
	return func(n *apitest.Node) {
		var keys strings.Builder
		for id := range count {
			keys.WriteString(keyOf(id+1).Line() + "\n")
		}
		n.Write("etc/client.keys", keys.String())
		n.Write("etc/rules/local_rules.xml", shopRules)
	}
}

// sender is a connected agent.
type sender struct {
	*fakeagent.Agent
	commands chan string
}

func connectSender(t testing.TB, id agent.ID, address string) sender {
	t.Helper()
	s := sender{commands: make(chan string, 100)}
	var err error
	s.Agent, err = fakeagent.New(fakeagent.Config{
		Key: keyOf(id), Servers: []fakeagent.Server{{Address: address}},
		NotifyTime: time.Second, RetryInterval: 50 * time.Millisecond, LeaveTime: 100 * time.Millisecond,
		Command: func(text string) {
			select {
			case s.commands <- text:
			default:
			}
		},
	})
	check.Must(t, err)
	e2e.RunInBackground(t, s.Run)
	return s
}

// raise sends an event that raises an alert with the description what. level is "low",
// "medium" or "high".
func (s sender) raise(level, what, source string) {
	var event strings.Builder
	encoder := json.NewEncoder(&event)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(map[string]string{"shop": level, "what": what, "srcip": source}) // strings can always be encoded
	s.Offer([]byte("1:/var/log/shop.json:" + strings.TrimSpace(event.String())))
}

// site is a cluster with 45 agents. Agent web-01 is in the group web and reports to
// worker1. Agent db-01 is in the group database and reports to the master. Together they
// have raised 64 alerts of level 7 or higher.
type site struct {
	*apitest.Cluster
	web, db sender
}

func startSite(t *testing.T) *site {
	s := &site{Cluster: apitest.Start(t, apitest.Options{FewRules: true, Prepare: withAgents(45)})}
	api := s.Master().Admin()
	for group, id := range map[string]string{"web": "001", "database": "002"} {
		api.Must(http.MethodPost, "/groups", `{"group_id":"`+group+`"}`)
		s.Wait("an agent can join "+group, func() bool {
			return len(apitest.Items[string](api.Do(http.MethodPut, "/agents/"+id+"/group/"+group+"?force_single_group=true", ""))) == 1
		})
	}
	s.web, s.db = connectSender(t, 1, s.Nodes[1].AgentAddress), connectSender(t, 2, s.Master().AgentAddress)
	for i := range 60 {
		s.web.raise("medium", fmt.Sprintf("Request %d for a blocked page", i), fmt.Sprintf("198.51.100.%d", i%5))
	}
	s.waitForAlerts(s.Nodes[1], 60)
	s.web.raise("low", "Customer signed in", "198.51.100.1")
	s.web.raise("medium", "Failed sign-in as root", "203.0.113.77")
	s.web.raise("medium", hostile+strings.Repeat("W", 200), "203.0.113.77")
	s.waitForAlerts(s.Nodes[1], 63)
	s.db.raise("medium", "20 failed sign-ins from one address", "203.0.113.77")
	s.waitForAlerts(s.Master(), 1)
	s.db.raise("high", "Successful sign-in after many failed ones", "203.0.113.77")
	s.waitForAlerts(s.Master(), 2)
	s.Wait("both agents are connected", func() bool {
		return len(apitest.Items[struct{}](api.Get("/agents?status=active&agents_list=001,002"))) == 2
	})
	s.Wait("worker1 knows the group of web-01", func() bool {
		return strings.Contains(queryDatabase(t, s.Nodes[1], "global sql SELECT `group` FROM agent WHERE id = 1"), `"web"`)
	})
	return s
}

// waitForAlerts waits until a node has written exactly want alerts for the test's rules.
func (s *site) waitForAlerts(n *apitest.Node, want int) {
	s.Wait(fmt.Sprintf("%s has %d alerts", n.Name, want), func() bool {
		text, _ := alertfile.Read(n.Home, layout.AlertsJSON) // an unreadable file makes the wait fail
		return bytes.Count(text, []byte(`"groups":["shop"]`)) == want
	})
}

// siteUser is an HTTP client that accesses the web page without a browser.
type siteUser struct {
	t      testing.TB
	url    string
	client *http.Client
}

// view is a page that a visitor has loaded.
type view struct {
	status int
	html   string
}

var nextSearch = regexp.MustCompile(`data-next="([^"]*)"[^>]* data-searching`)

// text returns the words of the page's main part.
func (v view) text() string {
	_, main, _ := strings.Cut(v.html, "<main")
	return strings.Join(strings.Fields(html.UnescapeString(anyTag.ReplaceAllString(main, ""))), " ")
}

// link returns the address of the first link whose text starts with text, or "".
func (v view) link(text string) string {
	if m := regexp.MustCompile(`href="([^"]*)"[^>]*>` + regexp.QuoteMeta(text)).FindStringSubmatch(v.html); m != nil {
		return html.UnescapeString(m[1])
	}
	return ""
}

func logIn(t testing.TB, address string, transport http.RoundTripper, user, password string) *siteUser {
	t.Helper()
	jar, err := cookiejar.New(nil)
	check.Must(t, err)
	v := &siteUser{t, address, &http.Client{Jar: jar, Transport: transport}}
	if page := v.post(v.get("/page/signin"), "/page/signin", url.Values{"name": {user}, "password": {password}, "next": {"/page/agents/000"}}); !strings.Contains(page.html, "Log out") {
		t.Fatalf("%s can't log in: %s", user, page.text())
	}
	return v
}

func visit(t testing.TB, n *apitest.Node, user, password string) *siteUser {
	t.Helper()
	return logIn(t, n.URL, n.Client().HTTP.Transport, user, password)
}

func (v *siteUser) send(ctx context.Context, method, path, body string, header http.Header) (view, error) {
	r, err := http.NewRequestWithContext(ctx, method, v.url+path, strings.NewReader(body))
	if err != nil {
		return view{}, err
	}
	r.Header = header
	r.Header.Set("Accept", "text/html")
	answer, err := v.client.Do(r)
	if err != nil {
		return view{}, err
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	return view{answer.StatusCode, string(page)}, err
}

func (v *siteUser) get(path string) view {
	v.t.Helper()
	return v.load(path, http.Header{})
}

// load requests a page, and retries until its searches are done and no node has timed out.
func (v *siteUser) load(path string, header http.Header) (page view) {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.t.Context(), e2e.Patience)
	defer cancel()
	check.Must(v.t, poll.UntilTrue(ctx, 500*time.Millisecond, func() bool {
		var err error
		page, err = v.send(ctx, http.MethodGet, path, "", header)
		check.Must(v.t, err)
		has := func(text string) bool { return strings.Contains(page.html, text) }
		if next := nextSearch.FindStringSubmatch(page.html); next != nil {
			path = html.UnescapeString(next[1])
			return false
		}
		if has("so this view is incomplete") { // a timeline
			path = page.link("Continue the search")
			return false
		}
		return !has(tooSlow) && !has("The search is at")
	}))
	return page
}

// asUpdate returns the header that the page's script sends when it refreshes a page.
func asUpdate() http.Header { return http.Header{"Testudo-Update": {"1"}} }

// post sends a form with the CSRF token taken from the page "from".
func (v *siteUser) post(from view, path string, form url.Values) view {
	v.t.Helper()
	if token := e2e.CSRFField.FindStringSubmatch(from.html); token != nil {
		form.Set("csrf", token[1])
	}
	page, err := v.send(v.t.Context(), http.MethodPost, path, form.Encode(), http.Header{"Content-Type": {"application/x-www-form-urlencoded"}})
	check.Must(v.t, err)
	return page
}

// queryDatabase sends a command to a node's agent database.
func queryDatabase(t testing.TB, n *apitest.Node, command string) string {
	t.Helper()
	db := wdb.Dial(n.Path(layout.DatabaseSocket), wdb.ClientOptions{})
	defer db.Close()
	answer, err := db.Query(t.Context(), command)
	check.Must(t, err)
	return answer
}
