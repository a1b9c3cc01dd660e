package config

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
)

func TestDaily_Options(t *testing.T) {
	home := writeHome(t, map[string]string{
		ConfPath: daemonConf(), layout.Settings: "retention:\n  alert_days: 365\n  archive_days: 30\n  firewall_days: 7\n",
		OptionsPath: "monitord.day_wait=20\nmonitord.compress=0\nmonitord.sign=0\nmonitord.rotate_log=0\n" +
			"monitord.keep_log_days=5\nmonitord.size_rotate=2\nmonitord.daily_rotations=3\n",
		layout.LocalInternalOptions: "monitord.keep_log_days=90\nmonitord.daily_rotations=0\n",
	})
	c, problems := Load(LoadOptions{Home: home})
	if want := (DailyOptions{DayWait: 20 * time.Second, KeepLogDays: 90, RotateMiB: 2, DailyRotations: 3}); c.Daily != want {
		t.Errorf("got %+v, want %+v", c.Daily, want)
	}
	if want := (RetentionSettings{AlertDays: 365, ArchiveDays: 30, FirewallDays: 7}); c.Testudo.Retention != want {
		t.Errorf("got %+v, want %+v", c.Testudo.Retention, want)
	}
	if got := lines(home, problems); Error(problems) != nil || !strings.Contains(got, "0 is not between 1 and 256; the line is ignored") {
		t.Errorf("problems:\n%s", got)
	}
}

func TestDaily_RetentionBesideMonitord(t *testing.T) {
	home := writeHome(t, map[string]string{ConfPath: daemonConf(), layout.Settings: "retention:\n  archive_days: 30\n", pidFileOf("wazuh-monitord"): ""})
	_, problems := Load(LoadOptions{Home: home})
	if got := lines(home, problems); Error(problems) != nil || !strings.Contains(got, "nothing is deleted") {
		t.Errorf("problems:\n%s", got)
	}
}

func TestMonitorOptions_WithExternalListener(t *testing.T) {
	for services, want := range map[string]MonitorOptions{
		"monitor: external":                       {DeleteOld: 60},
		"analysis: external":                      {DeleteOld: 60},
		"analysis: external\n  monitor: external": defaultMonitor(),
	} {
		c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{
			ConfPath: daemonConf(), layout.Settings: "services:\n  listener: external\n  " + services + "\n",
			OptionsPath: "monitord.monitor_agents=0\nmonitord.delete_old_agents=60\n",
		})})
		if err := Error(problems); err != nil || c.Monitor != want {
			t.Errorf("%s: got %+v and %v, want %+v", services, c.Monitor, err, want)
		}
	}
}
