package faults

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

const (
	heapGauge = iota
	residentGauge
)

// gauges lists what must stay flat. A gauge may grow by a tenth of its value plus its slack.
var gauges = [...]struct {
	metric      string
	unit, slack float64
}{
	heapGauge:                   {"go_gc_heap_live_bytes", 1 << 20, 8}, // judged by a profile, which is exact to a few MiB
	residentGauge:               {"process_resident_memory_bytes", 1 << 20, 16},
	{"process_open_fds", 1, 12}, // three of the judge's agents can move in, each with a socket and a database
	{"go_goroutines", 1, 2},
}

// A soakSample holds the survivor's gauges.
type soakSample struct {
	at     time.Duration
	role   string
	values [len(gauges)]float64
	heap   heapSplit // zero during the warm-up
}

func (s *soak) sample(ctx context.Context) {
	// A search leaves dozens of idle connections to the bucket. This closes them; a leaked one keeps its descriptor.
	s.judge.bucket.proxy.SetKeepAlivesEnabled(false)
	defer s.judge.bucket.proxy.SetKeepAlivesEnabled(true)
	election, _ := s.survivor.Election(ctx)
	m := soakSample{at: time.Since(s.began), role: election.Role}
	for i, g := range gauges {
		m.values[i] = e2e.Metric(ctx, s.survivor, g.metric) / g.unit
	}
	// The profile comes last, because writing it takes more memory the longer the node has run.
	profile, err := s.survivor.Get(ctx, "/debug/pprof/heap?gc=1")
	if err != nil || m.role == "" || slices.Min(m.values[:]) <= 0 {
		return // the node is busy, or the soak has ended
	}
	path := filepath.Join(s.t.ArtifactDir(), fmt.Sprintf("heap-%03.0f.pprof", m.at.Minutes()))
	err = os.WriteFile(path, profile, 0o600)
	if err == nil && m.at >= warmUp {
		m.heap, err = splitHeap(ctx, path)
	}
	if err == nil {
		s.samples = append(s.samples, m)
	} else if ctx.Err() == nil {
		s.t.Error(err)
	}
}

// slowCaches matches the functions that allocate for the cache of the bucket's objects, and for that of the
// inbox's briefs. The soak fills them only after about an hour, and their packages test their bounds.
const slowCaches = `alertbucket\.\(\*cache\)\.|alertsearch\.\(\*briefReader\)\.read$|alertsearch\.\(\*lineReader\)\.row$`

// A heapSplit divides the live heap into slowCaches and the rest, in MiB.
type heapSplit struct{ cached, rest float64 }

var profileSums = regexp.MustCompile(`accounting for ([\d.]+)MB, .* of ([\d.]+)MB total`)

func splitHeap(ctx context.Context, profile string) (heapSplit, error) {
	out, err := exec.CommandContext(ctx, "go", "tool", "pprof", "-top", "-nodefraction=0", "-unit=MB", "-ignore="+slowCaches, profile).CombinedOutput()
	if err != nil {
		return heapSplit{}, fmt.Errorf("read %s: %w: %s", profile, err, out)
	}
	sums := profileSums.FindStringSubmatch(string(out))
	if sums == nil {
		return heapSplit{}, fmt.Errorf("read %s: pprof has printed no total: %.300s", profile, out)
	}
	rest, _ := strconv.ParseFloat(sums[1], 64)
	total, _ := strconv.ParseFloat(sums[2], 64)
	return heapSplit{cached: total - rest, rest: rest}, nil
}

// subtractCaches takes the memory of slowCaches off the sample's heap and resident size.
func (m *soakSample) subtractCaches() {
	m.values[heapGauge] = m.heap.rest
	m.values[residentGauge] -= 1.5 * m.heap.cached // gctune allows garbage of up to half the live heap
}

// floors returns the lowest value of each gauge. A leak raises it; searches under way don't.
func floors(samples []soakSample) [len(gauges)]float64 {
	lowest := samples[0].values
	for _, m := range samples {
		for i, value := range m.values {
			lowest[i] = min(lowest[i], value)
		}
	}
	return lowest
}

// warmUp is how long the survivor's caches may take to fill, except slowCaches.
const warmUp = 10 * time.Minute

// checkGrowth compares the first quarter of the survivor's samples with the last, in each role.
func (s *soak) checkGrowth() {
	table := "the survivor's lowest values:\nminute  role    heap MiB   RSS MiB  descriptors  goroutines\n"
	for row := range slices.Chunk(s.samples, len(s.samples)/12+1) {
		middle, m := row[len(row)/2], floors(row)
		table += fmt.Sprintf("%6.1f  %-6s  %8.1f  %8.1f  %11.0f  %10.0f\n", middle.at.Minutes(), middle.role, m[0], m[1], m[2], m[3])
	}
	usage, err := s.survivor.Usage()
	check.Must(s.t, err)
	s.t.Logf("%sit used %.1f%% of a core", table, 100*usage.CPU.Seconds()/time.Since(s.began).Seconds())
	for _, role := range []string{"worker", "master"} {
		samples := slices.DeleteFunc(slices.Clone(s.samples), func(m soakSample) bool { return m.role != role || m.at < warmUp })
		quarter := len(samples) / 4
		if quarter < 3 {
			s.t.Logf("too few samples as a %s after the warm-up of %v to judge growth", role, warmUp)
			if time.Since(s.began) >= 3*warmUp { // the survivor has had both roles after the warm-up
				s.t.Fail()
			}
			continue
		}
		for i := range samples {
			samples[i].subtractCaches()
		}
		first, last := floors(samples[:quarter]), floors(samples[len(samples)-quarter:])
		s.t.Logf("as a %s and without the slow caches, the lowest values went from %.1f to %.1f", role, first, last)
		for i, g := range gauges {
			if last[i] > 1.1*first[i]+g.slack {
				s.t.Errorf("as a %s, the survivor's %s grew from %.1f to %.1f", role, g.metric, first[i], last[i])
			}
		}
	}
}
