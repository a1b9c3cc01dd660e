package status

const (
	// maxLabels is the maximum number of labels of a declared metric.
	maxLabels = 2
	// defaultMaxValues is the maximum number of distinct values of a label, unless
	// [Label.Max] changes it.
	defaultMaxValues = 64
)

// MetricSet declares the metrics of one component. It holds names and help texts only; the
// values are in a Registry. Fill it in a package's variable declarations:
//
//	var (
//		Metrics  = new(status.MetricSet)
//		requests = Metrics.Counter("requests_total", "Requests, by result.", status.By("result"))
//	)
type MetricSet struct{ metrics []*metric }

// Handles of declared metrics, for the methods of Registry.
type (
	// Counter is a metric that only grows.
	Counter struct{ *metric }
	// Gauge is a metric that holds a current value.
	Gauge struct{ *metric }
	// Histogram is a distribution of durations from 1 ms to 2 min.
	Histogram struct{ *metric }
)

type metric struct {
	name, help string
	labels     []Label
	kind       Kind
}

// Counter declares a counter with at most two labels.
func (s *MetricSet) Counter(name, help string, labels ...Label) Counter {
	return Counter{s.add(&metric{name, help, labels, KindCounter})}
}

// Gauge declares a gauge with at most two labels.
func (s *MetricSet) Gauge(name, help string, labels ...Label) Gauge {
	return Gauge{s.add(&metric{name, help, labels, KindGauge})}
}

// Histogram declares a histogram without labels.
func (s *MetricSet) Histogram(name, help string) Histogram {
	return Histogram{s.add(&metric{name, help, nil, KindHistogram})}
}

func (s *MetricSet) add(m *metric) *metric {
	s.metrics = append(s.metrics, m)
	return m
}

// Label declares a label of a metric. The number of its distinct values is limited, so
// that a peer can't make a Registry grow without bound. Further values are recorded as
// "other".
type Label struct {
	name      string
	initial   []string
	maxValues int
}

// By returns a label with at most 64 distinct values. If it is a metric's only label, a
// series for each of the initial values is exported before anything is recorded.
func By(name string, initial ...string) Label { return Label{name, initial, defaultMaxValues} }

// Max returns a copy of l that allows up to n distinct values.
func (l Label) Max(n int) Label {
	l.maxValues = n
	return l
}

// QueueDepth is the gauge for queue lengths. All components share it, each with its own
// value of the "queue" label.
var QueueDepth = new(MetricSet).Gauge("queue_depth", "Items waiting in a queue.", By("queue").Max(1024))
