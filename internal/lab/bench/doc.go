// Package bench benchmarks whole clusters of real processes on one machine. Where it can,
// it measures a baseline in the same run: the same work without Testudo.
package bench
