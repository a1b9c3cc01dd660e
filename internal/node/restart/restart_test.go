package restart

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestLastGoodSettings_AreOnlyThoseThatWereRead(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for _, isReused := range []bool{false, true} {
		cfg := config.Default(t.TempDir())
		dir := filepath.Join(cfg.Home, layout.DatabaseDir)
		cfg.ConfFile = filepath.Join(cfg.Home, "ossec.conf")
		check.Must(t, os.MkdirAll(dir, 0o770), os.WriteFile(cfg.ConfFile, []byte("<ossec_config/>"), 0o640))
		r := New(Config{Config: func() *config.Config { return cfg }, IsReused: isReused, Log: check.NewLog().Logger()})
		check.Must(t, r.Run(ended))
		if saved, _ := os.ReadDir(dir); (len(saved) == 0) != isReused {
			t.Errorf("reused: %t; saved: %v", isReused, saved)
		}
	}
}

func TestLastGood_WarnsAboutUnusableFile(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	cfg := config.Default(t.TempDir())
	log := check.NewLog()
	start := func() {
		check.Must(t, New(Config{Config: func() *config.Config { return cfg }, Log: log.Logger()}).Run(ended))
	}
	check.Must(t, os.MkdirAll(filepath.Join(cfg.Home, layout.DatabaseDir), 0o770))
	start()
	if log.String() != "" {
		t.Errorf("a missing file gave a warning: %s", log)
	}
	for text, want := range map[string]string{`{"version":1,`: " is damaged", `{"version":2}`: " is from a later release"} {
		check.Must(t, os.WriteFile(filepath.Join(cfg.Home, layout.LastGoodSettings), []byte(text), 0o600))
		start()
		log.Want(t, layout.LastGoodSettings+want)
	}
}
