package status

import (
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// Registry holds the values of metrics, and the components that were added with
// [Publish]. It is safe for concurrent use. A nil *Registry discards everything that is
// recorded in it.
type Registry struct {
	namespace string
	gatherer  *prometheus.Registry
	families  sync.Map // maps *metric to *family

	mu         sync.Mutex // guards components and additions to families
	components []component
}

// NewRegistry returns a registry whose metric names begin with namespace and an underscore.
// It also has the standard metrics of the Go runtime and the process.
func NewRegistry(namespace string) *Registry {
	r := &Registry{namespace: namespace, gatherer: prometheus.NewRegistry()}
	r.gatherer.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		snapshotCollector{r})
	return r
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

func (r *Registry) family(m *metric) *family {
	f, ok := r.families.Load(m)
	if !ok {
		r.mu.Lock()
		defer r.mu.Unlock()
		if f, ok = r.families.Load(m); !ok {
			created := newFamily(r.namespace, m)
			r.gatherer.MustRegister(created.vec)
			r.families.Store(m, created)
			return created
		}
	}
	return f.(*family)
}

// series returns the series of m that has the given label values. T must match the kind
// of m; the types Counter, Gauge and Histogram ensure that.
func series[T any](r *Registry, m *metric, labels []string) T {
	return r.family(m).get(labels).(T)
}

// Inc adds one to a counter. Here and below, labels are the values of the metric's labels.
func (r *Registry) Inc(c Counter, labels ...string) { r.Add(c, 1, labels...) }

// Add adds n to a counter. It does nothing unless n is positive.
func (r *Registry) Add(c Counter, n int64, labels ...string) {
	if r != nil && n > 0 {
		series[prometheus.Counter](r, c.metric, labels).Add(float64(n))
	}
}

// Set sets a gauge.
func (r *Registry) Set(g Gauge, value float64, labels ...string) {
	if r != nil {
		series[prometheus.Gauge](r, g.metric, labels).Set(value)
	}
}

// Adjust adds delta, which may be negative, to a gauge without labels.
func (r *Registry) Adjust(g Gauge, delta float64) {
	if r != nil {
		series[prometheus.Gauge](r, g.metric, nil).Add(delta)
	}
}

// Observe adds a duration to a histogram.
func (r *Registry) Observe(h Histogram, d time.Duration) {
	if r != nil {
		series[prometheus.Observer](r, h.metric, nil).Observe(d.Seconds())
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

// Handler returns a handler that serves the metrics in the formats of Prometheus.
func (r *Registry) Handler() http.Handler {
	return promhttp.HandlerFor(r.gatherer, promhttp.HandlerOpts{Registry: r.gatherer})
}

// Bool returns the value of a gauge for b: 1 or 0.
func Bool(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
