package firewall

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"net/netip"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

// savedBlocks is the content of layout.FirewallBlocks.
type savedBlocks struct {
	Version int       `json:"version"`
	SavedAt time.Time `json:"saved_at"`
	Blocks  []Block   `json:"blocks"`
}

var blocksFile = statefile.File[savedBlocks]{Name: layout.FirewallBlocks, Mode: 0o640, Version: 1}

// inForce returns the ends of the blocks that last beyond now. If the clock was set back, a block gets
// only the time that it had left.
func (saved savedBlocks) inForce(now time.Time) map[netip.Addr]time.Time {
	blocks := map[netip.Addr]time.Time{}
	for _, b := range saved.Blocks {
		remaining := min(b.Until.Sub(now), b.Until.Sub(saved.SavedAt))
		if b.Address.IsValid() && remaining > 0 && len(blocks) < maxBlocks {
			blocks[Plain(b.Address)] = now.Add(remaining)
		}
	}
	return blocks
}

// load takes over the blocks of the previous process, except those of protected addresses. If the file system
// fails, the file stays as it is, and check calls load again.
func (s *server) load(ctx context.Context) {
	saved, err := statefile.LoadFrom(s.c.Home, blocksFile)
	s.isUnloaded = statefile.MustKeep(err) && !errors.Is(err, statefile.ErrTooNew)
	switch {
	case s.isUnloaded:
		s.failures.Fail(s.c.Log, slog.LevelError, "Can't read the saved blocks; retrying. Until then, they aren't applied, and new ones aren't saved.",
			slog.Any("err", err))
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		s.c.Log.Warn("Can't read the saved blocks; their addresses are free until their next alerts.", slog.Any("err", err))
	}
	for address, until := range saved.inForce(time.Now()) {
		if until.After(s.blocks[address]) && len(s.blocks) < maxBlocks && !s.protection(ctx, address).IsCertain() {
			s.blocks[address] = until
		}
	}
}

// save writes the blocks for the next process.
func (s *server) save() {
	if s.isUnloaded {
		return
	}
	saved := savedBlocks{Version: blocksFile.Version, SavedAt: time.Now()}
	s.mu.Lock()
	for address, until := range s.blocks {
		remaining := until.Sub(saved.SavedAt) // by the monotonic clock, because the wall clock may have been set
		saved.Blocks = append(saved.Blocks, Block{address, saved.SavedAt.Add(remaining)})
	}
	s.mu.Unlock()
	root, err := home.Open(s.c.Home)
	if err == nil {
		defer root.Close()
		err = statefile.Save(root, blocksFile, saved)
	}
	if err != nil {
		s.failures.Fail(s.c.Log, slog.LevelWarn, "Can't save the blocks; a restart of this service would lift the latest ones.",
			slog.Any("err", err))
	}
}
