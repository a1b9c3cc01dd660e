package node

import (
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/config"
)

func TestIsHandedOver_NotWithHardLinks(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs a file that belongs to root")
	}
	c := &startCheck{cfg: config.Default(t.TempDir()), dropsRoot: true}
	key := filepath.Join(c.cfg.Home, "key")
	if err := os.WriteFile(key, nil, 0o600); err != nil || !c.isHandedOver("key") {
		t.Fatal("a plain file isn't handed over:", err)
	}
	if err := os.Link(key, key+".link"); err != nil || c.isHandedOver("key") {
		t.Error("a file with two links is handed over:", err)
	}
}
