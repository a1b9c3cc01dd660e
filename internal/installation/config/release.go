package config

import (
	"testudo/internal/installation/release"
)

// findRelease sets Config.Installed, and what depends on the home's release. It needs the
// settings of testudo.yaml.
func (c *Config) findRelease() {
	c.Installed, _ = release.Installed(c.Home)
	r := c.Installed
	if r == (release.Release{}) {
		choice, _ := release.Choose(c.Home, c.Testudo.Version) // an error is reported with the settings
		r = choice.Presented
	}
	if r.Compare(release.Baseline) > 0 {
		c.Analysis.Release = release.NewCurrent(r)
	}
	c.Upgrades.ChunkSize = c.Installed.UpgradeChunkSize()
	c.Agents.DisconnectionTime = c.Installed.DisconnectionTime()
	c.Auth.HigherVersions = c.Installed.AllowsHigherVersions()
}

// HomeRelease returns the release whose ruleset, integrations and users the home has: that
// of its installation, or else the one with which a node would start.
func (c *Config) HomeRelease() *release.Current { return c.Analysis.Release }
