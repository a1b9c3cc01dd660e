package preflight

import (
	"testudo/internal/feature/heartbeat"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// heartbeat checks the heartbeat's files on a node that can be the master. It makes no call, because
// the service would take that for a sign of life.
func (c *check) heartbeat() {
	settings := c.cfg.Heartbeat
	if !settings.IsUsed() || !c.mayLead() {
		return
	}
	if err := heartbeat.CheckFiles(settings); err != nil {
		c.add(config.SeverityWarning, "heartbeat", layout.Settings, "this node can't send the heartbeat: "+err.Error())
	}
	c.secretFile("heartbeat.url_file", settings.URLFile, "the URL")
}
