package config

import (
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
)

// Setting is one setting with its value and source.
type Setting struct {
	Path   string // such as "cluster.port" or "intervals.worker.keep_alive"
	Value  string // strings are quoted, times and sizes have a unit, secrets are masked
	Source string // where it was set: FILE:LINE, BuiltIn or AsStarted
}

// Values of Setting.Source other than FILE:LINE.
const (
	BuiltIn   = "built-in"   // the default value; no file sets it
	AsStarted = "as started" // determined by how the program was started, not by a file
)

// Explain lists all effective settings: those of ossec.conf, the internal options,
// cluster.json, testudo.yaml and api.yaml. It omits the settings of external
// services.
func (c *Config) Explain() []Setting {
	var out []Setting
	add := func(path, value string) {
		out = append(out, Setting{path, value, c.source(path)})
	}
	c.explainCluster(add)
	c.Cluster.HAProxy.explain(add)
	c.explainMasters(add)
	c.explainLists(add)
	tables := [][]field{intervalFields(), settingFields()}
	if c.Enrols() {
		tables = append([][]field{authFields(), authOptionFields()}, tables...)
	} else if c.Auth.Present {
		add("auth.disabled", show(&c.Auth.Disabled))
	}
	if c.Runs(AgentDBService) {
		tables = append([][]field{databaseFields(), optionFields()}, tables...)
	}
	if c.Runs(ListenerService) {
		tables = append([][]field{remoteOptionFields()}, tables...)
		c.explainRemote(add)
	}
	if c.Runs(AgentDBService) || c.Runs(ListenerService) {
		tables = append([][]field{agentFields()}, tables...)
	}
	if c.Runs(AnalysisService) {
		tables = append([][]field{analysisFields(), analysisOptionFields()}, tables...)
		c.explainAnalysis(add)
	}
	c.explainNotifications(add)
	c.explainChecksAndReports(add)
	u := &c.Upgrades
	if c.Runs(UpgradeService) {
		add("agent-upgrade.enabled", show(&u.Enabled))
		add("agent-upgrade.wpk_repository", strconv.Quote(redactURL(u.Repository)))
		add("agent-upgrade.chunk_size", show(&u.ChunkSize))
		add("agent-upgrade.max_threads", show(&u.Parallel))
		add("task-manager.cleanup_time", show(&u.KeepTasks))
		add("task-manager.task_timeout", show(&u.TaskTimeout))
	}
	if c.Runs(MonitorService) {
		tables = append([][]field{dailyOptionFields()}, tables...)
	}
	if c.Runs(ExecService) {
		tables = append([][]field{execdOptionFields()}, tables...)
	}
	if c.usesMonitorOptions() {
		tables = append([][]field{monitorOptionFields()}, tables...)
	}
	add(debugOption, strconv.Itoa(c.Debug))
	c.explainItems(add)
	for _, fields := range tables {
		for i := range fields {
			add(fields[i].path, show(fields[i].at(c)))
		}
	}
	c.explainAPI(add)
	return append(out, c.written...)
}

func (c *Config) explainCluster(add func(path, value string)) {
	cl := &c.Cluster
	yesNo := map[bool]string{true: "yes", false: "no"}
	add("cluster.disabled", yesNo[cl.Disabled])
	add("cluster.name", strconv.Quote(cl.Name))
	add("cluster.node_name", strconv.Quote(cl.NodeName))
	add("cluster.node_type", string(cl.Role))
	add("cluster.key", cl.Key.String())
	add("cluster.port", strconv.Itoa(cl.Port))
	add("cluster.bind_addr", strconv.Quote(cl.BindAddr))
	add("cluster.nodes", quoteAll(cl.Nodes))
	add("cluster.hidden", strconv.Quote(cl.Hidden))
	for _, name := range sorted.Keys(cl.Extra) {
		add("cluster."+printable(name), strconv.Quote(cl.Extra[name]))
	}
}

// explainAnalysis adds the list-valued settings of the analysis.
func (c *Config) explainAnalysis(add func(path, value string)) {
	dirs := func(list []RulesetDir) string {
		texts := make([]string, len(list))
		for i, dir := range list {
			texts[i] = strconv.Quote(dir.Path)
			if dir.Pattern != defaultPattern {
				texts[i] += " pattern=" + strconv.Quote(dir.Pattern)
			}
		}
		return strings.Join(texts, ", ")
	}
	set := &c.Analysis.Ruleset
	add("ruleset.decoder_dir", dirs(set.DecoderDirs))
	add("ruleset.rule_dir", dirs(set.RuleDirs))
	add("ruleset.decoder_include", quoteAll(set.DecoderIncludes))
	add("ruleset.rule_include", quoteAll(set.RuleIncludes))
	add("ruleset.decoder_exclude", quoteAll(set.DecoderExcludes))
	add("ruleset.rule_exclude", quoteAll(set.RuleExcludes))
	add("ruleset.list", quoteAll(set.Lists))
	sockets := make([]string, len(c.Notifications.Sockets))
	for i, socket := range c.Notifications.Sockets {
		sockets[i] = socket.Name
	}
	add("global.forward_to", quoteAll(sockets))
	add("global.white_list", quoteAll(c.Analysis.WhiteList))
	files := &c.Analysis.FileIntegrity
	add("syscheck.alert_new_files", show(&files.AlertNewFiles))
	add("syscheck.auto_ignore", fmt.Sprintf("%t frequency=%d timeframe=%d", files.AutoIgnore, files.IgnoreFrequency, files.IgnoreTimeframe))
	labels := make([]string, len(c.Analysis.Labels))
	for i, label := range c.Analysis.Labels {
		labels[i] = strconv.Quote(label.Key + "=" + label.Value)
	}
	add("labels", strings.Join(labels, ", "))
}

func (c *Config) explainItems(add func(path, value string)) {
	for _, item := range c.Items.List {
		words := []string{fmt.Sprintf("%#o", item.Mode), quoteAll(item.Files)}
		if item.Recursive {
			words = append(words, "recursive")
		}
		if item.RemoveEmpty {
			words = append(words, "remove_subdirs_if_empty")
		}
		add("files."+item.Key, strings.Join(words, " "))
	}
	add("files.excluded_files", quoteAll(c.Items.ExcludedFiles))
	add("files.excluded_extensions", quoteAll(c.Items.ExcludedExtensions))
}

func (c *Config) source(path string) string {
	if source, ok := c.sources[path]; ok {
		return source
	}
	return BuiltIn
}

// place returns a new report for the file that sets a setting, and the setting's line
// number, so that a problem can be reported there. The setting is the first of paths
// that is set in a file.
func (c *Config) place(code errcode.Code, paths ...string) (*report, int) {
	for _, path := range paths {
		source, ok := c.sources[path]
		if colon := strings.LastIndexByte(source, ':'); ok && colon >= 0 {
			line, _ := strconv.Atoi(source[colon+1:])
			return &report{file: source[:colon], code: code}, line
		}
	}
	return &report{file: c.Home, code: code}, 0
}

// Source returns the file and line where a setting was set. line is 0 if no file sets
// it.
func (c *Config) Source(path string) (file string, line int) {
	r, line := c.place(0, path)
	return r.file, line
}

func quoteAll(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = strconv.Quote(text)
	}
	return strings.Join(quoted, ", ")
}

// IsBuiltIn reports whether a setting has its default value because nothing sets it.
func (c *Config) IsBuiltIn(path string) bool { return c.sources[path] == "" }
