package preflight

import (
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/credential"
)

// sigmaSource checks the file with the URL of the Sigma rules, on a node that can be the master.
func (c *check) sigmaSource() {
	file := c.cfg.Sigma.URLFile
	if file == "" || !c.mayLead() {
		return
	}
	if _, err := credential.ReadSecret(file); err != nil {
		c.add(config.SeverityWarning, "sigma.url_file", layout.Settings, "this node can't download the Sigma rules: "+err.Error())
	}
	c.secretFile("sigma.url_file", file, "the URL")
}
