package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/docpage"
)

// This file generates the tables of the settings reference from the fields.

// yamlTables lists the sections of testudo.yaml that have a table under a heading of the page. Any other
// setting goes into the table "other settings".
var yamlTables = []struct{ part, sections string }{
	{"general settings", "version trusted_proxies refuse_shared_key auto_rebalance settings metrics log services notifications"},
	{"indexer", "indexer"},
	{"stores", "bucket backup"},
	{"heartbeat", "heartbeat"},
	{"sigma", "sigma"},
	{"mail", "mail"},
	{"sso", "sso"},
	{"files and correlation", "integrity history retention spool correlation sources agentless"},
	{"vulnerabilities", "vulnerabilities"},
	{"enrolment", "enrolment"},
	{"agentdb", "agentdb"},
	{"local programs", "local users sendsync requests executor execd"},
	{"limits", "limits"},
}

// optionTables is like yamlTables, for the prefixes of the internal options.
var optionTables = []struct{ part, sections string }{
	{"options for agents", "remoted auth wazuh_db"},
	{"options for old logs", "monitord"},
	{"options for events", "analysisd"},
	{"options for mail", "maild"},
}

func checkPart(t *testing.T, part, want string) {
	t.Helper()
	docpage.Check(t, "../../../"+settingsPage, part, want)
}

// takeSections splits fields into those of some sections, in the order of the sections, and the rest.
func takeSections(fields []field, sections string) (taken, rest []field) {
	rest = slices.Clone(fields)
	for section := range strings.FieldsSeq(sections) {
		rest = slices.DeleteFunc(rest, func(f field) bool {
			isInside := strings.HasPrefix(f.path+".", section+".")
			if isInside {
				taken = append(taken, f)
			}
			return isInside
		})
	}
	return taken, rest
}

func TestDocs_Settings(t *testing.T) {
	fields := settingFields()
	for _, table := range yamlTables {
		var taken []field
		taken, fields = takeSections(fields, table.sections)
		checkPart(t, table.part, yamlTable(t, declare(taken)))
	}
	others := ""
	if len(fields) > 0 {
		others = "\n### Other settings\n\n" + yamlTable(t, declare(fields))
	}
	checkPart(t, "other settings", others)

	list, err := ListDeclarations("NAME")
	if err != nil {
		t.Fatal(err)
	}
	checkPart(t, "lists", yamlTable(t, list))
}

func yamlTable(t *testing.T, settings []Declaration) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("| Key | Default | Range | Meaning |\n|---|---|---|---|\n")
	for _, d := range settings {
		shown := "`" + strings.Join(d.Default, "`, `") + "`"
		isBelowRange := shown == "`0`" && d.field.min > 0
		if len(d.Default) == 0 || isBelowRange {
			shown = "none"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", d.Path, shown, rangeOf(d), descriptionOf(t, d.field))
	}
	return b.String()
}

// rangeOf returns a setting's keywords, or a range such as "1s to 24h", or else "".
func rangeOf(d Declaration) string {
	if d.Choices != nil {
		return "`" + strings.Join(d.Choices, "`, `") + "`"
	}
	_, bounds, _ := strings.Cut(d.Takes, " from ")
	return bounds
}

func TestDocs_KeysForConf(t *testing.T) {
	var b strings.Builder
	b.WriteString("| Key | Sets | Range | Meaning |\n|---|---|---|---|\n")
	for _, d := range ConfDeclarations() {
		section, option, _ := strings.Cut(d.Option, ".")
		fmt.Fprintf(&b, "| `%s` | `%s` in `<%s>` | %s | %s |\n", d.Path, option, section, rangeOf(d.Declaration), descriptionOf(t, d.field))
	}
	checkPart(t, "keys for ossec.conf", b.String())
}

func TestDocs_InternalOptions(t *testing.T) {
	var used []field
	var idle strings.Builder
	previous := ""
	for _, f := range internalOptionFields() {
		prefix, name, _ := strings.Cut(f.path, ".")
		switch {
		case f.path == debugOption: // it has a paragraph
		case !isOnlyShown(f.path):
			used = append(used, f)
		case prefix != previous:
			fmt.Fprintf(&idle, "\n* `%s.`: `%s`", prefix, name)
			previous = prefix
		default:
			fmt.Fprintf(&idle, ", `%s`", name)
		}
	}
	checkPart(t, "options without effect", idle.String()+"\n\n")

	for _, table := range optionTables {
		var taken []field
		taken, used = takeSections(used, table.sections)
		var b strings.Builder
		b.WriteString("| Option | Default | Range | Meaning |\n|---|---|---|---|\n")
		for _, f := range taken {
			number := strings.NewReplacer("true", "1", "false", "0").Replace(defaultInSeconds(&f))
			fmt.Fprintf(&b, "| `%s` | %s | %.0f to %.0f | %s |\n", f.path, number, f.min, f.max, descriptionOf(t, &f))
		}
		checkPart(t, table.part, b.String())
	}
	for _, f := range used {
		t.Errorf("optionTables lacks the prefix of %s", f.path)
	}
}

func TestDocs_ClusterJSON(t *testing.T) {
	var b strings.Builder
	b.WriteString("| Key | Default | Meaning |\n|---|---|---|\n")
	for _, f := range intervalFields() {
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", f.path, defaultInSeconds(&f), descriptionOf(t, &f))
	}
	checkPart(t, "cluster.json", b.String())
}

// defaultInSeconds returns a field's default as Wazuh's files have it: a time is a number of seconds.
func defaultInSeconds(f *field) string {
	at := f.at(Default(""))
	if d, isTime := at.(*time.Duration); isTime {
		return strconv.FormatFloat(d.Seconds(), 'f', -1, 64)
	}
	return show(at)
}

func descriptionOf(t *testing.T, f *field) string {
	t.Helper()
	if f.doc == "" {
		t.Errorf("%s has no description", f.path)
	}
	return docpage.Description(f.doc, f.see)
}
