package wazuhversion

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

type testHome struct {
	t   *testing.T
	dir string
	log strings.Builder
}

func newHome(t *testing.T) *testHome {
	h := &testHome{t: t, dir: t.TempDir()}
	h.write("etc/ossec.conf", "")
	h.write("queue/db/other", "")
	return h
}

func (h *testHome) write(path, text string) {
	h.t.Helper()
	path = filepath.Join(h.dir, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
}

func (h *testHome) install(version string) { h.write("bin/wazuh-control", `VERSION="v`+version+`"`) }

// start starts a node, and checks its presented and stored releases and their source.
func (h *testHome) start(setting, want string) *Chooser {
	h.t.Helper()
	h.log.Reset()
	c, err := NewChooser(ChooserConfig{Home: h.dir, Setting: setting, Log: slog.New(slog.NewTextHandler(&h.log, nil))})
	if err != nil {
		h.t.Fatal(err)
	}
	h.want(c, want)
	return c
}

func (h *testHome) want(c *Chooser, want string) {
	h.t.Helper()
	if got := c.Presented.Get().String() + " " + c.Stored.Get().String() + " " + string(c.Choice().Source); got != want {
		h.t.Errorf("got %s, want %s", got, want)
	}
}

func (h *testHome) logged(text string, times int) {
	h.t.Helper()
	if n := strings.Count(h.log.String(), text); n != times {
		h.t.Errorf("%q is logged %d times, want %d:\n%s", text, n, times, &h.log)
	}
}

func TestChooser_RemembersWhatItLearned(t *testing.T) {
	h := newHome(t)
	c := h.start(Auto, "4.7.5 4.7.5 default")
	c.Learn(Newest, FromMaster)
	c.Learn(Newest, FromMaster)
	c.Learn(Release{5, 0, 0}, FromMaster)
	h.logged("version 4.14.7 instead of 4.7.5, from the master. It follows its cluster; to pin", 1)
	c = h.start(Auto, "4.14.7 4.14.7 saved")
	c.Learn(Release{4, 9, 2}, FromMaster)
	h.want(c, "4.9.2 4.14.7 master")
	h.start(Auto, "4.9.2 4.9.2 saved")

	c = h.start("4.11.2", "4.11.2 4.11.2 setting")
	c.Learn(Newest, FromMaster)
	h.want(c, "4.11.2 4.11.2 setting")
	h.start(Auto, "4.11.2 4.11.2 saved")
}

func TestChooser_FollowsTheInstallation(t *testing.T) {
	h := newHome(t)
	h.install("4.9.2")
	c := h.start(Auto, "4.9.2 4.9.2 installation")
	c.Learn(Release{4, 11, 2}, FromWorkers)
	h.want(c, "4.11.2 4.9.2 workers")
	h.logged("as the installed Wazuh 4.9.2 expects", 1)
	h.install("4.14.7")
	h.start(Auto, "4.14.7 4.14.7 installation").Learn(Release{4, 11, 2}, FromMaster)
	h.start(Auto, "4.11.2 4.14.7 saved") // the stored release stays at 4.14.7, because the installed daemons need its socket
	h.logged("level=WARN", 0)
}

func TestChooser_OutlivesTheInstallation(t *testing.T) {
	h := newHome(t)
	h.install("4.14.7")
	h.start(Auto, "4.14.7 4.14.7 installation")
	if err := os.Remove(filepath.Join(h.dir, layout.ControlScript)); err != nil {
		t.Fatal(err)
	}
	h.start(Auto, "4.14.7 4.14.7 saved")
	h.start(Auto, "4.14.7 4.14.7 saved") // the file no longer names the installation
	if err := os.Remove(filepath.Join(h.dir, layout.SavedVersion)); err != nil {
		t.Fatal(err)
	}
	h.start(Auto, "4.14.7 4.14.7 saved")
}

func TestChooser_InTheHomeOfAnEarlierTestudo(t *testing.T) {
	earlier, fresh := newHome(t), newHome(t)
	earlier.write("queue/db/cluster.db", "")
	for h, want := range map[*testHome]string{earlier: "4.7.5 4.5.4 saved", fresh: "4.5.4 4.5.4 installation"} {
		h.install("4.5.4")
		h.start(Auto, want)
		h.write("queue/db/cluster.db", "")
		if c := h.start(Auto, want).Choice(); !c.Created.IsZero() {
			t.Errorf("a used home counts as new: %+v", c)
		}
	}
	earlier.logged("which the installed Wazuh 4.5.4 may not read", 1)
}

func TestChooser_RemembersTheFirstStart(t *testing.T) {
	h := newHome(t)
	first := h.start(Auto, "4.7.5 4.7.5 default").Choice().Created
	h.write("queue/db/cluster.db", "")
	if again := h.start(Auto, "4.7.5 4.7.5 default").Choice().Created; first.IsZero() || !again.Equal(first) {
		t.Errorf("created %v, and then %v", first, again)
	}
}

func TestChoice_DottedName(t *testing.T) {
	for want, list := range map[int][]Choice{
		1: {
			{Worker: "w.x", Presented: Newest},
			{Worker: "w.x", Presented: Baseline, Installed: Newest},
			{Worker: "w.x", Presented: Baseline, Master: Newest, Refused: true},
			{Worker: "w.x", Presented: Baseline, RefusedName: "w.x"},
		},
		0: {{Worker: "w.x", Presented: Release{4, 14, 5}}, {Worker: "w-x", Presented: Newest, RefusedName: "w.x"}},
	} {
		for _, c := range list {
			if got := slices.DeleteFunc(c.Misfits(), func(m Misfit) bool { return !strings.Contains(m.Remedy, "such as w-x") }); len(got) != want {
				t.Errorf("%+v: %v", c, got)
			}
		}
	}
}

func TestChooser_DamagedFile(t *testing.T) {
	for _, text := range []string{"", `{"format":1,"version":"4.14`, `{"format":1,"version":"x"}`, `{"format":2,"version":"4.14.7"}`} {
		h := newHome(t)
		h.write(layout.SavedVersion, text)
		h.start(Auto, "4.7.5 4.7.5 default")
		h.logged("level=WARN msg=\"Check the version: "+layout.SavedVersion+" is ignored", 1)
		h.start(Auto, "4.7.5 4.7.5 default")
		h.logged("level=WARN", 0)
	}
}

func TestChooser_GoesOnWithoutItsFile(t *testing.T) {
	h := &testHome{t: t, dir: t.TempDir()}
	c := h.start(Auto, "4.7.5 4.7.5 default")
	c.Learn(Newest, FromMaster)
	h.want(c, "4.14.7 4.14.7 master")
	h.logged("Can't save the node's version", 1)
}

func TestChoice_Misfits(t *testing.T) {
	for _, tt := range []struct{ setting, installed, refusedBy, want string }{
		{Auto, "4.14.7", "", ""},
		{"4.14.7", "", "4.14.7", ""},
		{Auto, "", "4.14.7", ""},
		{"4.3.11", "", "", "supports only 4.4.0"},
		{"4.15.0", "", "", "wasn't tested"},
		{"4.9.2", "4.14.7", "", "to auto or 4.14.7"},
		{"4.14.7", "4.9.2", "", "as the installed Wazuh 4.9.2 expects"},
		{"4.9.2", "", "4.14.7", "to auto or 4.14.7, and restart"},
		{Auto, "", "5.0.0", "use a master that Testudo supports"},
	} {
		h := newHome(t)
		if tt.installed != "" {
			h.install(tt.installed)
		}
		if tt.refusedBy != "" {
			h.write(layout.SavedVersion, `{"format":1,"refused_by":"`+tt.refusedBy+`"}`)
		}
		c, err := Choose(h.dir, tt.setting)
		list := c.Misfits()
		if err != nil || len(list) != min(len(tt.want), 1) || tt.want != "" && !strings.Contains(list[0].Text+list[0].Remedy, tt.want) {
			t.Errorf("%+v: %v, %v", tt, list, err)
		}
	}
}

func TestCandidates(t *testing.T) {
	if Oldest.Minor+len(lastPatch) != Newest.Minor {
		t.Fatal("lastPatch lacks a minor release")
	}
	list := Candidates(Release{4, 9, 1}, Release{}, Baseline)
	if want := []Release{{4, 9, 1}, Baseline, Newest, {4, 13, 1}}; !slices.Equal(list[:4], want) || len(list) != 43+futurePatches {
		t.Errorf("%d candidates: %v", len(list), list)
	}
}

func TestChooser_NewHome(t *testing.T) {
	h := newHome(t)
	h.write(FirstPath, `{"format":1,"version":"4.13.1"}`) // simulate an older Testudo, whose newest known release was 4.13.1
	h.start(Auto, "4.13.1 4.13.1 init")
	h.start(Auto, "4.13.1 4.13.1 init").Learn(Baseline, FromMaster)
	h.start(Auto, "4.7.5 4.7.5 saved")
	h.start("4.9.2", "4.9.2 4.9.2 setting")
	if err := os.Remove(filepath.Join(h.dir, layout.SavedVersion)); err != nil {
		t.Fatal(err)
	}
	h.start(Auto, "4.13.1 4.13.1 init")

	h = newHome(t)
	h.write(FirstPath, "{}")
	h.start(Auto, "4.7.5 4.7.5 default")
	h.logged(FirstPath+" is ignored", 1)
}
