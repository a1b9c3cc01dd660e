package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// reading is a series whose values are read when somebody asks for the metrics, so
// that counting costs nothing beyond what its owner does in any case.
type reading[T any] struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
	// collect calls emit for each sample, with the values of the series' labels.
	collect func(t *T, emit emitter)
}

type emitter func(value float64, labels ...string)

func counted[T any](name, help string, value func(*T) uint64) reading[T] {
	return reading[T]{describe(name, help), prometheus.CounterValue, func(t *T, emit emitter) { emit(float64(value(t))) }}
}

func countedBy[T any](label, name, help string, values func(*T) map[string]uint64) reading[T] {
	return reading[T]{describe(name, help, label), prometheus.CounterValue, func(t *T, emit emitter) {
		for key, value := range values(t) {
			emit(float64(value), key)
		}
	}}
}

func gauged[T any, N int | int64 | float64](name, help string, value func(*T) N) reading[T] {
	return reading[T]{describe(name, help), prometheus.GaugeValue, func(t *T, emit emitter) { emit(float64(value(t))) }}
}

func lasted[T any](name, help string, value func(*T) time.Duration) reading[T] {
	return reading[T]{describe(name, help), prometheus.CounterValue, func(t *T, emit emitter) { emit(value(t).Seconds()) }}
}

// labelled is an info series: 1 with the labels' values, absent while they are nil.
func labelled[T any](labels []string, name, help string, values func(*T) []string) reading[T] {
	return reading[T]{describe(name, help, labels...), prometheus.GaugeValue, func(t *T, emit emitter) {
		if v := values(t); v != nil {
			emit(1, v...)
		}
	}}
}

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prometheus.BuildFQName(namespace, "", name), help, labels, nil)
}

// readings is a collector of series that come from one snapshot.
type readings[T any] struct {
	series []reading[T]
	read   func() T
}

// Describe implements prometheus.Collector.
func (r readings[T]) Describe(to chan<- *prometheus.Desc) {
	for _, s := range r.series {
		to <- s.desc
	}
}

// Collect implements prometheus.Collector.
func (r readings[T]) Collect(to chan<- prometheus.Metric) {
	snapshot := r.read()
	for _, s := range r.series {
		s.collect(&snapshot, func(value float64, labels ...string) {
			to <- prometheus.MustNewConstMetric(s.desc, s.kind, value, labels...)
		})
	}
}
