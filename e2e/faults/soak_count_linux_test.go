package faults

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// checkAgents checks that the nodes have the same files, and the residents' tables.
func (s *soak) checkAgents() {
	s.t.Logf("%d visitors; %d of %d sessions and enrolments failed without a kill or a handover", s.visitors.Load(), s.failedCalls.Load(), s.calls.Load())
	if s.failedCalls.Load() > 2+s.calls.Load()/50 { // a busy machine can exceed a timeout
		s.t.Error("too many of them failed")
	}
	e2e.WaitEqual(s.t, s.fleet, soakPatience)
	packages := 0
	for _, h := range s.judge.hosts {
		packages += h.packages.Len()
	}
	for _, r := range s.residents {
		r.Synchronise() // a kill may have lost a change
		db, err := dialDatabase(s.t.Context(), r.node.Home)
		check.Must(s.t, err)
		s.await("the tables of agent "+r.id.String()+" are right", func() bool {
			c, err := agentmodel.Compare(s.t.Context(), db, r.id, r.tables)
			return err == nil && c.Wrong == 0
		})
		db.Close()
		s.await("no data of agent "+r.id.String()+" is stale", func() bool {
			return !slices.ContainsFunc([]string{"GET /syscheck/%s", "GET /syscollector/%s/packages"}, func(request string) bool {
				answer, err := s.call(s.t.Context(), r.node, fmt.Sprintf(request, r.id))
				return err != nil || !strings.Contains(string(answer), `"total_failed_items": 0`)
			})
		})
		packages += r.tables[3].Len()
	}
	if s.search != nil {
		s.await("the indexer has the residents' packages", func() bool {
			var found struct{ Count int }
			s.search.Do(s.t, "GET", "/wazuh-states-inventory-packages-*/_count?q=NOT+agent.name:visitor*", nil, &found)
			return found.Count == packages
		})
	}
}

// checkCounts waits until the alert files, the search, the indexer and the webhook agree with
// what the sources have sent.
func (s *soak) checkCounts() {
	var figures string
	var problems []string
	check.Poll(2*soakPatience, 4*soakPace, func() bool {
		alerts := alertsInFiles(s.t, s.fleet.Nodes())
		maps.DeleteFunc(alerts, s.precedes)
		var events int
		figures, events, problems = s.auditSources(alerts)
		more, others := s.auditCopies(alerts, events)
		figures, problems = figures+more, append(problems, others...)
		return len(problems) == 0
	})
	s.t.Log(figures)
	for _, problem := range problems[:min(30, len(problems))] {
		s.t.Error(problem)
	}
}

// precedes reports whether an alert is older than the soak. Its node may have had no indexer yet.
func (s *soak) precedes(a storedAlert, _ int) bool {
	at, err := time.Parse("2006-01-02T15:04:05-0700", a.Timestamp)
	return err == nil && at.Before(s.began)
}

// mayBeLost reports whether the protocol excuses the loss of an event (docs/reference/spool.md).
// That holds for events in the sockets of a killed node, and for UDP until the node is back. It
// never holds for a line of a file, or one that the HTTP input has confirmed.
func (s *soak) mayBeLost(src *eventSource, number int) bool {
	sent := src.sent[number]
	if _, isUnconfirmed := s.unconfirmed.Load(src.line(number)); src.kind == "http" && !isUnconfirmed {
		return false
	}
	needsNode := src.kind == "udp" || src.kind == "http" // the sender keeps nothing for later
	return src.kind != "file" && slices.ContainsFunc(s.kills, func(k killWindow) bool {
		until := k.dead
		if needsNode {
			until = k.ready
		}
		return k.node == src.node && sent.After(k.from) && sent.Before(until.Add(socketTime))
	})
}

// auditSources checks that each event has one XML alert and one Sigma alert, or else may be lost
// and has neither. The frequency rule and the correlation must have fired for every tenth.
func (s *soak) auditSources(alerts map[storedAlert]int) (figures string, events int, problems []string) {
	type event struct {
		source string
		number int
	}
	xml, sigma, correlated := map[event]int{}, map[event]int{}, map[string]int{}
	counted, tenths := map[string]int{}, map[string]int{} // by node, agent and location
	for a, copies := range alerts {
		m := numberedEvent.FindStringSubmatch(a.Log)
		if m == nil {
			continue
		}
		number, _ := strconv.Atoi(m[2])
		e, origin := (event{m[1], number}), a.Cluster.Node+" "+a.Agent.ID+" "+a.Location
		switch a.Rule.ID {
		case "100901":
			tenths[origin] += copies
			fallthrough
		case "100900":
			xml[e] += copies
			counted[origin] += copies
		case sigmaOne:
			sigma[e] += copies
		case sigmaTen:
			correlated[e.source] += copies
		}
	}
	for origin, n := range counted {
		if tenths[origin] != n/10 {
			problems = append(problems, fmt.Sprintf("%s: the frequency rule fired %d times for %d events", origin, tenths[origin], n))
		}
	}
	sent, kept := map[string]int{}, map[string]int{} // by kind
	for _, src := range s.sources {
		found := 0
		for number, at := range src.sent {
			e := event{src.name, number}
			found += xml[e]
			if xml[e] != sigma[e] || xml[e] > 1 || xml[e] == 0 && !s.mayBeLost(src, number) {
				problems = append(problems, fmt.Sprintf("%v, sent to %s at %s, has %d XML and %d Sigma alerts", e, src.node.Name, at.Format(time.StampMilli), xml[e], sigma[e]))
			}
		}
		if correlated[src.name] != found/10 {
			problems = append(problems, fmt.Sprintf("%s: the correlation fired %d times for %d events", src.name, correlated[src.name], found))
		}
		sent[src.kind] += len(src.sent)
		kept[src.kind] += found
	}
	figures = fmt.Sprintf("after %d kills:\nsource       sent   alerted    lost\n", len(s.kills))
	for _, kind := range slices.Sorted(maps.Keys(sent)) {
		figures += fmt.Sprintf("%-7s  %8d  %8d  %6d\n", kind, sent[kind], kept[kind], sent[kind]-kept[kind])
	}
	return figures, sumOfSources(kept, ""), problems
}

// auditCopies checks that the search and the indexer have exactly the alerts of the files, and
// the archives their events. The webhook may lack the one post that was under way at each kill.
func (s *soak) auditCopies(alerts map[storedAlert]int, events int) (figures string, problems []string) {
	search := func(parameters string) int {
		var counts client.AlertCountsAnswer
		answer, err := s.call(s.t.Context(), s.survivor, "GET /alerts/counts?wait_for_complete=true&since="+s.judge.since+parameters)
		if err != nil || json.Unmarshal(answer, &counts) != nil {
			problems = append(problems, fmt.Sprint("the search failed: ", err))
		}
		return counts.Data.Totals.All
	}
	found, archived := search(""), search("&archives=true&query=numbered-event")
	documents, indexed := 0, map[storedAlert]int{}
	for _, d := range s.documents() {
		var a storedAlert
		check.Must(s.t, json.Unmarshal(d.Source, &a))
		if !s.precedes(a, 1) {
			indexed[a]++
			documents++
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	total, unposted := 0, 0
	for a, copies := range alerts {
		total += copies
		if indexed[a] != copies || s.posts[a] > copies {
			problems = append(problems, fmt.Sprintf("%+v is %d times in the files, %d times in the indexer, and was posted %d times", a, copies, indexed[a], s.posts[a]))
		}
		if a.Rule.ID == "100901" && s.posts[a] == 0 {
			unposted++
		}
	}
	figures = fmt.Sprintf("alerts: %d in the files, %d found by the search, %d in the indexer; %d of %d events archived; %d posts, %d skipped",
		total, found, documents, archived, events, len(s.posts), unposted)
	if found != total || documents != total || archived != events || unposted > len(s.kills) {
		problems = append(problems, figures)
	}
	return figures, problems
}
