package config

import (
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/installation/ossecxml"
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

// laterSections reads what releases after 4.7.5 have added to ossec.conf, and warns of the
// options that have no effect because this node does a daemon's work
// (docs/releases.md#take-over-a-home-and-give-it-back).
func (d *daemonReader) laterSections(global *ossecxml.Element, sections map[string][]*ossecxml.Element, files alertFiles) {
	if d.config.Runs(AnalysisService) {
		d.socketOutputs(global, sections["socket"], files)
	}
	if d.config.Runs(APIService) && childText(global, "update_check") == "yes" {
		d.warnf(global.Child("update_check").Line, "global.update_check", "<update_check> has no effect: the node's API never asks for new releases; set it to no")
	}
	if url := global.Child("cti-url"); url != nil && d.config.Runs(APIService) && d.config.Runs(UpgradeService) {
		d.warnf(url.Line, "global.cti-url", "<cti-url> has no effect without wazuh-apid and wazuh-modulesd; remove it")
	}
	if !d.config.Runs(ListenerService) {
		return
	}
	for _, name := range []string{"vulnerability-detection", "indexer"} {
		if all := sections[name]; len(all) > 0 && childText(all[len(all)-1], "enabled") == "yes" {
			d.warnf(all[len(all)-1].Line, name, "<%s> has no effect on the agents of this node, because only wazuh-remoted passes their inventory to wazuh-modulesd; "+
				"set <enabled> to no, or %s to external", name, ListenerService.Setting())
			d.config.demands = slices.DeleteFunc(d.config.demands, func(m demand) bool { return m.path == name }) // one warning is enough
		}
	}
}

// socketOutputs reads the <socket> sections that <forward_to> names. The other ones belong
// to wazuh-logcollector.
func (d *daemonReader) socketOutputs(global *ossecxml.Element, sockets []*ossecxml.Element, files alertFiles) {
	names := splitNames(childText(global, "forward_to"))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		at := slices.IndexFunc(sockets, func(e *ossecxml.Element) bool { return childText(e, "name") == name })
		if at < 0 {
			r := destinationReader{daemonReader: d, section: &ossecxml.Element{Name: "global", Children: global.Children}, consequence: "it gets no alerts"}
			r.reject("forward_to", "no <socket> has the name %.64q", name)
			continue
		}
		r := d.destination(sockets[at], []string{"location", "mode", "name", "prefix"})
		location, mode := r.text("location"), strings.ToLower(r.text("mode"))
		if location == "" {
			r.reject("location", "is missing")
		}
		if mode != "" && mode != "udp" && mode != "tcp" {
			r.reject("mode", "must be udp or tcp, not %.32q", mode)
		}
		if !files.json {
			r.reject("", needsJSON)
		}
		if list := &d.config.Notifications.Sockets; r.accept(len(*list)) {
			// wazuh-analysisd has the home as its root directory.
			*list = append(*list, SocketOutput{Name: name, Path: filepath.Join("/", location)[1:], Stream: mode == "tcp"})
		}
	}
}

// splitNames splits a list whose items are separated by commas or white space.
func splitNames(text string) []string {
	return strings.FieldsFunc(text, func(c rune) bool { return strings.ContainsRune(", \t\r\n", c) })
}
