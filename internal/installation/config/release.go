package config

import (
	"testudo/internal/installation/wazuhversion"
)

// findRelease sets Config.Installed and the defaults that depend on the Wazuh release.
// testudo.yaml must have been read first.
func (c *Config) findRelease() {
	c.Installed, _ = wazuhversion.Installed(c.Home)
	r := c.Installed
	if r == (wazuhversion.Release{}) {
		choice, _ := wazuhversion.Choose(c.Home, c.Testudo.Version) // ignore the error: an invalid version is reported when testudo.yaml is read
		r = choice.Presented
	}
	if r.Compare(wazuhversion.Baseline) > 0 {
		c.Analysis.Release = wazuhversion.NewCurrent(r)
	}
	c.Upgrades.ChunkSize = c.Installed.UpgradeChunkSize()
	c.Agents.DisconnectionTime = c.Installed.DisconnectionTime()
	c.Auth.HigherVersions = c.Installed.AllowsHigherVersions()
}

// HomeRelease returns the Wazuh release to which the home's ruleset, integrations and users
// belong. That is the installed release or, if Wazuh isn't installed, the release that a
// starting node would present.
func (c *Config) HomeRelease() *wazuhversion.Current { return c.Analysis.Release }
