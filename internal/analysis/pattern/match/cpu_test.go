package match

import (
	"syscall"
	"testing"
)

// measure runs f in a b.Loop and also reports CPU time, which is less sensitive to
// other load than wall time.
func measure(b *testing.B, f func(i int)) {
	b.Helper()
	b.ReportAllocs()
	start := cpuTime()
	for i := 0; b.Loop(); i++ {
		f(i)
	}
	b.ReportMetric(float64(cpuTime()-start)/float64(b.N), "cpu-ns/op")
}

func cpuTime() int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return u.Utime.Nano() + u.Stime.Nano()
}
