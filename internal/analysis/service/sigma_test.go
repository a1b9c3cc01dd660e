package service

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

const (
	sigmaFile  = "ruleset/rules/own/a.yml"
	sigmaRules = `title: First
id: 6d1f0c1e-3a57-4b7c-9a52-0c6a1c1de001
author: Testudo
level: high
tags: [attack.t1110]
logsource: {product: linux, service: syslog}
detection: {s: {dstuser: root}, condition: s}
---
name: second
logsource: {product: linux, service: syslog}
detection: {s: [user=root], condition: s}
---
title: Only once
correlation: {type: event_count, rules: second, group-by: dstuser, timespan: 1s, condition: {eq: 1}, generate: true}
`
)

// Each rule raises its own alert beside the XML rule's. A correlation's window closes without a
// further event.
func TestSigma_Alerts(t *testing.T) {
	c := newConfig(newHome(t))
	writeFile(t, c.Home, sigmaFile, sigmaRules)
	s, stop := start(t, c)
	check.Must(t, s.Submit(t.Context(), []byte(userEvent+"root")))
	check.Eventually(t, "the window closes", func() bool { return countAlerts(t, c.Home, "Only once") == 1 })
	stop()
	alerts, ids := readLines(t, c.Home, "logs/alerts/alerts.json"), map[string]bool{}
	for i, want := range []string{
		`"level":12,"description":"First","id":"\d{9}","mitre":{"id":\["T1110"\]},"sigma":{"id":"6d1f0c1e-[-\w]+","title":"First","author":"Testudo","level":"high",` +
			`.*"groups":\["sigma","linux","syslog"\].*"full_log":"Dec 18`,
		`"level":8,"description":"second"`, `"description":"App: root"`,
		`"description":"Only once".*"agent":{"id":"001".*"data":{"dstuser":"root","sigma":{"group":"dstuser=root","measure":"1"}}`,
	} {
		var alert struct{ ID string }
		check.Must(t, json.Unmarshal([]byte(alerts[i]), &alert))
		ids[alert.ID] = true
		if !regexp.MustCompile(want).MatchString(alerts[i]) {
			t.Errorf("alert %d is %s\nwant %s", i, alerts[i], want)
		}
	}
	if len(ids) != 4 || len(readLines(t, c.Home, "logs/archives/archives.json")) != 1 || !slices.Contains(readLines(t, c.Home, "logs/alerts/alerts.log"), "sigma.author: Testudo") {
		t.Errorf("the alerts have the ids %v; the text is %q", ids, readLines(t, c.Home, "logs/alerts/alerts.log"))
	}
}

// A file that is no longer YAML keeps its last good version, also after a restart.
func TestSigma_BrokenFile(t *testing.T) {
	c, log := newConfig(newHome(t)), check.NewLog()
	c.Log = log.Logger()
	for round, text := range []string{sigmaRules, "title: a\n\tb", "title: a\n\tc"} {
		writeFile(t, c.Home, sigmaFile, text)
		s, stop := start(t, c)
		check.Must(t, s.Submit(t.Context(), []byte(userEvent+"root")))
		s.RereadRuleset(t.Context())
		stop()
		if countAlerts(t, c.Home, `"title":"First"`) != round+1 {
			t.Fatalf("round %d has no alert:\n%s", round, log)
		}
	}
	log.Want(t, sigmaFile+":2: The last good version of the Sigma file stays in use")
}

// A window doesn't close between two parts of a node's backlog.
func TestSigma_WindowsWaitForABacklog(t *testing.T) {
	worker, master := newConfig(newHome(t)), newConfig(newHome(t))
	var record []byte
	worker.Share, master.CountsCluster = func(shared []byte) { record = slices.Clone(shared) }, true
	for _, home := range []string{worker.Home, master.Home} {
		writeFile(t, home, sigmaFile, strings.Replace(sigmaRules, "timespan: 1s", "timespan: 1m", 1))
	}
	s, stop := start(t, worker)
	check.Must(t, s.Submit(t.Context(), []byte(userEvent+"root")))
	stop()
	s, stop = start(t, master)
	for range 2 {
		check.Must(t, s.CountForwarded([][]byte{record}, -5*time.Minute))
		s.closeWindows(t.Context())
	}
	stop()
	if countAlerts(t, master.Home, "Only once") != 0 {
		t.Error("two events have counted as one each")
	}
}
