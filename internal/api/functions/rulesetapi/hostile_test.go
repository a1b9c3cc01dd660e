package rulesetapi

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/installation/errcode"
)

// No file or directory name lets an upload or deletion escape from etc/rules,
// etc/decoders or etc/lists.
func TestWriting_NamesCannotEscape(t *testing.T) {
	w := newFixture(t)
	outside := filepath.Join(w.dir, "etc", "target.xml")
	w.write("etc/target.xml", "untouched")
	for _, name := range []string{
		"../target.xml", "web/../../target.xml", "/etc/target.xml", "a/b.xml", "..", ".", "", ".xml", ".hidden.xml", "x.xml/", "x.txt",
		"x", "x.xml\x00", "\x00.xml", "x\n.xml", "x .xml", "..xml", `..\target.xml`, "%2e%2e.xml", "\u00fc.xml", strings.Repeat("x", 300) + ".xml",
		".local_rules.xml.ABCDEFGHIJKL.tmp~",
	} {
		args, err := json.Marshal(m{"filename": name, "content": newRule, "overwrite": true})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range []string{"rule.upload_rule_file", "decoder.upload_decoder_file"} {
			if r := w.list(f, string(args)); r.Total != 0 || len(r.Failed) != 1 {
				t.Errorf("%s %.40q: %s, failed %v", f, name, r.Items, failures(r))
			}
		}
		args, _ = json.Marshal(m{"filename": name})
		if r := w.list("rule.delete_rule_file", string(args)); r.Total != 0 || len(r.Failed) != 1 {
			t.Errorf("delete %.40q: %s, failed %v", name, r.Items, failures(r))
		}
	}
	for _, name := range []string{"../target", "../../etc/ossec.conf", "amazon/sources", "a.b", ".x", "", "a b", "audit-keys.cdb"} {
		for f, more := range map[string]m{
			"cdb_list.upload_list_file": {"content": "a:b", "overwrite": true}, "cdb_list.delete_list_file": {},
		} {
			more["filename"] = name
			args, _ := json.Marshal(more)
			if r := w.list(f, string(args)); r.Total != 0 || len(r.Failed) != 1 {
				t.Errorf("%s %q: %s, failed %v", f, name, r.Items, failures(r))
			}
		}
	}
	for _, dir := range []string{"..", "/", "etc", "etc/rules/", "etc/rules/..", "etc/rules/../rules", "etc/lists", "../etc/rules", strings.Repeat("x/", 5000)} {
		args, _ := json.Marshal(m{"filename": "target.xml", "content": newRule, "relative_dirname": dir, "overwrite": true})
		if r := w.list("rule.upload_rule_file", string(args)); r.Total != 0 || len(r.Failed) != 1 {
			t.Errorf("folder %.40q: %s, failed %v", dir, r.Items, failures(r))
		}
	}
	if b, err := os.ReadFile(outside); err != nil || string(b) != "untouched" {
		t.Errorf("a file outside was written: %q, %v", b, err)
	}
}

// Links to files are followed, but links to directories outside the home aren't. Special
// files are not opened.
func TestRuleset_LinksCannotEscape(t *testing.T) {
	w := newFixture(t)
	away := t.TempDir()
	if err := os.WriteFile(filepath.Join(away, "away_rules.xml"), []byte(newRule), 0o600); err != nil {
		t.Fatal(err)
	}
	link := func(to, name string) {
		t.Helper()
		at := filepath.Join(w.dir, name)
		if err := os.RemoveAll(at); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(to, at); err != nil {
			t.Fatal(err)
		}
	}
	link(away, "etc/rules/web")
	link(filepath.Join(away, "away_rules.xml"), "etc/rules/linked_rules.xml")
	link("../../ruleset/rules/0215-policy_rules.xml", "etc/rules/inside_rules.xml")
	if err := syscall.Mkfifo(filepath.Join(w.dir, "etc/rules/pipe_rules.xml"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := w.list("rule.get_rules", `{}`)
	got := failures(r)
	if r.Total != 6 || len(got) != 1 || got["etc/rules/pipe_rules.xml"] != errcode.RuleParse {
		t.Errorf("%d rules, failed %v; want 6, and the pipe failed", r.Total, got)
	}
	w.runSteps([]step{
		{"rule.upload_rule_file", m{"filename": "x.xml", "content": newRule, "relative_dirname": "etc/rules/web"}, "etc/rules/web/x.xml", errcode.RuleFolderAbsent},
		{"rule.delete_rule_file", m{"filename": "away_rules.xml", "relative_dirname": "etc/rules/web"}, "etc/rules/web/away_rules.xml", errcode.RuleFolderAbsent},
		{"rule.upload_rule_file", m{"filename": "linked_rules.xml", "content": newRule + "\n", "overwrite": true}, "etc/rules/linked_rules.xml", 0},
		{"rule.delete_rule_file", m{"filename": "inside_rules.xml"}, "etc/rules/inside_rules.xml", 0},
	})
	if b, err := os.ReadFile(filepath.Join(away, "away_rules.xml")); err != nil || string(b) != newRule+"\n" {
		t.Errorf("the upload wasn't written through the link: %q, %v", b, err)
	}
	if _, gone := w.read("ruleset/rules/0215-policy_rules.xml"); gone {
		t.Error("a file was deleted through a link")
	}
}

// Malicious XML is either rejected or treated as plain text; entities are never
// expanded.
func TestUpload_HostileXML(t *testing.T) {
	w := newFixture(t)
	w.api = New(Config{Home: w.api.cfg.Home, FileBytes: 2 << 20})
	const path = "etc/rules/x.xml"
	bomb := "<!DOCTYPE x [<!ENTITY a \"aaaaaaaaaa\"><!ENTITY b \"&a;&a;&a;\">]>\n<aa>&b;&b;</aa>"
	for name, test := range map[string]struct {
		content string
		want    errcode.Code
	}{
		"depth":         {strings.Repeat("<aa>", 100_000) + strings.Repeat("</aa>", 100_000), errcode.InvalidXML},
		"elements":      {strings.Repeat("<aa/>", 300_000), errcode.InvalidXML},
		"size":          {"<aa>" + strings.Repeat("x", 2<<20) + "</aa>", errcode.InvalidFileType},
		"attributes":    {"<aa " + strings.Repeat("x ", 100_000) + "/>", errcode.InvalidXML},
		"control chars": {"<aa>\x00</aa>", errcode.InvalidXML},
		"never closed":  {"<aa><!-- </aa>", errcode.InvalidXML},
		"entities":      {bomb, errcode.InvalidXML},
		"external DTD":  {"<!DOCTYPE x SYSTEM \"file:///etc/passwd\">\n<aa>&x;</aa>", 0},
	} {
		w.runSteps([]step{{"rule.upload_rule_file", m{"filename": "x.xml", "content": test.content, "overwrite": true}, path, test.want}})
		if test.want == 0 {
			r := w.list("rule.get_rule_file", `{"filename": "x.xml"}`)
			if got := string(r.Items[0]); got != `{"aa": "&x;"}` {
				t.Errorf("%s is read as %.200s", name, got)
			}
		}
	}
}

// The limits on file size, cache size and file count also apply to files already on
// disk.
func TestRuleset_Bounds(t *testing.T) {
	w := newFixture(t)
	w.api = New(Config{Home: w.api.cfg.Home, FileBytes: 2000, CacheBytes: 3000, Files: 6})
	w.write("etc/rules/large_rules.xml", "<aa>"+strings.Repeat("x", 2000)+"</aa>")
	got := failures(w.list("rule.get_rules", `{}`))
	if got["etc/rules/large_rules.xml"] != errcode.RuleParse {
		t.Errorf("a file above FileBytes: %v", got)
	}
	if r := w.list("rule.get_rule_file", `{"filename": "large_rules.xml", "raw": true}`); failures(r)["large_rules.xml"] != errcode.RuleParse {
		t.Errorf("get_rule_file on the same file: %v", failures(r))
	}
	if err := os.Remove(filepath.Join(w.dir, "etc/rules/large_rules.xml")); err != nil {
		t.Fatal(err)
	}
	many := strings.Repeat(" ", 1900)
	w.write("etc/rules/v_rules.xml", newRule+many[:1800])
	w.write("etc/rules/w_rules.xml", newRule+many[:1800])
	if got := failures(w.list("rule.get_rules", `{}`)); got["etc/rules/w_rules.xml"] != errcode.RuleParse || len(got) > 3 {
		t.Errorf("files above CacheBytes: %v", got)
	}
	for _, c := range "abcdefgh" {
		w.write("etc/rules/"+string(c)+".xml", "<aa/>")
	}
	if _, err := w.call("rule.get_rules_files", `{}`); codeOf(err) != errcode.FileUnreadable {
		t.Errorf("more files than Files: %v", err)
	}
	w.runSteps([]step{{"rule.upload_rule_file", m{"filename": "x.xml", "content": "<aa>" + many + many + "</aa>"}, "etc/rules/x.xml", errcode.InvalidFileType}})
}
