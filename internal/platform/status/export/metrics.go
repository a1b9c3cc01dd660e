// Package export serves the metrics, snapshots and conditions of package status over HTTP.
// No other package imports the Prometheus library.
package export

import (
	"net/http"
	"regexp"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"testudo/internal/platform/status"
)

// Metrics returns a handler that serves the metrics of r, of the Go runtime and of the
// process, in the formats of Prometheus.
func Metrics(r *status.Registry) http.Handler {
	// The default gauges of the heap include garbage, which hides a leak or feigns one.
	liveHeap := collectors.GoRuntimeMetricsRule{Matcher: regexp.MustCompile(`^/gc/heap/live:bytes$`)}
	gatherer := prometheus.NewRegistry()
	gatherer.MustRegister(
		collectors.NewGoCollector(collectors.WithGoCollectorRuntimeMetrics(liveHeap)),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		collector{r},
	)
	return promhttp.HandlerFor(gatherer, promhttp.HandlerOpts{Registry: gatherer})
}

// collector passes the samples of a registry to Prometheus.
type collector struct{ registry *status.Registry }

// Describe implements prometheus.Collector. It describes nothing, because the metrics
// aren't known in advance.
func (collector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c collector) Collect(out chan<- prometheus.Metric) {
	for _, s := range c.registry.Gather() {
		desc := prometheus.NewDesc(s.Name, s.Help, nil, s.Labels)
		switch s.Kind {
		case status.KindCounter:
			out <- prometheus.MustNewConstMetric(desc, prometheus.CounterValue, s.Value)
		case status.KindGauge:
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, s.Value)
		case status.KindHistogram:
			out <- prometheus.MustNewConstHistogram(desc, s.Count, s.Value, s.Buckets)
		}
	}
}
