package gctune

import (
	"math"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"
)

func cgroupFiles(groups string, pairs ...string) fstest.MapFS {
	root := fstest.MapFS{"proc/self/cgroup": {Data: []byte(groups)}}
	for i := 0; i < len(pairs); i += 2 {
		root["sys/fs/cgroup/"+pairs[i]] = &fstest.MapFile{Data: []byte(pairs[i+1] + "\n")}
	}
	return root
}

func TestCgroupLimit(t *testing.T) {
	for name, test := range map[string]struct {
		root fstest.MapFS
		want int64
	}{
		"no cgroups":              {fstest.MapFS{}, unlimited},
		"v2 without a limit":      {cgroupFiles("0::/a\n", "a/memory.max", "max"), unlimited},
		"v2 in a namespace":       {cgroupFiles("0::/\n", "memory.max", "500"), 500},
		"v2, lower in the parent": {cgroupFiles("0::/a/b\n", "a/b/memory.max", "900", "a/memory.max", "500", "c/memory.max", "1"), 500},
		"v2, memory.high":         {cgroupFiles("0::/a\n", "a/memory.max", "900", "a/memory.high", "500"), 500},
		"v1 without a limit":      {cgroupFiles("4:memory:/\n", "memory/memory.limit_in_bytes", "9223372036854771712"), unlimited},
		"v1, only its own group":  {cgroupFiles("5:cpu:/x\n4:memory:/docker/1\n0::/\n", "memory/memory.limit_in_bytes", "500"), 500},
		"v1, nested":              {cgroupFiles("4:cpu,memory:/a:b/c\n", "memory/a:b/memory.limit_in_bytes", "500"), 500},
	} {
		if got := cgroupLimit(test.root); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

func FuzzCgroupLimit(f *testing.F) {
	f.Add("0::/../a\n4:memory:/a\n", "-1")
	f.Fuzz(func(t *testing.T, groups, limit string) {
		if got := cgroupLimit(cgroupFiles(groups, "memory.max", limit)); got <= 0 || got > unlimited {
			t.Errorf("got %d", got)
		}
	})
}

func TestLimit_GOMEMLIMITWins(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(math.MaxInt64))
	if got := Fit(64 << 20); got != 64<<20 {
		t.Errorf("without a limit, a queue gets %d", got)
	}
	t.Setenv("GOMEMLIMIT", "320MiB")
	t.Setenv("GOMAXPROCS", "64")
	debug.SetMemoryLimit(320 << 20) // as the runtime does at the start
	if line := Limit(); !strings.Contains(line, "GOMEMLIMIT: 320 MiB") || Fit(64<<20) != 20<<20 || Fit(1<<20) != 1<<20 {
		t.Errorf("a queue gets %d after %q", Fit(64<<20), line)
	}
}
