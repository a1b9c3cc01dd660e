package node

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/config"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// A worker with a fixed, newer version raises the master's version. The master then raises
// the version of a worker whose setting is "auto".
func TestRelease_SpreadsWithoutARestart(t *testing.T) {
	t.Parallel()
	s := site{t, freeport.New(t), check.NewLog()}
	existing := s.home("m", config.Master)
	s.must(os.Remove(filepath.Join(existing.Home, wazuhversion.FirstPath)))
	master, _ := s.start(existing)
	c := s.home("follower", config.Worker)
	s.must(os.MkdirAll(filepath.Join(c.Home, "bin"), 0o750))
	s.must(os.WriteFile(filepath.Join(c.Home, "bin/wazuh-control"), []byte(`VERSION="v4.7.5"`), 0o750))
	follower, _ := s.start(c)
	pin := func(name, version string) {
		c := s.home(name, config.Worker)
		c.Testudo.Version = version
		s.start(c)
	}
	pin("old", "4.9.2")
	pin("new", "4.14.7")

	for _, n := range []*instance{master, follower} {
		check.Eventually(t, "the row of agent 0 has the version", func() bool { return strings.Contains(rowOf(t, n, 0), `"Wazuh v4.9.2"`) })
		check.Eventually(t, "the file states have the version", func() bool {
			stored, _ := n.files.roster.Nodes(t.Context()) // ignore the error: the list is then empty, and the condition false
			return len(stored) > 0 && !slices.ContainsFunc(stored, func(s filestate.NodeState) bool { return s.Version != "4.9.2" && s.Node != "new" })
		})
	}
	for n, want := range map[*instance]string{
		master:   `"version":"4.9.2","ready":true,"auth":"key","version_source":"workers","stored_version":"4.9.2","version_held_back_by":[{"name":"old","version":"4.9.2"}]`,
		follower: `"version":"4.9.2","ready":true,"auth":"key","version_source":"master","stored_version":"4.7.5"`,
	} {
		if text, err := json.Marshal(n.metrics); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("/status lacks %s: %s, %v", want, text, err)
		}
	}
	for _, tt := range []struct {
		at                     *instance
		command, payload, want string
	}{
		{master, "get_nodes", `{"filter_node": "m"}`, `"4.9.2"`},
		{master, "get_nodes", `{"filter_node": "follower"}`, `"4.9.2"`},
		{master, "t_why", "m", "stays 4.9.2 because of old (4.9.2)"},
		{follower, "t_why", "follower", "as the installed Wazuh 4.7.5 expects"},
	} {
		if got, err := localClient(t, tt.at.cfg)(tt.command, tt.payload); err != nil || !strings.Contains(got, tt.want) {
			t.Errorf("%s %s: %s, %v", tt.command, tt.payload, got, err)
		}
	}
}

// A new worker follows a new master, and an older worker joins without lowering the version.
func TestRelease_OfANewCluster(t *testing.T) {
	t.Parallel()
	s := site{t, freeport.New(t), check.NewLog()}
	master, _ := s.start(s.home("m", config.Master))
	follower, _ := s.start(s.home("follower", config.Worker))
	c := s.home("old", config.Worker)
	c.Testudo.Version = "4.8.2"
	old, _ := s.start(c)

	for _, n := range []*instance{master, follower} {
		check.Eventually(t, "the node stores the newest formats", func() bool { return n.releases.stored.Get() == wazuhversion.Newest })
	}
	s.must(os.WriteFile(filepath.Join(master.cfg.Home, "etc/lists/hosts"), []byte("a:b\n"), 0o640))
	check.Eventually(t, "the older worker has the file", func() bool {
		_, err := os.Stat(filepath.Join(old.cfg.Home, "etc/lists/hosts"))
		return err == nil
	})
	got, err := localClient(t, master.cfg)("t_why", "m")
	if err != nil || !strings.Contains(got, "newer than itself: old (4.8.2).") {
		t.Errorf("t_why: %s, %v", got, err)
	}
}
