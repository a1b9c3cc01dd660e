package config

import (
	"fmt"
	"slices"
	"time"

	"testudo/internal/installation/ossecxml"
)

// Vulnerabilities is the "vulnerabilities" section of testudo.yaml, with defaults from ossec.conf
// (docs/reference/vulnerabilities.md#when-scanning-is-on).
type Vulnerabilities struct {
	// Enabled is "true", "false" or Auto. An enabled section of ossec.conf turns Auto into "true".
	Enabled  string
	Download bool
	Interval time.Duration // between two downloads of a feed
	MaxAge   time.Duration // a feed is old once its latest record has this age
	Index    bool          // findings go to the indexer, if one is configured
	URLs     FeedURLs

	// HasDetector and HasDetection say that ossec.conf enables the scanner of Wazuh 4.7, or that of
	// later releases.
	HasDetector  bool `setting:"/vulnerability-detector.enabled"`
	HasDetection bool `setting:"/vulnerability-detection.enabled"`
}

// FeedURLs holds the mirrors of the feeds. An empty URL stands for the publisher's.
type FeedURLs struct{ Debian, Ubuntu, RedHat, AlmaLinux, Amazon, Oracle, SUSE, Windows, Exploited SecretURL }

// SecretURL is a URL that the node calls. Only its server may be shown.
type SecretURL struct{ Secret }

// ScanSetting is the path of the setting that turns the scan for vulnerabilities on.
const ScanSetting = "vulnerabilities.enabled"

const (
	detectorSection  = "vulnerability-detector"
	detectionSection = "vulnerability-detection"
)

func defaultVulnerabilities() Vulnerabilities {
	return Vulnerabilities{
		Enabled:  Auto,
		Download: true,
		Interval: 24 * time.Hour,
		MaxAge:   14 * 24 * time.Hour,
		Index:    true,
	}
}

func vulnerabilityFields() []field {
	mirror := func(kind, doc string, at func(*FeedURLs) *SecretURL) field {
		return field{
			path: "vulnerabilities." + kind + "_url",
			doc:  doc,
			at:   func(c *Config) any { return at(&c.Vulnerabilities.URLs) },
		}
	}
	return []field{
		{path: ScanSetting, check: oneOf(Auto, "true", "false"), at: func(c *Config) any { return &c.Vulnerabilities.Enabled },
			doc: "Scan the agents for vulnerabilities: true, false or auto. If ossec.conf enables Wazuh's scanner, auto means true. " +
				"Otherwise auto downloads nothing, and scans once a feed has been imported. The master's choice holds for its workers."},
		{path: "vulnerabilities.download", at: func(c *Config) any { return &c.Vulnerabilities.Download },
			doc: "Download the feeds that the agents need. Without a network, set it to false, and use 'testudo vulnerabilities import FILE'."},
		{path: "vulnerabilities.interval", min: 1, max: year, at: func(c *Config) any { return &c.Vulnerabilities.Interval },
			doc: "How often the master asks for newer feeds."},
		{path: "vulnerabilities.max_age", min: 1, max: 100 * year, at: func(c *Config) any { return &c.Vulnerabilities.MaxAge },
			doc: "Warn of a feed whose latest record is older than this. Microsoft's monthly feed gets 35 days more.",
			see: "docs/reference/vulnerabilities.md#old-feeds"},
		{path: "vulnerabilities.index", at: func(c *Config) any { return &c.Vulnerabilities.Index },
			doc: "Keep the findings in the indexer, if indexer.hosts names one. The default follows <index-status> in ossec.conf."},
		mirror("debian", "A mirror of Debian's feed. An empty URL stands for the publisher's.",
			func(u *FeedURLs) *SecretURL { return &u.Debian }),
		mirror("ubuntu", "A mirror of Ubuntu's feed.",
			func(u *FeedURLs) *SecretURL { return &u.Ubuntu }),
		mirror("redhat", "A mirror of Red Hat's feed, which also serves Rocky Linux.",
			func(u *FeedURLs) *SecretURL { return &u.RedHat }),
		mirror("almalinux", "A mirror of AlmaLinux's feed.",
			func(u *FeedURLs) *SecretURL { return &u.AlmaLinux }),
		mirror("amazon", "A mirror of the directory with Amazon Linux's repositories.",
			func(u *FeedURLs) *SecretURL { return &u.Amazon }),
		mirror("oracle", "A mirror of the directory with Oracle's OVAL files.",
			func(u *FeedURLs) *SecretURL { return &u.Oracle }),
		mirror("suse", "A mirror of the directory with SUSE's OVAL files.",
			func(u *FeedURLs) *SecretURL { return &u.SUSE }),
		mirror("windows", "A mirror of Microsoft's index of monthly documents.",
			func(u *FeedURLs) *SecretURL { return &u.Windows }),
		mirror("kev", "A mirror of CISA's list of known exploited CVEs.",
			func(u *FeedURLs) *SecretURL { return &u.Exploited }),
	}
}

// WazuhScans reports whether wazuh-modulesd scans this node's agents for vulnerabilities, or is
// expected to. Since 4.8, it gets their inventory only from wazuh-remoted. WazuhScans may read the
// daemons' pid files.
func (c *Config) WazuhScans() bool {
	v := &c.Vulnerabilities
	scansDatabases := v.HasDetector && !c.Installed.HasIndexer()
	getsInventory := (v.HasDetector || v.HasDetection) && !c.Runs(ListenerService)
	if !scansDatabases && !getsInventory {
		return false
	}
	return c.leftToDaemon[UpgradeService] || FindProcesses(c.Home).IsRunning(modulesDaemon)
}

// vulnerabilities takes the settings that testudo.yaml doesn't have from the sections of Wazuh's
// scanners.
func (d *daemonReader) vulnerabilities(sections map[string][]*ossecxml.Element) {
	c := d.config
	v := &d.config.Vulnerabilities
	for _, name := range []string{detectorSection, detectionSection} {
		if len(sections[name]) == 0 {
			continue
		}
		section := joined(sections[name])
		isEnabled := childText(section, "enabled") == "yes"
		v.HasDetector = v.HasDetector || isEnabled && name == detectorSection
		v.HasDetection = v.HasDetection || isEnabled && name == detectionSection
		if isEnabled && v.Enabled == Auto {
			v.Enabled = "true"
			c.sources[ScanSetting] = d.source(section.Child("enabled").Line)
		}
		if childText(section, "index-status") == "no" && d.takes("vulnerabilities.index", section.Child("index-status")) {
			v.Index = false
		}
		if c.WazuhScans() {
			continue
		}
		d.dropDemand(name)
		if isEnabled && v.Enabled == "true" {
			d.scannerOptions(section)
		}
	}
}

// scannerOptions applies the options of an enabled section, and names the options without effect.
// An option that Wazuh ships only gets a notice.
func (d *daemonReader) scannerOptions(section *ossecxml.Element) {
	v := &d.config.Vulnerabilities
	notice := func(name, reason string) {
		if option := section.Child(name); option != nil {
			text := fmt.Sprintf("<%s> has no effect, because %s", name, reason)
			d.problems = append(d.problems, Problem{
				Severity: SeverityInfo,
				File:     d.file,
				Line:     option.Line,
				Path:     section.Name + "." + name,
				Text:     text,
			})
		}
	}
	notice("feed-update-interval",
		"each download is a whole feed; vulnerabilities.interval in testudo.yaml sets the time between two")
	notice("provider", "the master takes the feeds that its agents need")
	timings := []string{"interval", "min_full_scan_interval", "retry_interval", "run_on_start"}
	for _, name := range timings {
		notice(name, "the node scans whenever packages or feeds change")
	}
	known := append([]string{"enabled", "index-status", "feed-update-interval", "provider"}, timings...)
	for _, option := range section.Children {
		switch {
		case namesOwnFeed(option) && v.URLs == FeedURLs{} && d.takes("vulnerabilities.download", option):
			v.Download = false // the operator has chosen not to contact the publishers
			d.warnf(option.Line, section.Name+"."+option.Name, "<%s> names a feed in a format that the node can't read, so it downloads none; "+
				"use 'testudo vulnerabilities import FILE', and set vulnerabilities.download in testudo.yaml", option.Name)
		case !slices.Contains(known, option.Name):
			d.idle(option, section.Name, "the node's scanner doesn't have this option")
		}
	}
}

// namesOwnFeed reports whether an option of a scanner's section replaces the address of a feed.
func namesOwnFeed(e *ossecxml.Element) bool {
	_, hasURL := e.Attr("url")
	_, hasPath := e.Attr("path")
	isAddress := hasURL || hasPath || e.Name == "offline-url" || e.Name == "url" || e.Name == "path"
	return isAddress || !isOff(e) && slices.ContainsFunc(e.Children, namesOwnFeed)
}
