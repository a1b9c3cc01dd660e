package node

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// lossyAnswers returns the answers of an agent with default settings that has dropped lines.
func lossyAnswers(lines int) func(target, text string) string {
	answers := map[string]string{
		"agent getconfig client":          `ok {"client":{"server":[{"max_retries":5,"retry_interval":10}]}}`,
		"logcollector getconfig internal": `ok {"internal":{"logcollector":{"queue_size":1024}}}`,
		"logcollector getstate": fmt.Sprintf(`{"data":{"global":{"start":"2026-01-05 10:00:00",`+
			`"files":[{"location":"/var/log/syslog","targets":[{"name":"agent","drops":%d}]}]}}}`, lines),
	}
	return func(target, text string) string { return answers[target+" "+text] }
}

var dropAlert = regexp.MustCompile(`"agent":\{"id":"001","name":"web".*agent-dropped-lines.*"location":"testudo-health"`)

// An agent drops lines at the master, and then more at a worker. Each line is announced once, and
// both nodes warn about the agent's settings.
func TestDrops_OfAnAgentThatMoves(t *testing.T) {
	t.Parallel()
	s := site{T: t, port: freeport.New(t)}
	secret := strings.Repeat("a", 64)
	key := agent.Key{ID: 1, Text: "001", Name: "web", Address: "any", Secret: agent.NewSecret(secret)}
	homes := []*config.Config{s.home("m", config.Master), s.home("w", config.Worker)}
	leave := func() {}
	for i, c := range homes {
		s.must(os.WriteFile(filepath.Join(c.Home, layout.Keys), []byte("001 web any "+secret+"\n"), 0o640))
		n, err := build(t, c)
		s.must(err)
		t.Cleanup(n.Close)
		n.listen.drops.Interval = 10 * time.Millisecond
		s.background(func(ctx context.Context) { _ = n.Run(ctx) })
		awaitReady(t, n)
		a, err := fakeagent.New(fakeagent.Config{
			Key: key, Servers: []fakeagent.Server{{Address: n.listen.listener.Addr().String()}},
			RetryInterval: 50 * time.Millisecond, Answer: lossyAnswers(900 + 42*i),
		})
		s.must(err)
		leave()
		leave = s.background(a.Run)
		want := fmt.Sprintf(`"agent_id":"001","agent_name":"web","lines":"%d"`, []int{900, 42}[i])
		check.Eventually(t, "an alert has "+want, func() bool {
			alerts := contentOf(homes[0], layout.AlertsJSON)
			return strings.Contains(alerts, want) && len(dropAlert.FindAllString(alerts, -1)) == i+1
		})
	}
	for _, c := range homes {
		check.Eventually(t, "the survey names the agent", func() bool {
			survey, _ := ctl.Send(t.Context(), ctl.New(c.Home), agentdrops.Command, agentdrops.Request{Node: "w"})
			return strings.Contains(survey.Warning(), "001 web (above 60 lines")
		})
	}
}
