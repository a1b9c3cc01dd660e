package services

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/testkit/shortdir"
)

func TestPlan_Of(t *testing.T) {
	lost := errors.New("lost")
	for name, test := range map[string]struct {
		change  func(*config.Config)
		derive  func(Plan) Plan
		service config.Service
		mode    Mode
		reason  Reason
	}{
		"by default":                {service: config.AnalysisService, mode: Embedded},
		"auto without a daemon":     {service: config.MailService, mode: Embedded},
		"auto without api.yaml":     {service: config.APIService, mode: External},
		"enrolment without <auth>":  {service: config.EnrolmentService, mode: Off, reason: Unusable},
		"listener without <remote>": {service: config.ListenerService, mode: Off, reason: Unusable},
		"upgrades with an external database": {
			change:  func(c *config.Config) { c.Testudo.Services.Choice[config.AgentDBService] = config.External },
			service: config.UpgradeService, mode: Off, reason: Unusable,
		},
		"a broken api.yaml": {
			change: func(c *config.Config) {
				c.Testudo.Services.Choice[config.APIService], c.APIError = config.Embedded, lost
			},
			service: config.APIService, mode: Off, reason: Unusable,
		},
		"taken over": {
			derive:  func(p Plan) Plan { return p.StepAside([]*selfrepair.TakenError{{Daemon: "wazuh-maild"}}) },
			service: config.MailService, mode: External, reason: Taken,
		},
		"execd without its socket": {
			derive:  func(p Plan) Plan { return p.WithoutExecd(lost) },
			service: config.ExecService, mode: External, reason: NoSocket,
		},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := config.Default(t.TempDir())
			if test.change != nil {
				test.change(cfg)
			}
			before, plan := cfg.Testudo.Services, NewPlan(cfg)
			if test.derive != nil {
				plan = test.derive(plan)
			}
			if got := plan.Of(test.service); got.Mode != test.mode || got.Reason != test.reason {
				t.Errorf("got %+v", got)
			}
			if plan.Config().Runs(test.service) == (test.mode == External) {
				t.Error("the plan's configuration disagrees with the plan")
			}
			if cfg.Testudo.Services != before {
				t.Error("the caller's configuration has changed")
			}
		})
	}
}

func TestPlan_LeaveServed(t *testing.T) {
	cfg := config.Default(shortdir.New(t))
	network, socket := config.AnalysisService.Socket()
	path := filepath.Join(cfg.Home, socket)
	if err := os.MkdirAll(filepath.Dir(path), 0o770); err != nil {
		t.Fatal(err)
	}
	if left := NewPlan(cfg).LeaveServed(t.Context()).Left(); left != nil {
		t.Errorf("without another process: %+v", left)
	}
	conn, err := net.ListenPacket(network, path)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	plan := NewPlan(cfg).LeaveServed(t.Context())
	if left := plan.Left(); len(left) != 1 || left[0].Reason != AlreadyServed || !strings.Contains(left[0].Warning(), "wazuh-analysisd") {
		t.Errorf("left: %+v", left)
	}
	if got := plan.Config().ReloadOptions().External; !slices.Equal(got, []config.Service{config.AnalysisService}) {
		t.Errorf("external after a reload: %v", got)
	}
	if left := NewPlan(plan.Config()).LeaveServed(t.Context()).Left(); left != nil {
		t.Errorf("a rebuilt node warns again: %+v", left)
	}
}

// wazuh-modulesd counts as running only if the node upgrades agents.
func TestPlan_Running(t *testing.T) {
	cfg := config.Default(t.TempDir())
	for c, want := range map[*config.Config]bool{cfg: true, cfg.WithExternal(config.UpgradeService): false, cfg.WithExternal(config.AgentDBService): false} {
		if got := NewPlan(c).Running(); slices.Contains(got, "wazuh-modulesd") != want {
			t.Errorf("with the services %v: %v", c.Testudo.Services.Choice, got)
		}
	}
}

func TestPlan_PIDFiles(t *testing.T) {
	cfg := config.Default(t.TempDir()).WithExternal(config.MonitorService)
	got := strings.Join(NewPlan(cfg).PIDFiles([]config.Service{config.ExecService, config.MailService}), " ")
	if want := "wazuh-clusterd wazuh-db wazuh-analysisd wazuh-execd wazuh-maild wazuh-modulesd wazuh-remoted"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
