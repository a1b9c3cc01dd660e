package status

import (
	"maps"
	"strings"
	"sync"
)

// overflowValue is recorded in place of a new label value once the label has its
// maximum number of distinct values.
const overflowValue = "other"

type labelValues [maxLabels]string

// family holds the series of one metric in one Registry.
type family struct {
	*metric

	mu     sync.RWMutex
	values [maxLabels]map[string]bool // the distinct values of each label, excluding overflowValue
	series map[labelValues]*series
}

// newFamily creates the family for m, including the series that are exported before
// anything is recorded.
func newFamily(m *metric) *family {
	f := &family{metric: m, series: make(map[labelValues]*series)}
	for i := range m.labels {
		f.values[i] = make(map[string]bool)
	}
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
func (f *family) get(values []string) *series {
	var key labelValues
	copy(key[:len(f.labels)], values)
	f.mu.RLock()
	s := f.series[key]
	f.mu.RUnlock()
	if s != nil {
		return s
	}
	return f.create(key)
}

func (f *family) create(key labelValues) *series {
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
	if f.series[key] == nil {
		f.series[key] = newSeries(f.kind)
	}
	return f.series[key]
}

// delete removes the series whose first label has the value.
func (f *family) delete(value string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.values[0][value] {
		delete(f.values[0], value)
		maps.DeleteFunc(f.series, func(key labelValues, _ *series) bool { return key[0] == value })
	}
}

// resetGauges sets all series to zero if they are gauges.
func (f *family) resetGauges() {
	if f.kind != KindGauge {
		return
	}
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, s := range f.series {
		s.value.store(0)
	}
}

// measure reports the current value of each series.
func (f *family) measure(out Samples) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for key, s := range f.series {
		sample := Sample{Name: f.name, Help: f.help, Kind: f.kind, Labels: make(map[string]string)}
		for i, l := range f.labels {
			sample.Labels[l.name] = key[i]
		}
		s.read(&sample)
		out.report(sample)
	}
}

func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }
