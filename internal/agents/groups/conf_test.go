package groups

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

const (
	webConf     = layout.SharedDir + "/web/agent.conf"
	webMerged   = layout.SharedDir + "/web/merged.mg"
	multiMerged = layout.MultigroupsDir + "/5288d400/merged.mg" // 5288d400 is the hash of "default,web"
)

func TestBuilder_BrokenAgentConf(t *testing.T) {
	w, released := newFixture(t), ""
	w.cfg.Released = func(path string) ([]byte, bool) { return []byte(released), released != "" && path == webConf }
	w.cfg.CheckConf = func(content []byte) error {
		if bytes.HasPrefix(content, []byte("broken")) {
			return errors.New("broken")
		}
		return nil
	}
	w.source.set("default,web")
	for _, step := range []struct {
		name, conf, released, want string
		restart                    bool
	}{
		{"good", "one", "", "one", false},
		{"broken, nothing released", "broken", "", "one", false},
		{"the same after a restart", "broken", "", "one", true},
		{"broken", "broken", "two", "two", false},
		{"lost", "", "two", "two", true},
		{"accepted by the operator", "broken", "broken", "broken", false},
		{"repaired", "three", "broken", "three", false},
	} {
		w.put(webConf, step.conf)
		if step.conf == "" {
			_ = os.Remove(w.path(webConf))
		}
		released = step.released
		if step.restart {
			w.Builder = NewBuilder(w.cfg)
		}
		w.scan()
		for _, name := range []string{webMerged, multiMerged} {
			if got := w.read(name); !strings.HasSuffix(got, "\n"+step.want) {
				t.Errorf("%s: %s is %q", step.name, name, got)
			}
		}
	}
}

func TestBuilder_OversizedAgentConfWaitsForTheOperator(t *testing.T) {
	w := newFixture(t)
	offered := int64(0)
	w.cfg.Released = func(string) ([]byte, bool) { return nil, false }
	w.cfg.OfferedSize = func(string) int64 { return offered }
	w.cfg.CheckConf = func([]byte) error { return nil }
	w.put(webConf, "good")
	w.scan()

	w.put(webConf, strings.Repeat(" ", maxText+1))
	w.scan()
	if got := w.read(webMerged); !strings.HasSuffix(got, "\ngood") {
		t.Errorf("while the file is held back, merged.mg has %d bytes", len(got))
	}
	offered = maxText + 1
	w.scan()
	if got := w.read(webMerged); len(got) <= maxText {
		t.Errorf("after the file is accepted, merged.mg has %d bytes", len(got))
	}
}

func TestBuilder_KeepsADownloadedMergedFile(t *testing.T) {
	const named, downloaded = "groups:\n  web:\n    poll: 5\n    files:\n      merged.mg: https://example.com/m\n", "#web\n!1 x\nx"
	for yml, kept := range map[string]bool{
		named: true, named + "\t[": true, "": false,
		strings.Replace(named, "web", "db", 1): false, strings.Replace(named, layout.MergedName, agentConf, 1): false,
	} {
		w := newFixture(t)
		w.put(layout.SharedDir+"/files.yml", yml)
		w.put(webConf, "own")
		w.scan()
		if !strings.HasSuffix(w.read(webMerged), "own") {
			t.Errorf("%q, before the download: %q", yml, w.read(webMerged))
		}
		w.put(webMerged, downloaded)
		w.scan()
		w.Builder = NewBuilder(w.cfg)
		w.scan()
		if (w.read(webMerged) == downloaded) != kept {
			t.Errorf("%q: %q", yml, w.read(webMerged))
		}
	}
}

func TestMerge_NULBytes(t *testing.T) {
	for content, merges := range map[string]bool{
		"a\x00b\n": false, "a\n\x00\nb": false, "a\x00b": true, "a\nb\x00": true,
		"\x00" + strings.Repeat("x", binaryWindow-2) + "\n": false, "\x00" + strings.Repeat("x", binaryWindow-1) + "\n": true,
	} {
		w := newFixture(t)
		w.source.set("default,web")
		w.put(layout.SharedDir+"/ar.conf", "never\x00judged\n")
		w.put(layout.SharedDir+"/default/file", "from default")
		w.put(layout.SharedDir+"/web/file", content)
		w.scan()
		got := w.read(webMerged)
		if strings.HasSuffix(got, content) != merges || !strings.Contains(got, "judged") || strings.HasSuffix(w.read(multiMerged), "from default") == merges {
			t.Errorf("%.10q, %d bytes: want merged %v", content, len(content), merges)
		}
	}
}

func TestBuilder_DirectoriesNamedLikeSharedFiles(t *testing.T) {
	w := newFixture(t)
	for _, name := range []string{arConf, template, downloadsFile} {
		w.put(layout.SharedDir+"/"+name+"/agent.conf", "")
	}
	if err := Create(w.root, "web"); err != nil {
		t.Fatal(err)
	}
	w.scan()
	if !strings.HasSuffix(w.read(webMerged), emptyConf) {
		t.Errorf("merged: %q", w.read(webMerged))
	}
}
