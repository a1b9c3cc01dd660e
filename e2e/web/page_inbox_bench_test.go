package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

// The older alerts of BenchmarkFirstScreen form a group for each of these rules and agents.
const olderRules, olderAgents = 100, 1000

// BenchmarkFirstScreen loads the open groups at a worker, in turns from two clusters with the same alerts.
// In one of them, 100,000 older groups are closed. It reports the medians.
func BenchmarkFirstScreen(b *testing.B) {
	for _, recent := range []int{2000, 100_000} {
		b.Run(fmt.Sprintf("recent=%d", recent), func(b *testing.B) {
			users := map[string]*siteUser{}
			for _, name := range []string{"none-closed", "closed"} {
				c := apitest.Start(b, apitest.Options{FewRules: true, Prepare: func(n *apitest.Node) {
					withAgents(olderAgents)(n)
					if n.Name == "worker1" {
						writeGroups(n, time.Now().AddDate(0, 0, -3), olderRules*olderAgents, olderAgents, olderRules)
						writeGroups(n, time.Now().Add(-time.Hour), recent, 100, 20)
					}
				}})
				if name == "closed" {
					closeOlderGroups(b, c.Master().Admin())
				}
				users[name] = visit(b, c.Nodes[2], apitest.Admin, apitest.AdminPassword)
			}
			times := map[string][]time.Duration{}
			for b.Loop() {
				for name, user := range users {
					times[name] = append(times[name], timeFirstScreen(b, user))
				}
			}
			b.ReportMetric(0, "ns/op")
			for name, all := range times {
				slices.Sort(all)
				b.ReportMetric(all[len(all)/2].Seconds()*1000, "ms/"+name)
			}
		})
	}
}

// writeGroups writes a day's file, whose alerts go round the agents and the rules.
func writeGroups(n *apitest.Node, start time.Time, alerts, agents, rules int) {
	var lines strings.Builder
	for i := range alerts {
		stamp := start.Add(time.Duration(i) * time.Millisecond).Format("2006-01-02T15:04:05.000-0700")
		fmt.Fprintf(&lines, `{"timestamp":%q,"rule":{"level":10,"description":"Probe","id":"%d"},"agent":{"id":"%03d","name":"desk-%03[3]d"}}`+"\n",
			stamp, 1000+i/agents%rules, 1+i%agents)
	}
	n.Write(alertindex.Dir{}.Name(dayfile.ID{Day: dayfile.DayOf(start)}), lines.String())
}

func closeOlderGroups(b *testing.B, api *apitest.Client) {
	for rule := range olderRules {
		var found struct{ Data searchapi.Answer }
		api.Get(fmt.Sprintf("/alerts/groups?state=open&since=7d&until=2d&limit=%d&query=rule:%d", olderAgents, 1000+rule)).Decode(&found)
		r := inbox.Request{Action: inbox.Close, Text: "Expected"}
		for _, g := range found.Data.Groups {
			r.Tickets = append(r.Tickets, g.Inbox.Ticket)
		}
		if len(r.Tickets) != olderAgents {
			b.Fatalf("found %d groups of a rule", len(r.Tickets))
		}
		body, err := json.Marshal(r)
		check.Must(b, err)
		api.Must(http.MethodPost, "/alerts/inbox/actions", string(body))
	}
}

// timeFirstScreen loads the open groups, and then adds a note, so that no cache can answer the next time.
func timeFirstScreen(b *testing.B, user *siteUser) time.Duration {
	start := time.Now()
	list := user.get("/page/alerts?view=groups")
	elapsed := time.Since(start)
	tickets := ticketsIn(list)
	if len(tickets) == 0 {
		b.Fatal(list.text())
	}
	user.post(list, "/page/inbox/note", url.Values{"ticket": tickets[:1], "text": {"Seen"}, "back": {"/page/groups"}})
	return elapsed
}
