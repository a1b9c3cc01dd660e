package status

import (
	"maps"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// overflowValue is recorded in place of a new label value once the label has its
// maximum number of distinct values.
const overflowValue = "other"

type labelValues [maxLabels]string

// family holds the series of one metric in one Registry.
type family struct {
	labels []Label
	vec    *prometheus.MetricVec

	mu     sync.RWMutex
	values [maxLabels]map[string]bool // the distinct values of each label, excluding overflowValue
	series map[labelValues]prometheus.Metric
}

// newFamily creates the family for m, including the series that are exported before
// anything is recorded.
func newFamily(namespace string, m *metric) *family {
	f := &family{labels: m.labels, series: make(map[labelValues]prometheus.Metric)}
	names := make([]string, len(m.labels))
	for i, l := range m.labels {
		names[i], f.values[i] = l.name, make(map[string]bool)
	}
	f.vec = m.newVec(prometheus.Opts{Namespace: namespace, Name: m.name, Help: m.help}, names)
	switch len(m.labels) {
	case 0:
		f.get(nil)
	case 1:
		for _, value := range m.labels[0].initial {
			f.get([]string{value})
		}
	}
	return f
}

// get returns the series with the label values, and creates it if necessary.
func (f *family) get(values []string) prometheus.Metric {
	var key labelValues
	copy(key[:len(f.labels)], values)
	f.mu.RLock()
	series := f.series[key]
	f.mu.RUnlock()
	if series != nil {
		return series
	}
	return f.create(key)
}

func (f *family) create(key labelValues) prometheus.Metric {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, l := range f.labels {
		key[i] = validUTF8(key[i])
		if f.values[i][key[i]] || len(f.values[i]) < l.maxValues {
			f.values[i][key[i]] = true
		} else {
			key[i] = overflowValue
		}
	}
	// Ignore the error: it occurs only for invalid UTF-8 or a wrong number of values.
	f.series[key], _ = f.vec.GetMetricWithLabelValues(key[:len(f.labels)]...)
	return f.series[key]
}

// delete removes the series whose first label has the value.
func (f *family) delete(value string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.values[0][value] {
		delete(f.values[0], value)
		maps.DeleteFunc(f.series, func(key labelValues, _ prometheus.Metric) bool { return key[0] == value })
		f.vec.DeletePartialMatch(prometheus.Labels{f.labels[0].name: value})
	}
}

// resetGauges sets all series to zero if they are gauges.
func (f *family) resetGauges() {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, series := range f.series {
		if gauge, ok := series.(prometheus.Gauge); ok {
			gauge.Set(0)
		}
	}
}

func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
