package haproxy

import "testudo/internal/platform/status"

var (
	// Metrics declares the metrics of this package.
	Metrics = new(status.MetricSet)

	rounds     = Metrics.Counter("haproxy_rounds_total", "Comparisons of HAProxy with the cluster, by result.", status.By("result", "ok", "failed"))
	reloads    = Metrics.Counter("haproxy_reloads_total", "Changes of HAProxy's configuration.")
	reconnects = Metrics.Counter("haproxy_reconnects_total", "Agents that were asked to reconnect.")
)
