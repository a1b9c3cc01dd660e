package bench

import (
	"runtime"
	"time"

	"testudo/internal/lab/stats"
)

// Machine describes the machine that ran a benchmark.
type Machine struct {
	CPUs int    `json:"cpus"`
	OS   string `json:"os"`
}

func thisMachine() Machine { return Machine{runtime.NumCPU(), runtime.GOOS + "/" + runtime.GOARCH} }

// orDiscard returns progress, or a function that does nothing if progress is nil.
func orDiscard[T any](progress func(T)) func(T) {
	if progress == nil {
		return func(T) {}
	}
	return progress
}

// Figure summarises repeated measurements of one quantity.
type Figure struct {
	Median  float64 `json:"median"`
	P99     float64 `json:"p99"`
	Samples int     `json:"samples"`
}

func figure(s Samples) Figure { return Figure{s.Median(), s.P99(), len(s)} }

// Samples holds repeated measurements of one quantity.
type Samples []float64

// Add appends a duration, in seconds.
func (s *Samples) Add(d time.Duration) { *s = append(*s, d.Seconds()) }

// Median returns the median, or 0 without samples.
func (s Samples) Median() float64 { return stats.Quantiles(s)(0.5) }

// P99 returns the 99th percentile. With up to 100 samples, that is the maximum.
func (s Samples) P99() float64 { return stats.Quantiles(s)(0.99) }
