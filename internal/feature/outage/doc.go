// Package outage finds the periods in which no node of the cluster analysed events, so that an alert,
// searches and the report can name them (docs/reference/outages.md).
//
// Each node records when it analyses events (uptime.go), by a clock that may be wrong (clock.go). The
// cluster can have been down only while its master was. So a master takes each of its own downtimes
// for an outage (master.go), and cuts out the uptime of each worker as soon as that answers
// (record.go, worker.go). Until then, the outage names the worker as unknown. The master keeps the
// outages in a table of the ledger (table.go), and raises one alert for each (alert.go).
package outage
