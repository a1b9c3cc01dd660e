package node

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/preflight"
	"testudo/internal/testkit/freeport"
)

// Unless a service is configured explicitly, the node doesn't run it if a Wazuh daemon
// already does.
func TestNew_BesideOtherDaemons(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	c := homeOf(t, "m", config.Master, port)
	otherAnalysis(t, c.Home)
	problems := preflight.Check(t.Context(), c, true)
	if len(problems) != 1 || problems[0].Severity != config.SeverityWarning || problems[0].Path != "services.analysis" {
		t.Errorf("node -t says %v", problems)
	}
	n := run(t, c)
	awaitReady(t, n)
	if n.analysis.analyser != nil || n.analysis.events == nil || n.Config().Runs(config.AnalysisService) {
		t.Errorf("the node analyses events itself")
	}
	if !n.Config().Runs(config.ListenerService) {
		t.Error("the node has left the listener too")
	}
}

// otherAnalysis listens on the event socket in the directory home, as wazuh-analysisd
// does.
func otherAnalysis(t *testing.T, home string) {
	t.Helper()
	queue := filepath.Join(home, layout.EventSocket)
	if err := os.MkdirAll(filepath.Dir(queue), 0o770); err != nil {
		t.Fatal(err)
	}
	analysis, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: queue, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { analysis.Close() })
}

// If a running Wazuh daemon provides a service, the node ignores errors in that
// service's configuration section, both when it starts and when it reloads.
func TestReadAgain(t *testing.T) {
	const badAnalysis, badListener = "<global><logall>1</logall></global>", "<remote><port>x</port></remote>"
	for name, test := range map[string]struct {
		sections, settings string
		external           []config.Service // the services that the node was started without
		beside             bool             // another program serves the analysis socket
		errors             int
	}{
		"nobody else":            {sections: badAnalysis, errors: 1},
		"beside an analysis":     {sections: badAnalysis, beside: true},
		"another section":        {sections: badAnalysis + badListener, beside: true, errors: 1},
		"the node's by settings": {sections: badAnalysis, settings: "services: {analysis: embedded}\n", beside: true, errors: 1},
		"external listener":      {sections: badListener, settings: "services: {listener: external}\n"},
		"started without one":    {sections: badListener, external: []config.Service{config.ListenerService}},
	} {
		t.Run(name, func(t *testing.T) {
			home := homeOf(t, "m", config.Master, 1516).Home
			for file, text := range map[string]string{
				config.ConfPath: "<ossec_config><cluster><disabled>no</disabled><key>" + strings.Repeat("k", 32) +
					"</key><nodes><node>127.0.0.1</node></nodes></cluster>" + test.sections + "</ossec_config>\n",
				layout.Settings: test.settings,
			} {
				if err := os.WriteFile(filepath.Join(home, file), []byte(text), 0o640); err != nil {
					t.Fatal(err)
				}
			}
			if test.beside {
				otherAnalysis(t, home)
			}
			cfg, problems := config.Load(config.LoadOptions{Home: home, External: test.external})
			cfg, problems = preflight.ReadAgain(t.Context(), cfg, problems)
			errors := 0
			for _, p := range problems {
				if p.Severity == config.SeverityError {
					errors++
				}
			}
			if errors != test.errors {
				t.Errorf("%d errors, want %d: %v", errors, test.errors, problems)
			}
			reloads := analysisReloads{settings: new(settings.Keeper), base: &base{cfg: cfg}}
			if _, err := reloads.read(); (err != nil) != (test.errors > 0) {
				t.Errorf("reload: %v", err)
			}
		})
	}
}
