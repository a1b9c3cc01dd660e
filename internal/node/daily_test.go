package node

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/unixsock"
)

func TestDailyAndAgentless_TellTheirConfiguration(t *testing.T) {
	t.Parallel()
	c := eventHome(t, goodRules)
	c.Agentless.Checks = []config.AgentlessCheck{{Script: "probe", Hosts: []config.AgentlessHost{{Name: "me@box"}}, Frequency: time.Hour}}
	c.Reports.List = []config.Report{{Title: "T", To: []string{"ops"}, Level: 7}}
	awaitReady(t, run(t, c))
	for _, test := range []struct {
		service       config.Service
		section, want string
	}{
		{config.MonitorService, "internal", `ok {"monitord":{"day_wait":10,"compress":1,"sign":1,"monitor_agents":1,"keep_log_days":31,"rotate_log":1,"size_rotate":536870912,`},
		{config.MonitorService, "global", `ok {"monitord":{"agents_disconnection_time":600,`},
		{config.MonitorService, "reports", `ok {"reports":[{"title":"T","level":"7","showlogs":"no","email_to":["ops"]}]}`},
		{config.MonitorService, "other", "err Could not get requested section"},
		{config.AgentlessService, "agentless", `ok {"agentless":[{"host":[" me@box"],"port":0,"frequency":3600,"state":"periodic",`},
	} {
		socket := filepath.Join(c.Home, forward.ConfigSocket(test.service))
		reply, err := unixsock.Ask(t.Context(), socket, unixsock.DefaultLimits(), []byte("getconfig "+test.section))
		if err != nil || !strings.HasPrefix(string(reply), test.want) {
			t.Errorf("%s: got %s: %v", test.section, reply, err)
		}
	}
}

func TestMonitor_WithExternalAnalysis(t *testing.T) {
	t.Parallel()
	for choice, want := range map[string]bool{config.Embedded: true, config.External: false} {
		c := eventHome(t, goodRules)
		c.Testudo.Services.Choice[config.AnalysisService], c.Testudo.Services.Choice[config.MonitorService] = config.External, choice
		if got := run(t, c).monitor.tasks != nil; got != want {
			t.Errorf("services.monitor is %s: the node sends events about agents: %v, want %v", choice, got, want)
		}
	}
}
