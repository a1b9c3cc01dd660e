package status

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/prometheus/client_golang/prometheus"
)

type component struct {
	name string
	typ  reflect.Type // the type that read returns
	read func() any
}

// Publish adds a component to r. snapshot returns the component's current state; it is
// called on demand, possibly from several goroutines at once.
//
// When r is encoded as JSON, the snapshot appears under the key name. If name is empty,
// the snapshot must be an object, and its fields are merged into the top-level object.
// A snapshot that encodes as null is left out.
func Publish[T any](r *Registry, name string, snapshot func() T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.components = append(r.components, component{name, reflect.TypeFor[T](), func() any { return snapshot() }})
}

func (r *Registry) published() []component {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.components // safe to share: the slice is only ever appended to
}

// Snapshots returns the current snapshot of each component whose snapshot type
// implements the interface I, in the order in which they were published. It doesn't
// read the other components, and leaves out nil pointers.
func Snapshots[I any](r *Registry) (snapshots []I) {
	for _, c := range r.published() {
		if !c.typ.Implements(reflect.TypeFor[I]()) {
			continue
		}
		if s, ok := c.read().(I); ok && (c.typ.Kind() != reflect.Pointer || !reflect.ValueOf(s).IsNil()) {
			snapshots = append(snapshots, s)
		}
	}
	return snapshots
}

// MarshalJSON returns the snapshots of all components as one object, in the order of
// publication.
func (r *Registry) MarshalJSON() ([]byte, error) {
	object := []byte{'{'}
	for _, c := range r.published() {
		text, err := json.Marshal(c.read())
		switch {
		case err != nil:
			return nil, fmt.Errorf("encode the snapshot %s: %w", c.typ, err)
		case string(text) == "null", c.name == "" && string(text) == "{}":
			continue
		case len(object) > 1:
			object = append(object, ',')
		}
		if c.name == "" {
			object = append(object, text[1:len(text)-1]...)
		} else {
			object = fmt.Appendf(object, "%q:%s", c.name, text)
		}
	}
	return append(object, '}'), nil
}

// Measurer is implemented by a snapshot that provides metrics. They are read at each
// scrape, so a component that already keeps its own counters has no extra cost on its
// hot path.
type Measurer interface {
	Measure(Samples)
}

// Samples receives the metrics of a snapshot. Its methods take labels as alternating
// names and values. The caller must limit the number of distinct label values.
type Samples struct {
	namespace string
	out       chan<- prometheus.Metric
}

// Gauge reports a current value.
func (s Samples) Gauge(name, help string, value float64, labels ...string) {
	s.add(prometheus.GaugeValue, name, help, value, labels)
}

// Counter reports a cumulative total.
func (s Samples) Counter(name, help string, value float64, labels ...string) {
	s.add(prometheus.CounterValue, name, help, value, labels)
}

// Counters reports a total for each value of one label.
func (s Samples) Counters(name, help, label string, totals map[string]uint64) {
	for value, total := range totals {
		s.Counter(name, help, float64(total), label, value)
	}
}

func (s Samples) add(kind prometheus.ValueType, name, help string, value float64, pairs []string) {
	labels := make(prometheus.Labels)
	for i := 0; i+1 < len(pairs); i += 2 {
		labels[pairs[i]] = validUTF8(pairs[i+1])
	}
	s.out <- prometheus.MustNewConstMetric(prometheus.NewDesc(s.namespace+"_"+name, help, nil, labels), kind, value)
}

// snapshotCollector passes the metrics of snapshots to Prometheus.
type snapshotCollector struct{ r *Registry }

// Describe implements prometheus.Collector. It describes nothing, because the metrics
// aren't known in advance.
func (snapshotCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c snapshotCollector) Collect(out chan<- prometheus.Metric) {
	for _, s := range Snapshots[Measurer](c.r) {
		s.Measure(Samples{c.r.namespace, out})
	}
}
