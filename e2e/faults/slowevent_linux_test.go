package faults

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// unapprovedJobs has a filter and a correlation in pySigma's forms.
const unapprovedJobs = `
{name: ran, logsource: {product: linux}, detection: {s: [job-ran], condition: s}}
---
{name: approved, logsource: {product: linux}, detection: {s: [job-approved], condition: s}}
---
filter: {rules: ran, known: [backup], condition: not known}
---
title: Unapproved job
correlation: {type: temporal, group-by: _agent, timespan: 1s, condition: ran and not approved}
`

// Other agents' events overtake a slow event. After a crash, that event and the later ones of its
// agent are analysed once and in order, also by correlations.
func TestKill_DuringASlowEvent(t *testing.T) {
	t.Parallel()
	const rule = `<group name="jobs,"><rule id="100900" level="5"><regex type="pcre2">%s</regex><description>Twice</description></rule></group>`
	f := e2e.NewCluster(t, localcluster.Options{})
	n := f.Master()
	e2e.Put(t, n, "etc/local_internal_options.conf", "auth.open_enrolment=1\nanalysisd.event_threads=1\n")
	e2e.Put(t, n, "etc/rules/jobs.yml", unapprovedJobs)
	e2e.Put(t, n, "etc/rules/twice.xml", fmt.Sprintf(rule, `(\w+).*again\1`))
	e2e.Start(t, f)
	conn := e2e.DialEvents(t, n.Home)
	defer conn.Close()
	send := func(agent int, log string) {
		_, err := fmt.Fprintf(conn, "1:[%03d] (h) any->/log:Dec 18 21:00:00 h jobs: %s", agent, log)
		check.Must(t, err)
	}
	alerts := func() string { return e2e.ReadFile(n, layout.AlertsJSON) }
	send(1, strings.Repeat("a", 60000)+" z againz #1")
	send(1, "z againz #2")
	send(3, "job-ran backup")
	send(1, "job-ran stranger")
	send(2, "z againz #0")
	check.Eventually(t, "the other agent has its alert", func() bool { return strings.Contains(alerts(), "#0") })
	check.Must(t, n.Kill())
	e2e.Put(t, n, "etc/rules/twice.xml", fmt.Sprintf(rule, "againz"))
	check.Must(t, n.Start())
	check.Must(t, n.WaitReady(e2e.Within(t, time.Minute)))
	check.Eventually(t, "the correlation fires", func() bool { return strings.Contains(alerts(), "job-ran stranger") })
	order := ""
	for _, rest := range strings.Split(alerts(), "againz #")[1:] {
		order += rest[:1]
	}
	if jobs := strings.Count(alerts(), "job-ran"); order != "012" || jobs != 1 {
		t.Errorf("the alerts have the order %s, and %d are about jobs", order, jobs)
	}
}
