package dailybackup

import (
	"context"
	"fmt"

	"testudo/internal/platform/objectstore"
)

// target keeps one store for as long as its settings stay the same. A new one wouldn't know that
// its directory was on a share, and would write to the local disk after an unmount.
type target struct {
	config objectstore.Config
	store  objectstore.Store
	works  bool // at the last probe
}

// probe opens the store if necessary, and checks it. last is this node's last backup there, or zero.
func (t *target) probe(ctx context.Context, c objectstore.Config, last Saved) error {
	if t.config != c {
		store, err := objectstore.Open(c)
		if err != nil {
			return err
		}
		*t = target{config: c, store: store}
	}
	defer t.store.Close()
	if last.URL != "" {
		objectstore.ExpectFiles(t.store)
	}
	err := objectstore.Probe(ctx, t.store, "testudo-probe")
	t.works = err == nil
	if err != nil {
		return fmt.Errorf("can't use %s: %w", c.URL, err)
	}
	return nil
}

// probeIfUnproven probes unless the last probe has succeeded with these settings.
func (t *target) probeIfUnproven(ctx context.Context, c objectstore.Config, last Saved) error {
	if t.config == c && t.works {
		return nil
	}
	return t.probe(ctx, c, last)
}
