package contract

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/recording"
)

func TestFormat_Recorded(t *testing.T) {
	type line struct {
		Format    Format
		Value     string
		OK        bool
		MayRefuse string `json:"may_refuse"`
	}
	const home = "/no/such/home"
	for _, l := range recording.Lines[line](t, "golden/api/formats.jsonl") {
		got := l.Format.Check(strings.ReplaceAll(l.Value, "{home}", home), home)
		if got != l.OK && l.MayRefuse == "" {
			t.Errorf("%s: %q: got %v", l.Format, l.Value, got)
		}
	}
}

func TestFormat_SpecifiedExamples(t *testing.T) {
	var spec struct {
		Formats map[Format]struct{ Accepted, Refused []string }
	}
	if err := json.Unmarshal(recording.Read(t, "spec/api-formats.json"), &spec); err != nil {
		t.Fatal(err)
	}
	const home = "/no/such/home"
	for format, examples := range spec.Formats {
		for want, values := range map[bool][]string{true: examples.Accepted, false: examples.Refused} {
			for _, value := range values {
				if format.Check(strings.ReplaceAll(value, "{home}", home), home) != want {
					t.Errorf("%s: %q: want %v", format, value, want)
				}
			}
		}
	}
}

// Format.Check must know every format in the table. An unknown format refuses all values,
// so the test requires each format to accept at least one sample.
func TestFormat_AllAreKnown(t *testing.T) {
	samples := []string{"1", "", "a.xml", "2024-03-01", "4.7.5", "etc/rules", "/a.wpk"}
	var check func(op *Operation, s Schema)
	check = func(op *Operation, s Schema) {
		known := false
		for _, value := range samples {
			known = known || s.Format.Check(value, "/")
		}
		if !known {
			t.Errorf("%s: Check doesn't know the format %s", op, s.Format)
		}
		if s.Items != nil {
			check(op, *s.Items)
		}
		for _, m := range s.Members {
			check(op, m.Schema)
		}
	}
	for _, op := range All() {
		for _, p := range op.Params {
			check(op, p.Schema)
		}
		if op.Body != nil {
			check(op, op.Body.Schema)
		}
	}
}

func TestFormat_Refuses(t *testing.T) {
	for format, values := range map[Format][]string{
		"colour":             {"red"},
		"names":              {"a\n", "a\x00"},
		"search":             {"\xff"},
		"alphanumeric":       {"\xff", "a/b"},
		"rule_filename_path": {"../a.yml", ".a.yml", "a.yml\n", "a.txt"},
		"xml_filename_path":  {"../a.xml", "a.xml\n"},
		"path":               {"..", `a\..\b`},
	} {
		for _, value := range values {
			if format.Check(value, "/") {
				t.Errorf("%s accepts %q", format, value)
			}
		}
	}
}

func TestFormat_PackageMustLieBelowHome(t *testing.T) {
	dir := t.TempDir()
	if !isText(dir, pathPunctuation) {
		t.Skip("not applicable: the temporary directory has characters that the format refuses")
	}
	home := filepath.Join(dir, "home")
	if err := os.Mkdir(home, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(dir, filepath.Join(home, "out")); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{
		home + "/var/upgrade/a.wpk": true,
		home + "/out/home/a.wpk":    true,
		home + "/out/a.wpk":         false,
		home + "2/a.wpk":            false,
		home + "/../home/a.wpk":     false,
		"var/upgrade/a.wpk":         false,
	} {
		if got := Format("wpk_path").Check(path, home); got != want {
			t.Errorf("%s: got %v", path, got)
		}
	}
}
