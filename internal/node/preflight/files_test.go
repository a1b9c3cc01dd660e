package preflight

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/need"
)

func TestIsHandedOver_NotWithHardLinks(t *testing.T) {
	need.Root.Require(t)
	c := &check{cfg: config.Default(t.TempDir()), dropsRoot: true}
	key := filepath.Join(c.cfg.Home, layout.Keys)
	if err := os.MkdirAll(filepath.Dir(key), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(key, nil, 0o600); err != nil || !c.willBeChowned(layout.Keys) {
		t.Fatal("a plain file isn't handed over:", err)
	}
	if err := os.Link(key, key+".link"); err != nil || c.willBeChowned(layout.Keys) {
		t.Error("a file with two links is handed over:", err)
	}
}

func TestCheck_WithTheRightsOfTheAccount(t *testing.T) {
	dir := t.TempDir()
	os.Chmod(dir, 0o500)
	var err error
	try := func() { err = newCheck(config.Default(dir)).mayWrite(filepath.Join(dir, "cluster.log"), false) }
	if os.Geteuid() != 0 {
		try()
	} else if runtime.GOOS != "linux" || home.RunAs(65534, 65534, try) != nil {
		need.Root.Skip(t, "can't take the rights of another account")
	}
	if !errors.Is(err, os.ErrPermission) {
		t.Error(err)
	}
}

func TestIndexer_InventoryNeedsTheEmbeddedDatabase(t *testing.T) {
	c := newCheck(config.Default(t.TempDir()))
	c.cfg.Indexer.Inventory = true
	c.indexer()
	if c.problems != nil {
		t.Error(c.problems)
	}
	c.cfg = c.cfg.WithExternal(config.AgentDBService)
	c.indexer()
	if len(c.problems) != 1 || c.problems[0].Path != "indexer.inventory" {
		t.Error(c.problems)
	}
}

func TestIndexer_NamesAnUnreadablePassword(t *testing.T) {
	c := newCheck(config.Default(t.TempDir()))
	c.cfg.Indexer.Client = config.IndexerClient{Hosts: []string{"http://localhost"}, Username: "u", PasswordFile: c.cfg.Abs("gone")}
	c.cfg.Indexer.Inventory = true
	c.indexer()
	if len(c.problems) != 1 || !strings.Contains(c.problems[0].Text, c.cfg.Abs("gone")) {
		t.Error(c.problems)
	}
}

func TestIndexer_NamesUnknownGroups(t *testing.T) {
	c := newCheck(config.Default(t.TempDir()))
	c.cfg.Indexer.SuffixFrom, c.cfg.Indexer.Suffixes = config.SuffixFromGroup, []string{"default", "acne"}
	if err := os.MkdirAll(c.cfg.Abs("etc/shared/default"), 0o750); err != nil {
		t.Fatal(err)
	}
	c.cfg.Cluster.Role = config.Worker
	c.indexer()
	if c.problems != nil {
		t.Errorf("a new worker: %v", c.problems)
	}
	c.cfg.Cluster.Role = config.Master
	c.indexer()
	if len(c.problems) != 1 || !strings.Contains(c.problems[0].Text, `no group "acne"`) {
		t.Error(c.problems)
	}
}
