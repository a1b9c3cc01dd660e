package forward

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/credential"
	"testudo/internal/platform/lifecycle"
)

// replaceGrace is the time that a delivery gets to finish when its destination changes. It
// equals the default timeout of a webhook.
const replaceGrace = 10 * time.Second

type forwarders []*Forwarder

// Pool delivers alerts to destinations that can change while it runs. The zero value has none.
// It implements daily.Deliveries, which includes the destinations that are off by mistake.
type Pool struct {
	tasks   lifecycle.Set
	closing sync.Once // see CloseMirrors

	mu       sync.Mutex
	all      forwarders
	retained forwarders // see forwarders.withUnusable
}

// Use switches to a list of destinations. A destination continues undisturbed if its Name, its
// Config and the content of its Files are unchanged. A destination without a saved position takes
// over that of a vanished one of its kind, or else starts after the existing alerts.
//
// Use deletes the other positions of vanished destinations, so that they get no old alerts if they
// are configured again. An error means only that this deletion failed. Calls must not overlap.
func (p *Pool) Use(o Options, destinations []Destination) error {
	running, _ := p.current()
	leaving := slices.Clone(running)
	all := newForwarders(o, destinations)
	var fresh forwarders
	for i, f := range all {
		f.digest, _ = credential.Digest(f.d.Files) // a delivery reports an unreadable file
		if at := slices.IndexFunc(leaving, f.isLike); at >= 0 {
			all[i] = leaving[at]
			leaving = slices.Delete(leaving, at, at+1)
		} else {
			fresh = append(fresh, f)
		}
	}
	tasks := make([]*lifecycle.Member, 0, len(leaving))
	for _, f := range leaving {
		f.isReplaced.Store(true)
		tasks = append(tasks, f.task)
	}
	p.tasks.Remove(tasks...)
	_ = leaving.closeMirrors(Interrupted) // it logs its errors
	for _, old := range leaving {
		old.o.Health.ClearOwn()
		if at := slices.IndexFunc(fresh, func(f *Forwarder) bool { return f.d.Name == old.d.Name }); at >= 0 {
			fresh[at].continueCounts(old)
		} else if old.d.Mirror != nil {
			old.warnOfRemoval()
		}
	}
	err := all.tidyStateDir(o, len(fresh) < len(all))
	for _, f := range fresh {
		f.restore()
		f.task = p.tasks.Add(func(ctx context.Context) error {
			var watching sync.WaitGroup
			watching.Go(func() { f.watch(ctx) })
			f.run(ctx)
			watching.Wait()
			return nil
		})
		f.log.Info("Sending alerts.")
	}
	retained := all.withUnusable(o)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all, p.retained = all, retained
	return err
}

func (f *Forwarder) isLike(other *Forwarder) bool {
	return f.d.Name == other.d.Name && f.stateFile == other.stateFile && f.o.MaxAge == other.o.MaxAge &&
		f.digest == other.digest && config.Same(f.d.Config, other.d.Config)
}

// continueCounts takes over the counters of a stopped Forwarder.
func (f *Forwarder) continueCounts(old *Forwarder) {
	old.mu.Lock()
	defer old.mu.Unlock()
	f.status = old.status
	f.lost = old.lost
	f.reduced = maps.Clone(old.reduced)
	f.status.Error = ""
	f.status.Fallbacks = maps.Clone(old.status.Fallbacks)
}

// Run delivers alerts until ctx ends.
func (p *Pool) Run(ctx context.Context) error { return p.tasks.Run(ctx) }

func (p *Pool) current() (all, retained forwarders) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.all, p.retained
}
