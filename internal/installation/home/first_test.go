package home

import (
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/wazuhversion"
)

func TestInit_OnlyANewMasterPresentsTheNewestRelease(t *testing.T) {
	master := Spec{Role: "master", Name: "m"}
	for name, tt := range map[string]struct {
		spec       Spec
		file, text string
		want       string
	}{
		"new master":       {master, "notes.txt", "", wazuhversion.Newest.String()},
		"worker":           {Spec{Role: "worker", Name: "w", Master: "192.0.2.1", Key: "0123456789abcdef0123456789abcdef"}, "notes.txt", "", "4.7.5"},
		"pinned, now auto": {Spec{Role: "master", Name: "m", Version: "4.9.2"}, "notes.txt", "", "4.7.5"},
		"existing home":    {master, config.ConfPath, "<ossec_config/>", "4.7.5"},
		"old database":     {master, "queue/db/global.db", "", "4.7.5"},
		"Wazuh":            {master, "bin/wazuh-control", `VERSION="v4.10.1"`, "4.10.1"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, tt.file)
			if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(tt.text), 0o600); err != nil {
				t.Fatal(err)
			}
			if _, err := Init(dir, tt.spec, true); err != nil {
				t.Fatal(err)
			}
			if got, err := wazuhversion.Choose(dir, wazuhversion.Auto); err != nil || got.Presented.String() != tt.want {
				t.Errorf("presents %s, want %s: %v", got.Presented, tt.want, err)
			}
			for _, list := range RootcheckLists() {
				if _, err := os.Stat(filepath.Join(dir, DefaultGroupDir, list)); err != nil {
					t.Error(err)
				}
			}
		})
	}
}
