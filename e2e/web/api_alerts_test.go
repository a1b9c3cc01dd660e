package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/api/client"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/installation/config"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/long"
)

// alertsDay is the day of the stored alerts.
const alertsDay = "2020-03-05"

// storeAlerts gives the nth node four alerts, of the agents 001 and 002 in turn. Their logs are
// numbered in the order of time over three nodes. The last alerts of all nodes share an id.
func storeAlerts(n *apitest.Node, padding int) {
	var lines strings.Builder
	nth := max(slices.Index([]string{apitest.MasterName, "worker1", "worker2"}, n.Name), 0)
	for i := range 4 {
		number := 3*i + nth
		at := time.Date(2020, 3, 5, 12, 0, number, 0, time.UTC)
		id := fmt.Sprintf("%d.%d", at.Unix(), number)
		if i == 3 {
			id = "1583409610.0"
		}
		fmt.Fprintf(&lines, `{"timestamp":%q,"rule":{"level":%d,"description":"Login failed","id":"5710"},"agent":{"id":"00%d","name":"web%[3]d"},`+
			`"id":%q,"full_log":"log%d <b>%s","data":{"srcip":"203.0.113.%d"}}`+"\n",
			at.Format("2006-01-02T15:04:05.000-0700"), 3+3*i, 1+i%2, id, number, strings.Repeat(" ", padding), nth)
	}
	n.Write("logs/alerts/2020/Mar/ossec-alerts-05.json", lines.String())
}

func apiOf(t *testing.T, n *apitest.Node, user, password string) *client.Client {
	api, err := client.New(client.Config{URL: n.URL, User: user, Password: password, CAFile: n.Path(apitest.CertificateFile)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(api.Close)
	return api
}

// logsOf returns the first word of each alert's log.
func logsOf(t *testing.T, items []client.Alert) string {
	var words []string
	for _, item := range items {
		var alert struct {
			Log string `json:"full_log"`
		}
		if err := json.Unmarshal(item.Alert, &alert); err != nil {
			t.Fatal(err)
		}
		words = append(words, strings.Fields(alert.Log)[0])
	}
	return strings.Join(words, " ")
}

func allAlertPages(t *testing.T, api *client.Client, params client.ListAlertsParams) (items []client.Alert) {
	t.Helper()
	for {
		page, err := api.ListAlerts(t.Context(), &params)
		if err != nil || !page.Data.Complete || page.Error != 0 {
			t.Fatalf("got %+v, %v", page, err)
		}
		items = append(items, page.Data.Items...)
		params.Cursor = page.Data.Cursor
		if params.Cursor == "" {
			return items
		}
	}
}

func wantRefusal(t *testing.T, err error, status int, text string) *client.Error {
	t.Helper()
	refusal, ok := errors.AsType[*client.Error](err)
	if !ok || refusal.Status != status || !strings.Contains(refusal.Message, text) {
		t.Fatalf("got %v, want status %d with %q", err, status, text)
	}
	return refusal
}

func TestAlerts_JoinedWorkers(t *testing.T) {
	t.Parallel()
	checkAlerts(t, true)
}

func TestAlerts_SharedKey(t *testing.T) {
	long.Only(t, "a variant of TestAlerts_JoinedWorkers")
	t.Parallel()
	checkAlerts(t, false)
}

// prepareAlerts stores alerts, and lets User read only the agent 002.
func prepareAlerts(n *apitest.Node) {
	storeAlerts(n, 0)
	if n.Name == apitest.MasterName {
		const policy = `{"actions": ["agent:read"], "resources": ["agent:id:002"], "effect": "allow"}`
		n.WriteUsers(apitest.Users{Policies: []json.RawMessage{[]byte(policy)}})
	}
}

func checkAlerts(t *testing.T, joined bool) {
	c := apitest.Start(t, apitest.Options{FewRules: true, Joined: joined, Prepare: prepareAlerts})
	worker := c.Nodes[1]
	admin := apiOf(t, worker, apitest.Admin, apitest.AdminPassword)
	restricted := apiOf(t, worker, apitest.User, apitest.UserPassword)
	day := client.ListAlertsParams{Since: alertsDay, Until: alertsDay, Limit: 5}
	all := allAlertPages(t, admin, day)
	if got := logsOf(t, all); got != "log11 log10 log9 log8 log7 log6 log5 log4 log3 log2 log1 log0" {
		t.Fatalf("the pages hold %s", got)
	}

	t.Run("answers fit the contract", func(t *testing.T) {
		plain := c.Master().Admin()
		for target, want := range map[string]string{
			"/alerts?since=all&query=log7":                  `"full_log":"log7 <b>"`,
			"/alerts?query=log7":                            `"items":[]`,
			"/alerts?until=2020-03-05T12:00:01Z":            `"since":"2020-03-04T12:00:01Z"`,
			"/alerts/counts?until=2020-03-05":               `{"start":"2020-03-05T12:00:00Z","all":12,"high":3}`,
			"/alerts/top?until=2020-03-05":                  `{"value":"5710","count":12,"label":"Login failed"}`,
			"/alerts/top?query=nothing&fields=user":         `"values":[]`,
			"/alerts/groups?until=2020-03-05&limit=1":       `"description":"Login failed","agent_id":"002","agent_name":"web2","level":12,"count":6`,
			"/alerts/follow?since=all&query=log7":           `"full_log":"log7 <b>"`,
			"/alerts/" + all[0].Reference:                   `"full_log":"log11 <b>"`,
			"/alerts/1583409604.4":                          `"full_log":"log4 <b>"`,
			"/alerts/1583409604.5":                          `No alert has this id`,
			"/alerts/1583409610.0":                          all[0].Reference + ", " + all[1].Reference + ", " + all[2].Reference,
			"/alerts/counts?query=a&query=b":                `'query' takes one value`,
			"/alerts/top?query=no&fields=user&fields=srcip": `"field":"user","values":[],"missing":0,"more":false,"uncertain":0},{"field":"srcip"`,
			"/alerts/x":               `neither the reference`,
			"/alerts?since=soon":      `since: \"soon\" isn't a time`,
			"/alerts?query=%C3%A4+or": `"mistake": {"column":3,"length":2,`,
		} {
			request := plain.NewRequest(http.MethodGet, target, "")
			a := plain.Send(request)
			if err := checkContract(request, a); err != nil || !strings.Contains(string(a.Body), want) {
				t.Errorf("%s: got %s, %v; want %s", target, a.Body, err, want)
			}
		}
	})
	t.Run("a user sees only their agents", func(t *testing.T) { checkRestrictedAlerts(t, restricted, all) })
	t.Run("a cursor keeps its period and its query", func(t *testing.T) { checkAlertCursor(t, admin) })
	t.Run("a missing node is named, and followed when it is back", func(t *testing.T) { checkMissingAlerts(t, c, admin, all[0].Reference) })
}

func checkRestrictedAlerts(t *testing.T, api *client.Client, all []client.Alert) {
	if got := logsOf(t, allAlertPages(t, api, client.ListAlertsParams{Until: alertsDay})); got != "log11 log10 log9 log5 log4 log3" {
		t.Errorf("the list holds %s", got)
	}
	counts, err := api.CountAlerts(t.Context(), &client.CountAlertsParams{Until: alertsDay})
	if err != nil || counts.Data.Totals != (client.AlertTotals{All: 6, Low: 3, High: 3}) {
		t.Errorf("counts: %+v, %v", counts, err)
	}
	top, err := api.ListTopAlertValues(t.Context(), &client.ListTopAlertValuesParams{Until: alertsDay, Fields: []string{"agent"}})
	if err != nil || !slices.Equal(top.Data.Fields[0].Values, []client.AlertValue{{Value: "web2", Count: 6}}) {
		t.Errorf("top: %+v, %v", top, err)
	}
	feed, err := api.FollowAlerts(t.Context(), &client.FollowAlertsParams{Since: alertsDay, Query: "rule:5710"})
	if err != nil || logsOf(t, feed.Data.Items) != "log3 log4 log5 log9 log10 log11" {
		t.Errorf("feed: %+v, %v", feed, err)
	}
	if shown, err := api.GetAlert(t.Context(), all[0].Reference, nil); err != nil || string(shown.Data.Item.Alert) != string(all[0].Alert) {
		t.Errorf("their own alert: %+v, %v", shown, err)
	}
	for _, hidden := range []string{all[3].Reference, "1583409608.8"} {
		_, err = api.GetAlert(t.Context(), hidden, nil)
		wantRefusal(t, err, http.StatusNotFound, "agent:read")
	}
}

func checkAlertCursor(t *testing.T, api *client.Client) {
	params := client.ListAlertsParams{Since: "5s", Now: "2020-03-05T12:00:12Z", Limit: 2}
	first, err := api.ListAlerts(t.Context(), &params)
	if err != nil {
		t.Fatal(err)
	}
	params.Cursor, params.Now, params.Query = first.Data.Cursor, "", "rule:5710"
	_, err = api.ListAlerts(t.Context(), &params)
	wantRefusal(t, err, http.StatusBadRequest, "belongs to another search")
	params.Query, params.Until = "", "2020-03-06"
	_, err = api.ListAlerts(t.Context(), &params)
	wantRefusal(t, err, http.StatusBadRequest, "belongs to another search")
	params.Until = ""
	if got := logsOf(t, allAlertPages(t, api, params)); !strings.HasSuffix(got, "log9 log8 log7") {
		t.Errorf("the further pages hold %s", got)
	}
	_, err = api.ListAlerts(t.Context(), &client.ListAlertsParams{Query: "root (a"})
	if m := wantRefusal(t, err, http.StatusBadRequest, "at character 6").Mistake; m.Column != 6 || m.Length != 1 {
		t.Errorf("got the place %+v", m)
	}
}

func checkMissingAlerts(t *testing.T, c *apitest.Cluster, api *client.Client, ofWorker2 string) {
	c.Nodes[2].Stop()
	page, err := api.ListAlerts(t.Context(), &client.ListAlertsParams{Until: alertsDay})
	if err != nil || page.Error != 2 || page.Data.Complete || len(page.Data.Items) != 8 || len(page.Data.Gaps) != 1 || page.Data.Gaps[0].Node != "worker2" {
		t.Errorf("got %+v, %v", page, err)
	}
	for _, reference := range []string{ofWorker2, "1583409608.8"} {
		_, err = api.GetAlert(t.Context(), reference, nil)
		wantRefusal(t, err, http.StatusServiceUnavailable, "The alerts of worker2 are missing.")
	}
	params := client.FollowAlertsParams{Since: alertsDay, Query: "level:12 rule:5710"}
	var followed []client.Alert
	follow := func() bool {
		feed, err := api.FollowAlerts(t.Context(), &params)
		if err != nil {
			t.Fatal(err)
		}
		followed, params.Cursor = append(followed, feed.Data.Items...), feed.Data.Cursor
		return feed.Data.Complete
	}
	if follow() {
		t.Error("the feed is complete without worker2")
	}
	c.Nodes[2].Start()
	c.Wait("the feed is complete", follow)
	if logsOf(t, followed) != "log9 log10 log11" {
		t.Errorf("the feed held %s", logsOf(t, followed))
	}
}

// The alerts are so large that they need several pages, also on the local socket.
func TestAlerts_WithoutCluster(t *testing.T) {
	// Not parallel: the node must send megabytes within the search's timeout.
	n := apitest.Start(t, apitest.Options{
		Alone: true, FewRules: true, Prepare: func(n *apitest.Node) { storeAlerts(n, 3<<20) },
		Configure: func(_ *apitest.Node, c *config.Config) { c.Cluster.Disabled, c.DistributedAPI = true, false },
	}).Master()
	got := logsOf(t,
		allAlertPages(t, apiOf(t, n, apitest.Admin, apitest.AdminPassword), client.ListAlertsParams{Until: alertsDay}))
	if got != "log9 log6 log3 log0" {
		t.Errorf("the pages hold %s", got)
	}
	a, err := ctl.New(n.Home).Alerts(t.Context(), searchapi.Request{Operation: searchapi.List, Until: alertsDay, Limit: alertsearch.MaxRows})
	if err != nil || !a.Complete || len(a.Items) != 2 || a.Cursor == "" {
		t.Fatalf("the socket's answer isn't a first page of two alerts: %v", err)
	}
}
