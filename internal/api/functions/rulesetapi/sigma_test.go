package rulesetapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
)

const whoami = `title: Whoami
id: 11111111-2222-4333-8444-555555555555
author: The maintainers
level: high
tags: [attack.t1033]
logsource: {product: windows, category: process_creation}
detection:
  selection: {Image|endswith: '\whoami.exe', ProcessId: 4, User: null}
  condition: selection
`

func TestSigma_Rules(t *testing.T) {
	w := newFixture(t)
	other := func(title, old, replacement string) string {
		return strings.NewReplacer("Whoami", title, "11111111", title, old, replacement).Replace(whoami)
	}
	w.write("etc/ossec.conf", strings.Replace(configuration, "<list>", "<rule_exclude>etc/rules/off</rule_exclude><list>etc/lists/admins</list><list>", 1))
	w.write("etc/rules/sigma/public/whoami.yml", strings.Replace(whoami, "Whoami", "Imported", 1))
	w.write("etc/rules/whoami.yml", whoami)
	w.write("etc/rules/sigma/public/toaster.yaml", other("Toaster", "windows", "toaster"))
	w.write("etc/rules/admins.yml", other("Admins", "User: null", "User|expand: '%admins%'"))
	w.write("etc/rules/off/off.yml", other("Off", "high", "low"))
	w.write("etc/rules/.hidden/hidden.yml", whoami)
	w.write("etc/rules/broken.yml", "a: b: c")
	for args, want := range map[string]string{
		`"group":"sigma","status":"enabled"`:                        "[Whoami]",
		`"group":"sigma","status":"disabled"`:                       "[Admins Imported Off Toaster]",
		`"mitre":"T1033","level":"5"`:                               "[Off]",
		`"relative_dirname":"etc/rules/sigma"`:                      "[Imported Toaster]",
		`"search_text":"no source delivers"`:                        "[Toaster]",
		`"q":"details.logsource.product=toaster"`:                   "[Toaster]",
		`"q":"details.sigma.id~11111111;details.sigma.author~main"`: "[Imported Whoami]",
	} {
		r := w.list("rule.get_rules", `{"sort_by":["description"],`+args+"}")
		if got := fmt.Sprint(column(t, r, "description")); got != want {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
	if got := failures(w.list("rule.get_rules", "{}")); len(got) != 1 || got["etc/rules/broken.yml"] != errcode.RuleParse {
		t.Errorf("the failed items are %v", got)
	}
	if got := fmt.Sprintf("%s", w.list("rule.get_requirement", `{"requirement":"mitre"}`).Items); !strings.Contains(got, "T1033") {
		t.Errorf("the techniques are %s", got)
	}
	if got := fmt.Sprint(column(t, w.list("rule.get_rules_files", `{"status":"disabled"}`), "filename")); got != "[0215-policy_rules.xml off.yml]" {
		t.Errorf("the disabled files are %s", got)
	}
	enabled := func() []json.RawMessage {
		return w.list("rule.get_rules", `{"group":"sigma","status":"enabled"}`).Items
	}
	enabled()
	compiled := &w.api.sigma.rules[0]
	enabled()
	if compiled != &w.api.sigma.rules[0] {
		t.Error("unchanged files were compiled again")
	}
	w.write("etc/lists/admins", "root:\n")
	if len(enabled()) != 2 {
		t.Errorf("with the placeholder's list: %s", enabled())
	}
	w.setPermissions(`{"rbac_mode":"white","rules:read":{"rule:file:admins.yml":"allow"}}`)
	if len(enabled()) != 1 {
		t.Errorf("with the permission for one file: %s", enabled())
	}
}

func TestSigma_Files(t *testing.T) {
	w := newFixture(t)
	upload := func(function, dir, content string) map[string]errcode.Code {
		return failures(w.list(function, fmt.Sprintf(`{"filename":"a.yml","relative_dirname":%q,"content":%q}`, dir, content)))
	}
	if failed := upload("rule.upload_rule_file", "etc/rules/own/windows", whoami+"---\n"+whoami); len(failed) > 0 {
		t.Fatal(failed)
	}
	if r := w.list("rule.get_rule_file", `{"filename":"a.yml"}`); r.Total != 2 ||
		!strings.Contains(string(r.Items[1]), `{"Image|endswith": "\\whoami.exe", "ProcessId": 4, "User": null}`) {
		t.Errorf("got %s", r.Items)
	}
	for dir, want := range map[string]errcode.Code{
		"etc/rules/../lists": errcode.RuleFolderUnknown, "etc/rules/.hidden": errcode.RuleFolderUnknown,
		"custom/rules/own": errcode.RuleFolderUnknown, "ruleset/rules/own": errcode.RuleFolderDefault,
	} {
		if got := fmt.Sprint(upload("rule.upload_rule_file", dir, whoami)); !strings.HasSuffix(got, fmt.Sprint(":", want, "]")) {
			t.Errorf("%s: got %s, want %v", dir, got, want)
		}
	}
	if upload("rule.upload_rule_file", "etc/rules/new", "a: b: c")["etc/rules/new/a.yml"] != errcode.ConfigRejected ||
		upload("decoder.upload_decoder_file", "etc/decoders", whoami)["etc/decoders/a.yml"] != errcode.InvalidFileType {
		t.Error("broken YAML, or a Sigma file as a decoder, isn't refused")
	}
	w.list("rule.delete_rule_file", `{"filename":"a.yml","relative_dirname":"etc/rules/own/windows"}`)
	if _, gone := w.read("etc/rules/own/windows/a.yml"); !gone {
		t.Error("the file isn't deleted")
	}
}

func TestSigma_ManyMistakes(t *testing.T) {
	w := newFixture(t)
	w.write("etc/rules/many.yml", strings.Repeat("--- a\n", 500))
	if reasons := len(w.list("rule.get_rules", "{}").Failed); reasons != 101 {
		t.Errorf("%d reasons, want 100 and one for the rest", reasons)
	}
}
