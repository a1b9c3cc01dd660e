package node

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestLastGoodSettings_KeepThePositionsOfNewerDestinations(t *testing.T) {
	t.Parallel()
	for _, failure := range []error{nil, errors.New("a port is in use")} {
		cfg := eventHome(t, goodRules)
		position := filepath.Join(cfg.Home, layout.NotifyPositions, "newer")
		check.Must(t, os.MkdirAll(filepath.Dir(position), 0o770), os.WriteFile(position, nil, 0o640))
		n, err := newInstance(t.Context(), Options{Config: cfg, Log: slog.New(slog.DiscardHandler), StartFailure: failure})
		check.Must(t, err)
		n.Close()
		if _, err := os.Stat(position); (err == nil) != (failure != nil) {
			t.Errorf("after the failure %v, the position gives %v", failure, err)
		}
	}
}
