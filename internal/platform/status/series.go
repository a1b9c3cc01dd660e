package status

import (
	"math"
	"slices"
	"sync/atomic"
)

// bounds are the upper bounds of every histogram's buckets, in seconds.
var bounds = []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 120}

// series holds the value of a metric for one combination of label values.
type series struct {
	count   atomic.Uint64   // a counter's value
	value   atomicFloat     // a gauge's value, or a histogram's sum
	buckets []atomic.Uint64 // a histogram's counts, not cumulative; the last has no upper bound
}

func newSeries(kind Kind) *series {
	s := new(series)
	if kind == KindHistogram {
		s.buckets = make([]atomic.Uint64, len(bounds)+1)
	}
	return s
}

func (s *series) observe(seconds float64) {
	i, _ := slices.BinarySearch(bounds, seconds)
	s.buckets[i].Add(1)
	s.value.add(seconds)
}

// read fills in the values of a sample whose Kind is set.
func (s *series) read(sample *Sample) {
	switch sample.Kind {
	case KindCounter:
		sample.Value = float64(s.count.Load())
	case KindGauge:
		sample.Value = s.value.load()
	case KindHistogram:
		sample.Value = s.value.load()
		sample.Buckets = make(map[float64]uint64, len(bounds))
		for i, bound := range bounds {
			sample.Count += s.buckets[i].Load()
			sample.Buckets[bound] = sample.Count
		}
		sample.Count += s.buckets[len(bounds)].Load()
	}
}

// atomicFloat is a float64 that is safe for concurrent use.
type atomicFloat struct{ bits atomic.Uint64 }

func (f *atomicFloat) load() float64 { return math.Float64frombits(f.bits.Load()) }

func (f *atomicFloat) store(value float64) { f.bits.Store(math.Float64bits(value)) }

func (f *atomicFloat) add(delta float64) {
	for {
		old := f.bits.Load()
		sum := math.Float64frombits(old) + delta
		if f.bits.CompareAndSwap(old, math.Float64bits(sum)) {
			return
		}
	}
}
