package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// correlationHome returns a node with a cluster-wide rule that fires at the eighth failed
// login, and an active response to it.
func correlationHome(t *testing.T, name string, role config.Role, port int) *config.Config {
	t.Helper()
	files := map[string]string{
		"ruleset/decoders/0001.xml": `<decoder name="app"><program_name>^app$</program_name><regex>from (\S+)</regex><order>srcip</order></decoder>
<decoder name="plain"><prematch>^plain</prematch></decoder>`,
		"ruleset/rules/0001.xml": `<group name="syslog,"><rule id="1" level="0" noalert="1"><category>syslog</category><description>All.</description></rule>
<rule id="10" level="5"><decoded_as>app</decoded_as><description>Failed.</description></rule>
<rule id="11" level="10" frequency="8" timeframe="3600"><if_matched_sid>10</if_matched_sid><same_srcip/><global_frequency/>
<group>cluster_frequency,</group><description>Attack from $(srcip).</description></rule></group>`,
		"queue/sockets/.keep": "", "logs/alerts/.keep": "", "var/run/.keep": "",
	}
	c := homeOf(t, name, role, port)
	c.Testudo.Correlation.Cluster = true
	c.Analysis.Commands = []config.ResponseCommand{{Name: "block", Executable: "block"}}
	c.Analysis.Responses = []config.ActiveResponse{{Command: "block", Locations: []string{"server"}, RulesID: "11"}}
	for name, text := range files {
		path := filepath.Join(c.Home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o770), os.WriteFile(path, []byte(text), 0o660)); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// Eight failed logins, two at each of four nodes, trigger one frequency rule and its
// active response.
func TestCorrelation_OverFourNodes(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	var nodes []*instance
	for i, role := range []config.Role{config.Master, config.Worker, config.Worker, config.Worker} {
		nodes = append(nodes, run(t, correlationHome(t, fmt.Sprint("n", i), role, port)))
	}
	for i := range 8 {
		message := fmt.Sprintf("1:[%03d] (web-%[1]d) any->/x:Dec 18 21:00:00 h app: attempt %[1]d from 192.0.2.7", i+1)
		if err := nodes[i%4].analysis.events.Submit(t.Context(), []byte(message)); err != nil {
			t.Fatal(err)
		}
	}
	var attack string
	check.Eventually(t, "the master raises the alert", func() bool {
		text, _ := alertfile.Read(nodes[0].cfg.Home, "logs/alerts/alerts.json")
		_, rest, _ := strings.Cut(string(text), "Attack from 192.0.2.7.")
		var whole bool
		attack, _, whole = strings.Cut(rest, "\n")
		return whole
	})
	for i := range 8 {
		if !strings.Contains(attack, fmt.Sprintf("attempt %d ", i+1)) {
			t.Errorf("the alert lacks attempt %d: %s", i+1, attack)
		}
	}
	check.Eventually(t, "the master responds", func() bool { return nodes[0].analysis.responses.Stats().Sent == 1 })
	check.Eventually(t, "a worker has counted its events", func() bool { return metricValues(nodes[1])[`correlation_sightings_total{result="sent"}`] == "2" })
}

// When a worker becomes the master, the events that it couldn't send to the old master
// still count towards frequency rules.
func TestCorrelation_UnsentEventsCountAfterATakeover(t *testing.T) {
	t.Parallel()
	s := site{T: t, port: freeport.New(t)}
	c := correlationHome(t, "w", config.Worker, s.port)
	n := s.runChanging(c, check.NewLog())
	for i := range 8 {
		if i == 4 {
			s.await("the events are analysed", func() bool { return n.analysis.analyser.Statistics().Analysed >= 4 })
			n.become(roleSpec{master: true})
		}
		s.must(n.analysis.events.Submit(t.Context(), fmt.Appendf(nil, "1:[%03d] (web-%[1]d) any->/x:Dec 18 21:00:00 h app: attempt %[1]d from 192.0.2.7", i+1)))
	}
	s.await("the rule fires", func() bool { return n.analysis.responses.Stats().Sent == 1 })
}

// A Sigma correlation counts the events of all nodes. Each Sigma alert of an event triggers its
// own active response.
func TestCorrelation_Sigma(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	var nodes []*instance
	for i, role := range []config.Role{config.Master, config.Worker, config.Worker} {
		c := correlationHome(t, fmt.Sprint("n", i), role, port)
		c.Analysis.Responses[0].RulesID, c.Analysis.Responses[0].RulesGroup = "", "sigma"
		text := "name: try\nlogsource: {product: linux}\ndetection: {s: [attempt], condition: s}\n"
		for _, kind := range []string{"event_count", "value_count, field: _agent"} {
			text += fmt.Sprintf("---\ntitle: %q\ncorrelation: {rules: try, group-by: srcip, timespan: 1h, condition: {gte: 3}, type: %[1]s}\n", kind)
		}
		check.Must(t, os.WriteFile(filepath.Join(c.Home, "ruleset/rules/a.yml"), []byte(text), 0o660))
		nodes = append(nodes, run(t, c))
	}
	for i, n := range nodes {
		check.Must(t, n.analysis.events.Submit(t.Context(), fmt.Appendf(nil, "1:[%03d] (web) any->/x:Dec 18 21:00:00 h app: attempt %[1]d from 192.0.2.7", i+1)))
	}
	check.Eventually(t, "the master responds twice", func() bool { return nodes[0].analysis.responses.Stats().Sent == 2 })
	check.Eventually(t, "the master has both alerts", func() bool {
		text, _ := alertfile.Read(nodes[0].cfg.Home, "logs/alerts/alerts.json")
		return strings.Count(string(text), `"sigma":{"group":"srcip=192.0.2.7","measure":"3"}`) == 2 && strings.Count(string(text), "previous_output") == 2
	})
}
