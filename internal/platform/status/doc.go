// Package status collects the metrics, state and health of a process's components.
// A component has four ways to report:
//
//   - It declares metrics in a [MetricSet] and records events in a [Registry].
//   - It publishes a snapshot of its state with [Publish]. The snapshot is read on demand
//     and rendered as JSON and, if it implements [Measurer], as metrics.
//   - It raises a [Condition] on a [Board] while something needs an operator's attention.
//     Each kind of condition has a [Declaration].
//   - It counts consecutive failures of an operation in a [Tracker].
//
// Names and wording belong to the components. Package export serves the reports over HTTP.
package status
