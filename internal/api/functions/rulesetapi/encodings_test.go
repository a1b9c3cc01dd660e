package rulesetapi

import (
	"fmt"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/errcode"
)

// cleanFiles is a ruleset in plain UTF-8. Its rule 100002 fires on the second "login
// jürg" event.
var cleanFiles = map[string]string{
	"etc/decoders/OWN.XML": `<decoder name="own">
<type>syslog</type>
<prematch>^login </prematch>
<regex type="pcre2" offset="after_prematch">^([^ ]+)</regex>
<order>id</order>
</decoder>
`,
	"etc/rules/OWN.XML": `<group name="own,">
<rule id="100000" level="3">
<list field="id">etc/lists/staff</list>
<match negate="yes">logout</match>
<description>once</description>
</rule>
<rule id="100002" level="5" frequency="2">
<if_matched_sid>100000</if_matched_sid>
<same_id/>
<description>grüezi $(id)</description>
</rule>
</group>
`,
	"etc/lists/staff": "jürg:\nadmin:\n",
}

// loadBothWays passes the text of each of cleanFiles through save and writes the result
// to disk. It then loads the files with both the analysis engine and the API. It
// returns the description of the engine's alert and the items that the API lists.
func loadBothWays(t *testing.T, save func(string) string) (description, answers string) {
	t.Helper()
	w := newFixture(t)
	for name, text := range cleanFiles {
		w.write(name, save(text))
	}
	rules, problems, err := ruleset.Load(w.dir, ruleset.Settings{
		DecoderDirs: []ruleset.Dir{{Path: "etc/decoders"}}, RuleDirs: []ruleset.Dir{{Path: "etc/rules"}},
		RuleIncludes: []string{"0010-base_rules.xml"}, RuleExcludes: []string{"local_rules.xml"}, Lists: []string{"etc/lists/staff"},
	})
	if err != nil {
		t.Fatal(err, problems)
	}
	session, err := engine.New(rules, engine.Options{TestSession: true})
	if err != nil {
		t.Fatal(err)
	}
	worker, e := session.Worker(), new(event.Event)
	for range 2 {
		if err := e.Parse("1:/log:login jürg", time.Unix(1e9, 0), "vm"); err != nil {
			t.Fatal(err)
		}
		description = worker.Process(e).Description
	}
	for _, function := range []string{"rule.get_rules", "decoder.get_decoders", "cdb_list.get_lists"} {
		answers += fmt.Sprintf("%s\n", w.list(function, `{"filename": ["OWN.XML", "staff"]}`).Items)
	}
	return description, answers
}

func TestForms_AnalysisAndFunctionsReadThemAlike(t *testing.T) {
	_, want := loadBothWays(t, strings.Clone)
	if strings.Count(want, "OWN.XML") != 3 || !strings.Contains(want, "admin") {
		t.Fatalf("the clean files: %s", want)
	}
	for name, save := range map[string]func(string) string{
		"CRLF":             strings.NewReplacer("\n", "\r\n").Replace,
		"CR":               strings.NewReplacer("\n", "\r").Replace,
		"blank lines":      strings.NewReplacer("\n", "\n\n \n").Replace,
		"Latin-1 comments": strings.NewReplacer(">\n", "><!-- \xfc -->\n").Replace,
		"byte-order mark":  func(text string) string { return "\ufeff" + text },
		"UTF-16": func(text string) string {
			text, _ = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
			return text
		},
		"capitals": func(text string) string {
			return regexp.MustCompile(`</?\w+|\w+=`).ReplaceAllStringFunc(text, strings.ToUpper)
		},
		"declared code page": strings.NewReplacer("<group", `<?xml version="1.0" encoding="windows-1252"?>`+"\n<group", "grü", "gr\xfc").Replace,
	} {
		t.Run(name, func(t *testing.T) {
			if description, got := loadBothWays(t, save); description != "grüezi jürg" || got != want {
				t.Errorf("the alert says %q\ngot  %swant %s", description, got, want)
			}
		})
	}
}

func TestForms_DamagedFilesFailWithTheirCause(t *testing.T) {
	w := newFixture(t)
	for name := range cleanFiles {
		w.write(name, "\xff\xfea\x00\n\x00b")
	}
	for _, function := range []string{"rule.get_rules", "decoder.get_decoders", "cdb_list.get_lists"} {
		if failed := w.list(function, "{}").Failed; len(failed) != 1 || !strings.Contains(failed[0].Err.Error(), "line 2: the file begins as UTF-16LE") {
			t.Errorf("%s: %v", function, failed)
		}
	}
}

func TestForms_UploadKeepsLegacyBytes(t *testing.T) {
	for name, function := range map[string]string{"etc/rules/OWN.XML": "rule.upload_rule_file", "etc/lists/staff": "cdb_list.upload_list_file"} {
		w := newFixture(t)
		with := func(letter string) string { return strings.ReplaceAll(cleanFiles[name], "ü", letter) }
		upload := func(letter string) m {
			return m{"filename": path.Base(name), "content": with(letter), "overwrite": true}
		}
		w.write(name, with("\xfc"))
		w.runSteps([]step{{function, upload("\uFFFD"), name, errcode.InvalidFileType}})
		if text, _ := w.read(name); text != with("\xfc") {
			t.Errorf("%s has become %q", name, text)
		}
		w.runSteps([]step{{function, upload("ü"), name, 0}, {function, upload("\uFFFD"), name, 0}})
	}
}
