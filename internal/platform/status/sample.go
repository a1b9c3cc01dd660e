package status

// Kind is the type of a metric.
type Kind int

// The kinds of metrics.
const (
	KindCounter Kind = iota
	KindGauge
	KindHistogram
)

// Sample is the value of one series at one moment.
type Sample struct {
	Name, Help string
	Kind       Kind
	Labels     map[string]string
	Value      float64 // for a histogram, the sum of its durations in seconds

	// Only histograms have these.
	Count   uint64
	Buckets map[float64]uint64 // cumulative counts, by upper bound
}

// Gather returns the recorded metrics and those of the snapshots, in no particular order.
func (r *Registry) Gather() (all []Sample) {
	out := Samples{report: func(s Sample) {
		s.Name = r.namespace + "_" + s.Name
		all = append(all, s)
	}}
	for _, f := range r.families.Range {
		f.(*family).measure(out)
	}
	snapshots, _ := Snapshots[Measurer](r) // the series of a stuck component are absent
	for _, snapshot := range snapshots {
		snapshot.Measure(out)
	}
	return all
}

// Measurer is implemented by a snapshot that provides metrics. They are read at each
// scrape, so a component that already keeps its own counters has no extra cost on its
// hot path.
type Measurer interface {
	Measure(Samples)
}

// Samples receives the metrics of a snapshot. Its methods take labels as alternating
// names and values. The caller must limit the number of distinct label values.
type Samples struct{ report func(Sample) }

// Gauge reports a current value.
func (s Samples) Gauge(name, help string, value float64, labels ...string) {
	s.add(KindGauge, name, help, value, labels)
}

// Counter reports a cumulative total.
func (s Samples) Counter(name, help string, value float64, labels ...string) {
	s.add(KindCounter, name, help, value, labels)
}

// Counters reports a total for each value of one label.
func (s Samples) Counters(name, help, label string, totals map[string]uint64) {
	for value, total := range totals {
		s.Counter(name, help, float64(total), label, value)
	}
}

func (s Samples) add(kind Kind, name, help string, value float64, pairs []string) {
	labels := make(map[string]string)
	for i := 0; i+1 < len(pairs); i += 2 {
		labels[pairs[i]] = validUTF8(pairs[i+1])
	}
	s.report(Sample{Name: name, Help: help, Kind: kind, Labels: labels, Value: value})
}
