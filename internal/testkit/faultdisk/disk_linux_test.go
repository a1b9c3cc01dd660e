package faultdisk

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func TestCutPower_KeepsOnlySyncedWrites(t *testing.T) {
	dir := t.TempDir()
	disk := Mount(t, dir)
	synced, unsynced := filepath.Join(dir, "synced"), filepath.Join(dir, "unsynced")
	check.Must(t, os.WriteFile(synced, []byte("text"), 0o600))
	disk.Sync()
	check.Eventually(t, "a write is lost", func() bool { // another test may sync all disks in between
		check.Must(t, os.WriteFile(unsynced, []byte("text"), 0o600))
		disk.CutPower()
		text, _ := os.ReadFile(unsynced)
		return len(text) == 0
	})
	if text, err := os.ReadFile(synced); string(text) != "text" {
		t.Errorf("the synced file has %q (%v)", text, err)
	}
}

func TestFreeze_HoldsWritesUntilThaw(t *testing.T) {
	dir := t.TempDir()
	disk := Mount(t, dir)
	disk.Freeze()
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(filepath.Join(dir, "file"), nil, 0o600) }()
	select {
	case err := <-written:
		t.Fatalf("the write has returned %v", err)
	case <-time.After(100 * time.Millisecond):
	}
	disk.Thaw()
	check.Must(t, <-written)
}
