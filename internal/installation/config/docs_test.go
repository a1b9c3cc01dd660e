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

// This file checks the tables of Wazuh's options in ossec.conf, which are written by hand.
// docstables_test.go generates the others.

// TestDocs_NameEveryOption checks that the settings reference mentions every option that a node reads.
func TestDocs_NameEveryOption(t *testing.T) {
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
	fields := slices.Concat(agentFields(), databaseFields(), authFields(), keyRequestFields(), analysisFields(), responseFields())
	for i := range fields {
		path := fields[i].path
		if name := path[strings.LastIndexByte(path, '.')+1:]; !named[name] {
			t.Errorf("%s does not name %s", settingsPage, path)
		}
	}
}

// TestDocs_Defaults checks the defaults in the settings reference against those that "node
// -t -v" shows.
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
}

// documentedDefaults returns the defaults in a Markdown page, keyed by setting path. It
// reads each table whose first column is like "Option of `<auth>`", and whose second is
// "Default". The section's name prefixes every path. A row may list several settings, with
// one shared default or one default each. Text after a semicolon is ignored.
func documentedDefaults(page string) map[string]string {
	defaults := map[string]string{}
	for _, table := range regexp.MustCompile(`(?m)^\| Option of .<(\w+)>. \| Default \|.*\n((?:\|.*\n)+)`).FindAllStringSubmatch(page, -1) {
		prefix := table[1] + "."
		for row := range strings.Lines(table[2]) {
			cells := strings.Split(row, "|")
			list, _, _ := strings.Cut(cells[2], ";")
			values := strings.Split(list, ",")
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
