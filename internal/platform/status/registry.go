package status

import (
	"sync"
	"time"

	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/syncmap"
)

// Registry holds the values of metrics, and the components that were added with
// [Publish]. It is safe for concurrent use. A nil *Registry discards everything that is
// recorded in it.
type Registry struct {
	namespace string
	families  syncmap.Map // maps *metric to *family

	mu         sync.Mutex // guards the fields below, and additions to families
	byName     map[string]*family
	components []component
	disks      *diskwatch.Watch // may be nil
}

// NewRegistry returns a registry whose metric names begin with namespace and an underscore.
func NewRegistry(namespace string) *Registry {
	return &Registry{namespace: namespace, families: syncmap.New(), byName: make(map[string]*family)}
}

// Declare exports the metrics of the given sets with the value zero. An undeclared
// metric appears only when it is first recorded. Declare panics if two metrics have the
// same name.
func (r *Registry) Declare(sets ...*MetricSet) {
	for _, set := range sets {
		for _, m := range set.metrics {
			r.family(m)
		}
	}
}

// family returns the family of m, and creates it if necessary.
func (r *Registry) family(m *metric) *family {
	if f, ok := r.families.Load(m); ok {
		return f.(*family)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	f := r.byName[m.name]
	if f == nil {
		f = newFamily(m)
		r.byName[m.name] = f
		r.families.Store(m, f)
	}
	if f.metric != m {
		panic("two metrics are named " + m.name)
	}
	return f
}

// Inc adds one to a counter. Here and below, labels are the values of the metric's labels.
func (r *Registry) Inc(c Counter, labels ...string) { r.Add(c, 1, labels...) }

// Add adds n to a counter. It does nothing unless n is positive.
func (r *Registry) Add(c Counter, n int64, labels ...string) {
	if r != nil && n > 0 {
		r.family(c.metric).get(labels).count.Add(uint64(n))
	}
}

// Set sets a gauge.
func (r *Registry) Set(g Gauge, value float64, labels ...string) {
	if r != nil {
		r.family(g.metric).get(labels).value.store(value)
	}
}

// Adjust adds delta, which may be negative, to a gauge without labels.
func (r *Registry) Adjust(g Gauge, delta float64) {
	if r != nil {
		r.family(g.metric).get(nil).value.add(delta)
	}
}

// Observe adds a duration to a histogram.
func (r *Registry) Observe(h Histogram, d time.Duration) {
	if r != nil {
		r.family(h.metric).get(nil).observe(d.Seconds())
	}
}

// Delete removes every series of g whose first label equals value. A label may have
// only a limited number of distinct values, so this makes room for a new one.
func (r *Registry) Delete(g Gauge, value string) {
	if r != nil {
		r.family(g.metric).delete(value)
	}
}

// ResetGauges sets the gauges of the given sets to zero, for a component that has stopped.
func (r *Registry) ResetGauges(sets ...*MetricSet) {
	if r == nil {
		return
	}
	for _, set := range sets {
		for _, m := range set.metrics {
			r.family(m).resetGauges()
		}
	}
}

// Bool returns the value of a gauge for b: 1 or 0.
func Bool(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
