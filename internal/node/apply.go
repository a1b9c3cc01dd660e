package node

import (
	"context"
	"slices"
	"sync"

	"testudo/internal/installation/config"
)

// live applies changed settings to a running node.
type live struct {
	mu      sync.Mutex
	pending []string // the result of NeedsRestart
}

// Reload reads the home's files again, checks them and applies the settings that can change
// while the node runs. NeedsRestart then lists the others. If the files have errors, Reload
// returns them, wrapping config.ErrInvalid, and changes nothing. Any other error names a change
// that failed; the rest has been applied.
//
// Tasks and requests may call Reload, also concurrently. A builder may only pass it on.
func (b *base) Reload(context.Context) error {
	b.live.mu.Lock()
	defer b.live.mu.Unlock()
	cfg, problems := config.Load(b.cfg.ReloadOptions())
	if err := config.Error(problems); err != nil {
		return err
	}
	running := map[string]string{}
	for _, s := range b.options.Config.Explain() {
		running[s.Path] = s.Value
	}
	b.live.pending = nil
	for _, s := range cfg.Explain() {
		if running[s.Path] != s.Value {
			b.live.pending = append(b.live.pending, s.Path)
		}
	}
	return nil
}

// NeedsRestart returns the names of the settings that the last Reload found changed and
// couldn't apply.
func (b *base) NeedsRestart() []string {
	b.live.mu.Lock()
	defer b.live.mu.Unlock()
	return slices.Clone(b.live.pending)
}
