package wazuhversion

import (
	"os"
	"path/filepath"
	"testing"
)

func TestInstalled(t *testing.T) {
	const control, python = "bin/wazuh-control", "framework/wazuh/core/cluster/__init__.py"
	for name, tt := range map[string]struct {
		files map[string]string
		want  Release
	}{
		"Testudo's own home":     {nil, Release{}},
		"the control script":     {map[string]string{control: "#!/bin/sh\nVERSION=\"v4.9.2\"\n", "VERSION.json": `{"version":"4.14.7"}`}, Release{4, 9, 2}},
		"a script of one's own":  {map[string]string{control: "#!/bin/sh\nexec testudo node\n"}, Release{}},
		"a replaced script":      {map[string]string{control: "#!/bin/sh\n", "VERSION.json": "{\n  \"version\": \"4.14.7\"\n}"}, Release{4, 14, 7}},
		"only the framework":     {map[string]string{python: "__version__ = '4.11.2'\n"}, Release{4, 11, 2}},
		"a version without form": {map[string]string{control: "VERSION=\"v4.9\"\n"}, Release{}},
	} {
		home := t.TempDir()
		for path, text := range tt.files {
			path = filepath.Join(home, path)
			if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got, ok := Installed(home); got != tt.want || ok != (tt.want != Release{}) {
			t.Errorf("%s: %v, %v; want %v", name, got, ok, tt.want)
		}
	}
}
