package preflight

import (
	"fmt"
	"os/exec"
	"strings"

	"testudo/internal/analysis/notify/integration"
	"testudo/internal/installation/config"
)

// Notifications checks only the destinations of alerts. Check includes these checks.
func Notifications(cfg *config.Config) []config.Problem {
	c := &check{cfg: cfg}
	c.notifications()
	return c.problems
}

// notifications checks that the programs which deliver alerts can be run.
func (c *check) notifications() {
	set := &c.cfg.Notifications
	if set.Mail.Enabled && strings.HasPrefix(set.Mail.Server, "/") {
		if _, err := exec.LookPath(strings.Fields(set.Mail.Server)[0]); err != nil {
			c.add(config.SeverityWarning, "global.smtp_server", "", "no mail can be sent: "+err.Error())
		}
	}
	for i := range set.Integrations {
		if err := integration.Check(&set.Integrations[i], c.cfg.Home); err != nil {
			c.add(config.SeverityWarning, fmt.Sprintf("integration.%d", i+1), "", "gets no alerts: "+err.Error())
		}
	}
}
