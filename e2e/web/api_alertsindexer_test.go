package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"testudo/api/client"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
)

func TestAlerts_OpenSearchHasThoseOfADeadNode(t *testing.T) {
	server := indexertest.Start(t)
	settings := config.Indexer{Alerts: true, Period: "day", Client: config.IndexerClient{Hosts: []string{server.URL}}}
	history := map[string]string{}
	c := apitest.Start(t, apitest.Options{FewRules: true, Joined: true, Prepare: func(n *apitest.Node) {
		prepareAlerts(n)
		history[n.Name] = n.Read("logs/alerts/2020/Mar/ossec-alerts-05.json") // a running node compresses it
		n.Replace(layout.Settings, "\nindexer:\n", fmt.Sprintf("\nindexer:\n  hosts: [%s]\n  alerts: true\n  geoip: false\n", server.URL))
	}})
	for _, n := range c.Nodes { // the nodes don't send history by themselves
		d := indexer.Destinations(indexer.Options{Settings: &settings, Node: n.Name, Log: check.NewLog().Logger()})[0]
		defer d.Close()
		later := strings.ReplaceAll(history[n.Name], alertsDay, "2020-03-07") // shows that alertsDay was delivered whole
		for line := range strings.Lines(history[n.Name] + later) {
			line = strings.Replace(strings.TrimSpace(line), `"rule":`, fmt.Sprintf(`"cluster":{"name":%q,"node":%q},"rule":`, apitest.ClusterName, n.Name), 1)
			_, _, err := d.Bulk.Add(forward.Record{Text: []byte(line)})
			check.Must(t, err)
		}
		_, err := d.Bulk.Flush(t.Context())
		check.Must(t, err)
	}
	server.Count(t, "wazuh-alerts-*") // refreshes
	c.Nodes[2].Stop()

	admin, restricted := apiOf(t, c.Nodes[1], apitest.Admin, apitest.AdminPassword), apiOf(t, c.Nodes[1], apitest.User, apitest.UserPassword)
	period := client.ListAlertsParams{Since: "2020-03-05T12:00:02Z", Until: alertsDay, Limit: 3}
	all := allAlertPages(t, admin, period)
	if got := logsOf(t, all); got != "log11 log10 log9 log8 log7 log6 log5 log4 log3 log2" {
		t.Fatalf("the pages hold %s", got)
	}
	if got := logsOf(t, allAlertPages(t, restricted, period)); got != "log11 log10 log9 log5 log4 log3" {
		t.Errorf("a user of one agent gets %s", got)
	}
	if shown, err := restricted.GetAlert(t.Context(), all[0].Reference, nil); err != nil || string(shown.Data.Item.Alert) != string(all[0].Alert) {
		t.Errorf("their own alert: %+v, %v", shown, err)
	}
	_, err := restricted.GetAlert(t.Context(), all[3].Reference, nil)
	wantRefusal(t, err, http.StatusNotFound, "agent:read")

	untilNow, err := admin.ListAlerts(t.Context(), &client.ListAlertsParams{Since: period.Since})
	check.Must(t, err)
	if gaps := fmt.Sprint(untilNow.Data.Gaps); untilNow.Data.Complete || !strings.Contains(gaps, "the indexer may lack") {
		t.Errorf("a search beyond the dead node's last delivery has the gaps %s", gaps)
	}
}
