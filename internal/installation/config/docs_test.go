package config

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const settingsPage = "docs/reference/settings.md"

// TestDocs_NameEverySetting checks that the settings reference mentions every setting that
// a node reads.
func TestDocs_NameEverySetting(t *testing.T) {
	named := map[string]bool{}
	text, err := os.ReadFile("../../../" + settingsPage)
	if err != nil {
		t.Fatal(err)
	}
	for _, code := range regexp.MustCompile("`[^`\n]+`").FindAllString(string(text), -1) {
		for _, word := range regexp.MustCompile(`[a-z0-9_-]+`).FindAllString(code, -1) {
			named[word] = true
		}
	}
	fields := slices.Concat(
		intervalFields(), settingFields(), agentFields(), databaseFields(), authFields(), keyRequestFields(), analysisFields(), responseFields(),
		optionFields(), authOptionFields(), remoteOptionFields(), analysisOptionFields(), dailyOptionFields(), monitorOptionFields())
	for i := range fields {
		path := fields[i].path
		if name := path[strings.LastIndexByte(path, '.')+1:]; !named[name] {
			t.Errorf("%s does not name %s", settingsPage, path)
		}
	}
}

// TestDocs_Defaults checks the defaults in the settings reference against those that "node
// -t -v" shows. Every key of testudo.yaml and every interval must have a documented
// default.
func TestDocs_Defaults(t *testing.T) {
	text, err := os.ReadFile("../../../" + settingsPage)
	if err != nil {
		t.Fatal(err)
	}
	documented := documentedDefaults(string(text))
	c := Default("")
	// Simulate the presence of <cluster>, <auth> and <eps>, because the documented defaults
	// assume that the section exists.
	c.Cluster.Disabled, c.Auth.Present, c.Analysis.EPS.Timeframe = false, true, defaultEPSTimeframe
	for _, s := range c.Explain() {
		if got, ok := documented[s.Path]; ok && got != "required" && plainValue(got) != plainValue(s.Value) {
			t.Errorf("%s: the default of %s is %s, not %s", settingsPage, s.Path, s.Value, got)
		}
	}
	for _, f := range slices.Concat(settingFields(), intervalFields()) {
		if _, ok := documented[f.path]; !ok {
			t.Errorf("%s has no default for %s", settingsPage, f.path)
		}
	}
}

// documentedDefaults returns the defaults in a Markdown page, keyed by setting path. It
// reads each table whose second column is "Default". If the first heading names a section,
// such as `<auth>`, that name prefixes every path. A row may list several settings, with
// one shared default or one default each. Text after a semicolon is ignored.
func documentedDefaults(page string) map[string]string {
	defaults := map[string]string{}
	for _, table := range regexp.MustCompile(`(?m)^\|([^|]*)\| Default \|.*\n((?:\|.*\n)+)`).FindAllStringSubmatch(page, -1) {
		prefix := ""
		if _, section, ok := strings.Cut(table[1], "`"); ok {
			prefix = strings.Trim(section, "`<> ") + "."
		}
		for row := range strings.Lines(table[2]) {
			cells := strings.Split(row, "|")
			list, _, _ := strings.Cut(cells[2], ";")
			values := strings.Split(list, ",")
			if strings.HasPrefix(list, " `[") { // one default that is a list
				values = []string{list}
			}
			for i, name := range strings.Split(cells[1], ",") {
				defaults[prefix+strings.Trim(name, "` ")] = strings.TrimSpace(values[min(i, len(values)-1)])
			}
		}
	}
	return defaults
}

// plainValue makes values comparable: it drops quotes and a unit after a space, and
// turns flags into 0 or 1, and times into seconds.
func plainValue(text string) string {
	text, _, _ = strings.Cut(strings.Trim(text, "`\""), " ")
	if d, err := time.ParseDuration(text); err == nil {
		return fmt.Sprint(d.Seconds())
	}
	if plain, ok := map[string]string{"yes": "1", "true": "1", "no": "0", "false": "0", "none": ""}[text]; ok {
		return plain
	}
	return text
}
