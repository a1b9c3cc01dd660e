package config

import (
	"runtime"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
)

// Upper bounds of <rule_test>. Like Wazuh, we lower larger values with a warning.
const (
	maxTestThreads  = 128
	maxTestSessions = 500
	maxTestTimeout  = 365 * 24 * time.Hour
)

// analysis reads a section that concerns the analysis of events.
func (d *daemonReader) analysis(section *ossecxml.Element) {
	switch section.Name {
	case "global":
		d.analysisGlobal(section)
	case "alerts":
		d.options(section, "alerts.", tableOf(analysisFields()))
	case "ruleset":
		d.ruleset(section)
	case "syscheck":
		d.syscheck(section)
	case "labels":
		d.labels(section)
	case "rule_test":
		d.ruleTest(section)
	case "command":
		d.command(section)
	case "active-response":
		d.activeResponse(section)
	}
}

func (d *daemonReader) analysisGlobal(section *ossecxml.Element) {
	at := tableOf(analysisFields())
	d.options(section, "global.", at)
	a := &d.config.Analysis
	a.MemorySize = max(a.MemorySize, minMemorySize)
	for _, option := range section.Children {
		switch option.Name {
		case "white_list":
			a.WhiteList = append(a.WhiteList, splitNames(option.Text)...) // no address or host name has a comma or a space
		case "limits":
			for _, limit := range option.Children {
				if limit.Name == "eps" {
					d.eps(limit, at)
				}
			}
		}
	}
}

// eps reads <limits><eps>, the limit on events per second. If <maximum> is missing or
// 0, events are not limited.
func (d *daemonReader) eps(section *ossecxml.Element, at map[string]*field) {
	limit := &d.config.Analysis.EPS
	limit.Timeframe = defaultEPSTimeframe
	d.options(section, "global.limits.eps.", at)
	if limit.Maximum == 0 {
		d.warnf(section.Line, epsMaximum, "is missing or 0: events are not limited")
		*limit = EPSLimit{}
	}
}

// ruleset reads <ruleset>. As in Wazuh, a later section replaces an earlier one. The
// exception is <list>: if the later section has none, the earlier lists are kept.
func (d *daemonReader) ruleset(section *ossecxml.Element) {
	if d.rulesetLine > 0 {
		d.warnf(section.Line, "ruleset", "replaces the section <ruleset> on line %d; join the two sections", d.rulesetLine)
	}
	set := Ruleset{}
	for _, option := range section.Children {
		text := strings.TrimSpace(option.Text)
		path := "ruleset." + option.Name
		if text == "" {
			d.errorf(option.Line, printable(path), "is empty")
			continue
		}
		switch option.Name {
		case "decoder_dir":
			set.DecoderDirs = append(set.DecoderDirs, rulesetDir(option, text))
		case "rule_dir":
			set.RuleDirs = append(set.RuleDirs, rulesetDir(option, text))
		case "decoder_include":
			set.DecoderIncludes = append(set.DecoderIncludes, inDir(layout.ShippedDecodersDir, text))
		case "rule_include":
			set.RuleIncludes = append(set.RuleIncludes, inDir(layout.ShippedRulesDir, text))
		case "decoder_exclude":
			set.DecoderExcludes = append(set.DecoderExcludes, text)
		case "rule_exclude":
			set.RuleExcludes = append(set.RuleExcludes, text)
		case "list":
			set.Lists = append(set.Lists, text)
		default:
			d.errorf(option.Line, printable(path), "there is no such option%s", didYouMean(option.Name, rulesetOptions))
			continue
		}
		d.config.sources[path] = d.source(option.Line)
		d.config.sources[path+"="+text] = d.config.sources[path] // also record the line of each entry, so that a warning can point to it
	}
	if set.Lists == nil && d.rulesetLine > 0 {
		set.Lists = d.config.Analysis.Ruleset.Lists
	}
	d.rulesetLine = section.Line
	standard := defaultRuleset()
	if set.DecoderDirs == nil {
		set.DecoderDirs = standard.DecoderDirs
	}
	if set.RuleDirs == nil {
		set.RuleDirs = standard.RuleDirs
	}
	d.config.Analysis.Ruleset = set
}

func rulesetDir(option *ossecxml.Element, path string) RulesetDir {
	pattern, ok := option.Attr("pattern")
	if !ok {
		pattern = defaultPattern
	}
	return RulesetDir{path, pattern}
}

// inDir prefixes name with dir if it is a plain file name. A name that contains a slash
// is returned unchanged.
func inDir(dir, name string) string {
	if strings.Contains(name, "/") {
		return name
	}
	return dir + "/" + name
}

// labels reads <labels>. If a key is repeated, the last label wins.
func (d *daemonReader) labels(section *ossecxml.Element) {
	for _, option := range section.Children {
		key, _ := option.Attr("key")
		if option.Name != "label" || key == "" {
			d.errorf(option.Line, "labels", "must hold <label key=\"NAME\">VALUE</label>, with a key that is not empty")
			continue
		}
		label := Label{Key: key, Value: option.Text}
		switch hidden, ok := option.Attr("hidden"); {
		case !ok || hidden == "no":
		case hidden == "yes":
			label.Hidden = true
		default:
			d.errorf(option.Line, "labels", "hidden must be yes or no, not %.32q", hidden)
			continue
		}
		d.addLabel(label, option.Line)
		d.config.sources["labels"] = d.source(section.Line)
	}
}

// addLabel adds a label, or replaces the label with the same key.
func (d *daemonReader) addLabel(label Label, line int) {
	labels := &d.config.Analysis.Labels
	if d.labelAt == nil {
		d.labelAt = map[string]int{}
		for i, earlier := range *labels {
			d.labelAt[earlier.Key] = i
		}
	}
	switch at, isKnown := d.labelAt[label.Key]; {
	case !isKnown:
		d.labelAt[label.Key] = len(*labels)
		*labels = append(*labels, label)
	case (*labels)[at] != label:
		d.warnf(line, "labels", "overrides the earlier label %.64q; remove one of the two", label.Key)
		(*labels)[at] = label
	}
}

func (d *daemonReader) ruleTest(section *ossecxml.Element) {
	at := tableOf(analysisFields())
	test := &d.config.Analysis.RuleTest
	for _, option := range section.Children {
		if option.Name == "threads" && strings.TrimSpace(option.Text) == "auto" {
			test.Threads = runtime.GOMAXPROCS(0)
			d.config.sources[ruleTestThreads] = d.source(option.Line)
			continue
		}
		d.setOption(option, "rule_test."+option.Name, at)
	}
	lower := func(path string, isAbove bool, limit any) {
		if isAbove {
			d.warnf(section.Line, path, "is lowered to %v, the largest value", limit)
		}
	}
	lower(ruleTestThreads, test.Threads > maxTestThreads, maxTestThreads)
	lower(ruleTestSessions, test.MaxSessions > maxTestSessions, maxTestSessions)
	lower(ruleTestTimeout, test.SessionTimeout > maxTestTimeout, "365d")
	test.Threads = min(test.Threads, maxTestThreads)
	test.MaxSessions = min(test.MaxSessions, maxTestSessions)
	test.SessionTimeout = min(test.SessionTimeout, maxTestTimeout)
}

// analysisRelations checks the settings of the analysis for conflicts.
func (c *Config) analysisRelations() []Problem {
	if !c.Runs(AnalysisService) || c.Cluster.Disabled {
		return nil
	}
	a := &c.Analysis
	var problems []Problem
	if a.RotateInterval > 0 && a.RotateInterval < a.Options.MinRotate {
		r, line := c.place(0, "global.rotate_interval", "analysisd.min_rotate_interval")
		r.errorf(line, "global.rotate_interval", "%s is less than analysisd.min_rotate_interval, %s",
			shortDuration(a.RotateInterval), shortDuration(a.Options.MinRotate))
		problems = append(problems, r.problems...)
	}
	if a.MaxOutputSize > 0 && a.MaxOutputSize < 1_000_000 {
		r, line := c.place(0, maxOutputSize)
		r.errorf(line, maxOutputSize, "%s is neither 0 nor at least 1000000 bytes", a.MaxOutputSize)
		problems = append(problems, r.problems...)
	}
	if a.Reported.PreludeOutput || a.Reported.ZeroMQOutput {
		r, line := c.place(0, "global.prelude_output", "global.zeromq_output")
		r.warnf(line, "global", "outputs to Prelude and ZeroMQ are not supported; alerts go to files only")
		problems = append(problems, r.problems...)
	}
	if !a.JSONAlerts && !a.TextAlerts {
		r, line := c.place(0, "global.jsonout_output", "global.alerts_log")
		r.warnf(line, "global.jsonout_output", "and global.alerts_log are both no: alerts are written nowhere")
		problems = append(problems, r.problems...)
	}
	return problems
}
