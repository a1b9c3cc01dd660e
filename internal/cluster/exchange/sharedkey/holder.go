// Package sharedkey changes the cluster's shared key while the nodes run, and reports which nodes
// still need it (docs/internals/extensions.md#the-shared-key).
//
// After a rotation the master accepts the previous key too, until no node uses it. It sends the
// new key to each Testudo worker that connects with a previous one.
package sharedkey

import (
	"bytes"
	"errors"
	"fmt"
	"sync"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/config"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/wakeup"
)

// Holder holds a node's own <key> and the setting refuse_shared_key, in all its roles. It is
// safe for concurrent use.
type Holder struct {
	home    confine.Dir
	options config.LoadOptions

	saving sync.Locker

	mu      sync.Mutex
	text    config.Secret
	key     *wire.Key // nil without a key
	refuses bool
	changed wakeup.Broadcast
}

// NewHolder returns a Holder with the values of cfg. It holds saving while it edits ossec.conf,
// so other writers of that file should use the same lock.
func NewHolder(cfg *config.Config, home confine.Dir, saving sync.Locker) *Holder {
	return &Holder{
		home: home, options: cfg.ReloadOptions(), saving: saving,
		text: cfg.Cluster.Key, key: keyOf(cfg.Cluster.Key), refuses: cfg.Testudo.RefuseSharedKey,
	}
}

// keyOf returns nil if text isn't a key.
func keyOf(text config.Secret) *wire.Key {
	key, _ := wire.NewKey(text.Reveal())
	return key
}

// Key returns the node's key, or nil if it has none.
func (h *Holder) Key() *wire.Key {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.key
}

// Text returns the text of Key.
func (h *Holder) Text() config.Secret {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.text
}

// Refuses reports whether the node, as the master, refuses the shared key.
func (h *Holder) Refuses() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.refuses
}

// SetRefuses changes the result of Refuses. A master then ends the sessions that use the key.
func (h *Holder) SetRefuses(refuses bool) {
	h.mu.Lock()
	h.refuses = refuses
	h.mu.Unlock()
	h.notify()
}

// notify wakes all tasks of a Master.
func (h *Holder) notify() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changed.Notify()
}

// next returns a channel that the next notify closes.
func (h *Holder) next() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.changed.Next()
}

// Drop deletes the key from ossec.conf and from memory.
func (h *Holder) Drop() error { return h.save("") }

// save writes a key into ossec.conf, and uses it for new connections.
func (h *Holder) save(key config.Secret) error {
	h.saving.Lock()
	defer h.saving.Unlock()
	if err := h.write(key); err != nil {
		return fmt.Errorf("write <key> into %s: %w", config.ConfPath, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.text, h.key = key, keyOf(key)
	return nil
}

func (h *Holder) write(key config.Secret) error {
	before, err := h.home.ReadFile(config.ConfPath)
	if err != nil {
		return err
	}
	text, err := config.WithClusterKey(before, key)
	if err != nil {
		return err
	}
	if !bytes.Equal(text, before) {
		if err := atomicfile.Write(h.home, config.ConfPath, text, atomicfile.Options{Sync: true}); err != nil {
			return atomicfile.Explain(h.home, config.ConfPath, err)
		}
	}
	if next, _ := config.Load(h.options); next.Cluster.Key != key {
		return errors.New("another file sets the key; 'testudo node -t -v' shows which")
	}
	return nil
}
