package node

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/installation/config"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
)

// allocations is the cost of a change. Visiting a file allocates at least one object, and
// copying, saving or sending a manifest allocates over 100 bytes for each file.
type allocations struct{ objects, bytes uint64 }

// filePair is a master and a worker with many groups.
type filePair struct {
	*testing.T
	master, worker *instance
}

func startFilePair(t *testing.T, groups int) filePair {
	port := freeport.New(t)
	master, worker := homeOf(t, "m", config.Master, port), homeOf(t, "w", config.Worker, port)
	for i := range groups {
		dir := filepath.Join(master.Home, fmt.Sprint("etc/shared/g", i))
		check.Must(t, os.Mkdir(dir, 0o770), os.WriteFile(dir+"/agent.conf", []byte(confWith("")), 0o660))
	}
	check.Must(t, os.Mkdir(filepath.Join(master.Home, "etc/lists"), 0o770))
	p := filePair{T: t, master: run(t, master)}
	awaitReady(t, p.master)
	p.worker = run(t, worker)
	p.await(fmt.Sprintf("etc/shared/g%d/merged.mg", groups-1), "agent.conf")
	return p
}

func confWith(comment string) string {
	return "<agent_config><!-- " + comment + " --></agent_config>\n"
}

func (p filePair) write(name, content string) {
	name = filepath.Join(p.master.cfg.Home, name)
	check.Must(p, os.MkdirAll(filepath.Dir(name), 0o770), os.WriteFile(name, []byte(content), 0o660))
}

// await waits until a file of the worker contains text, or is gone if text is empty, and until
// both nodes have recorded that.
func (p filePair) await(name, text string) {
	ctx, cancel := context.WithTimeout(p.Context(), time.Minute)
	defer cancel()
	check.Must(p, poll.UntilTrue(ctx, 20*time.Millisecond, func() bool {
		content, err := os.ReadFile(filepath.Join(p.worker.cfg.Home, name))
		return (err != nil) == (text == "") && strings.Contains(string(content), text)
	}))
	master := p.master.roles.latest().master
	master.files.Await(ctx, []string{name})
	master.history.Writing("")(ctx, []string{name}) // as after an API call
	check.Must(p, ctx.Err(), p.master.files.states.Flush(ctx), p.worker.files.states.Flush(ctx))
}

// change makes one change of each kind, and keeps the lowest cost of each kind in least.
func (p filePair) change(round int, least map[string]allocations) {
	mark := fmt.Sprint("round-", round)
	measure := func(kind string, do func(), name, text string) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		do()
		p.await(name, text)
		runtime.ReadMemStats(&after)
		cost := allocations{after.Mallocs - before.Mallocs, after.TotalAlloc - before.TotalAlloc}
		old := cmp.Or(least[kind], cost)
		least[kind] = allocations{min(old.objects, cost.objects), min(old.bytes, cost.bytes)}
	}
	group := "etc/shared/" + mark
	measure("changed agent.conf", func() { p.write("etc/shared/g1/agent.conf", confWith(mark)) }, "etc/shared/g1/merged.mg", mark)
	measure("new group", func() { p.write(group+"/agent.conf", confWith(mark)) }, group+"/merged.mg", mark)
	measure("removed group", func() { check.Must(p, groups.Remove(p.master.home, mark)) }, group+"/merged.mg", "")
	measure("changed list", func() { p.write("etc/lists/list", mark+":\n") }, "etc/lists/list", mark)
}

// A change costs a master and its worker about as much among many groups as among ten. The test
// counts the allocations of the whole process, so it can't run in parallel.
func TestFiles_CostOfAChangeIsFlat(t *testing.T) {
	long.Only(t, "compares costs on large trees of files")
	if testing.Short() {
		t.Skip("the race detector changes the allocations")
	}
	const many = 1100 // enough for the manifests, the history and the file states to count as large
	// A collection would empty the pools of buffers, and their refill would count as a cost.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	small, large := map[string]allocations{}, map[string]allocations{}
	t.Run("few", func(t *testing.T) {
		p := startFilePair(t, 10)
		for round := range 3 {
			p.change(round, small)
		}
	})
	// Work for each group would take at least one object, or the 120 bytes of a manifest entry.
	isFlat := func(kind string) bool {
		return large[kind].objects < small[kind].objects+many && large[kind].bytes < small[kind].bytes+120*many
	}
	p, kinds := startFilePair(t, many), slices.Sorted(maps.Keys(small))
	for round := 0; round < 30 && len(kinds) > 0; round++ { // periodic work may spoil a round
		p.change(round, large)
		kinds = slices.DeleteFunc(kinds, isFlat)
	}
	t.Logf("among 10 groups: %+v; among %d: %+v", small, many, large)
	if len(kinds) > 0 {
		t.Errorf("the cost of %q grows with the number of groups", kinds)
	}
}
