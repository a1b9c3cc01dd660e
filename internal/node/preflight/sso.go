package preflight

import (
	"testudo/internal/api/access/auth"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// signOn checks the files for single sign-on. It sends no request.
func (c *check) signOn() {
	if !c.cfg.SSO.IsUsed() || !c.mayLead() {
		return
	}
	if err := auth.CheckProviderFiles(c.cfg.SSO); err != nil {
		c.add(config.SeverityWarning, "sso.issuer", layout.Settings,
			"single sign-on fails while this node is the master: "+err.Error())
	}
	c.secretFile("sso.client_secret_file", c.cfg.SSO.SecretFile, "the secret")
}
