package workspace

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/ruleset"
)

func TestOpen_Sigma(t *testing.T) {
	dir, _ := filepath.EvalSymlinks(t.TempDir())
	t.Chdir(dir)
	for name := range strings.FieldsSeq("etc/rules/b.yml etc/rules/sub/c.yaml etc/rules/sub/c.ini etc/rules/sub/off.yml etc/rules/sub/off.ini etc/rules/sigma/x/a.yml new/a.yml new/c.yaml") {
		os.MkdirAll(filepath.Dir(name), 0o750)
		os.WriteFile(name, []byte("detection:"), 0o600)
	}
	settings := ruleset.Settings{RuleDirs: []ruleset.Dir{{Path: "etc/rules"}}, RuleExcludes: []string{"off.yml"}}
	for paths, want := range map[string]string{ // * marks the selected files
		"":                    "*b.yml *sub/c.yaml sigma/x/a.yml *sub/c.ini",
		"etc":                 "*b.yml *sub/c.yaml *sigma/x/a.yml *sub/c.ini",
		"etc/rules/sub/c.ini": "b.yml *sub/c.yaml sigma/x/a.yml *sub/c.ini",
		"new":                 "*new/a.yml b.yml *new/c.yaml sigma/x/a.yml *sub/c.ini",
	} {
		w, err := Open(dir, settings, strings.Fields(paths))
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, f := range w.Source.Sigma {
			names = append(names, f.Name)
		}
		names = append(names, w.Tests...)
		for i, name := range names {
			names[i] = strings.TrimPrefix(name, "etc/rules/")
			if w.Selected(name) {
				names[i] = "*" + names[i]
			}
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%q:\n got %s\nwant %s", paths, got, want)
		}
	}
}
