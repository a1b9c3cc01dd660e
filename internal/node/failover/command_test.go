package failover

import (
	"errors"
	"testing"

	"testudo/internal/installation/config"
)

func TestHandle_DailyBackupNeedsNoLock(t *testing.T) {
	c := &Controller{cfg: Config{Node: config.Default(t.TempDir())}, command: make(chan struct{}, 1)}
	c.command <- struct{}{} // an operator's command is running
	if _, err := c.Handle(t.Context(), Request{Op: OpBackup, Daily: true}); !errors.Is(err, errNotEligible) {
		t.Errorf("got %v, want the error of the backup itself", err)
	}
}
