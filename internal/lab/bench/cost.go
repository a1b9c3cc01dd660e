package bench

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/terminal"
)

// CPUCost is CPU time in microseconds, by process. Unlike latency, it depends little on
// other load on the machine.
type CPUCost struct {
	Master float64 `json:"master"`
	Worker float64 `json:"worker"` // the worker that receives the requests
	Client float64 `json:"client"` // the benchmark process itself
}

// plus returns c + factor*other.
func (c CPUCost) plus(factor float64, other CPUCost) CPUCost {
	return CPUCost{c.Master + factor*other.Master, c.Worker + factor*other.Worker, c.Client + factor*other.Client}
}

// per returns the average cost per operation, given that c is the total for count
// operations.
func (c CPUCost) per(count int) CPUCost {
	n := float64(max(count, 1))
	return CPUCost{c.Master / n, c.Worker / n, c.Client / n}
}

// cpuMeter measures the CPU time of this process and of two others, given by pid. A pid
// of 0 is skipped.
type cpuMeter struct{ master, worker int }

// meterOf returns a meter for the master and the first worker of a running fleet.
func meterOf(f *localcluster.Cluster) cpuMeter {
	return cpuMeter{f.Master().PID(), f.Workers()[0].PID()}
}

// measure returns the CPU time that the processes use while work runs.
func (m cpuMeter) measure(work func() error) (CPUCost, error) {
	before, err := m.read()
	if err != nil {
		return CPUCost{}, err
	}
	if err := work(); err != nil {
		return CPUCost{}, err
	}
	after, err := m.read()
	return after.plus(-1, before), err
}

// repeat runs call once to warm up. It then measures call while the given number of clients
// repeat it concurrently for the duration d.
func (m cpuMeter) repeat(ctx context.Context, clients int, d time.Duration, call func() error) (CallReport, error) {
	if err := call(); err != nil {
		return CallReport{}, err
	}
	var took latencies
	var elapsed time.Duration
	cost, err := m.measure(func() error {
		limited, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		began := time.Now()
		var g errgroup.Group
		for range clients {
			g.Go(func() error {
				for first := true; first || limited.Err() == nil; first = false { // call at least once, even if d is already over
					sent := time.Now()
					if err := call(); err != nil {
						return err
					}
					took.add(time.Since(sent))
				}
				return nil
			})
		}
		err := g.Wait()
		elapsed = time.Since(began)
		return err
	})
	calls := len(took.s)
	return CallReport{Clients: clients, MS: took.figure(), PerSecond: float64(calls) / elapsed.Seconds(), CPU: cost.per(calls)}, err
}

func (m cpuMeter) read() (CPUCost, error) {
	own, ownErr := ownCPU()
	master, masterErr := cpuOf(m.master)
	worker, workerErr := cpuOf(m.worker)
	return CPUCost{master, worker, own}, errors.Join(ownErr, masterErr, workerErr)
}

// cpuOf returns the CPU time of a process in microseconds; 0 for pid 0.
func cpuOf(pid int) (float64, error) {
	if pid == 0 {
		return 0, nil
	}
	u, err := localcluster.UsageOf(pid)
	return micros(u.CPU), err
}

// ownCPU returns the CPU time of this process so far, in microseconds.
func ownCPU() (float64, error) {
	var own syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &own); err != nil {
		return 0, fmt.Errorf("measure our own processor time: %w", err)
	}
	return micros(time.Duration(own.Utime.Nano() + own.Stime.Nano())), nil
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }

// resetPeaks resets the nodes' peak memory, and returns the current memory of the master
// and of the largest worker.
func resetPeaks(f *localcluster.Cluster) (master, worker int64, err error) {
	for _, n := range f.Nodes() {
		if err := n.ResetPeak(); err != nil {
			return 0, 0, err
		}
	}
	return peaksOf(f)
}

// cells formats the costs for a table. An unknown cost gives an empty cell.
func (c CPUCost) cells() []string {
	cell := func(us float64) string {
		if us == 0 {
			return ""
		}
		return fmt.Sprintf("%.0f", us)
	}
	return []string{cell(c.Master), cell(c.Worker), cell(c.Client)}
}

// costColumns returns the table columns for CPUCost.cells.
func costColumns() []terminal.Column { return tableColumns(0, "CPU us: master", "worker", "client") }
