package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// Without correlation.cluster, guesses at three nodes raise a scenario, and a login at a worker is a
// break-in. A backlog of hourly failures raises neither.
func TestScenarios_OverThreeNodes(t *testing.T) {
	t.Parallel()
	const rules = `<group name="logins,"><rule id="1" level="0" noalert="1"><category>syslog</category><description>All.</description></rule>
<rule id="20" level="5"><match>refused</match><description>Refused.</description><group>authentication_failed,</group></rule>
<rule id="21" level="3"><match>admitted</match><description>Admitted.</description><group>authentication_success,</group></rule>
<rule id="11" level="10" frequency="8" timeframe="900"><scenario>failures</scenario><description>Guessing by $(client).</description></rule>
<rule id="22" level="12" timeframe="900"><scenario>break-in</scenario><description>Break-in by $(client).</description></rule></group>`
	port := freeport.New(t)
	var nodes []*instance
	for i, role := range []config.Role{config.Master, config.Worker, config.Worker} {
		c := correlationHome(t, fmt.Sprint("n", i), role, port)
		c.Cluster.Present = true
		c.Testudo.Correlation.Cluster = false
		c.Testudo.Correlation.EventTime = true
		check.Must(t, os.WriteFile(filepath.Join(c.Home, "ruleset/rules/0001.xml"), []byte(rules), 0o660))
		nodes = append(nodes, run(t, c))
	}
	send := func(node int, age time.Duration, text string) {
		stamp := time.Now().Add(-age).Format("2006-01-02T15:04:05-07:00")
		message := fmt.Sprintf("1:[%03d] (web-%[1]d) any->/x:%s h app: %s", node+1, stamp, text)
		check.Must(t, nodes[node].analysis.events.Submit(t.Context(), []byte(message)))
	}
	count := func(text string) (n int) {
		for _, node := range nodes {
			n += strings.Count(contentOf(node.cfg, "logs/alerts/alerts.json"), text)
		}
		return n
	}
	for hours := range time.Duration(10) {
		send(1, (11-hours)*time.Hour, "refused from 192.0.2.8")
	}
	for i := range 8 {
		send(i%3, 0, "refused from 192.0.2.7")
	}
	check.Eventually(t, "the master reports the guessing", func() bool { return count("Guessing by 192.0.2.7.") == 1 })
	send(1, 0, "admitted from 192.0.2.7")
	check.Eventually(t, "the login is a break-in", func() bool { return count("Break-in by 192.0.2.7.") == 1 })
	check.Eventually(t, "the late alerts have both times", func() bool { return count(`"event_timestamp":`) == 10 })
	if n := count("by 192.0.2.8."); n != 0 {
		t.Errorf("the backlog raises %d alerts", n)
	}
}
