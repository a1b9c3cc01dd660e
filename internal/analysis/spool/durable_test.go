package spool

import (
	"runtime"
	"strings"
	"sync"
	"testing"

	"testudo/internal/testkit/check"
)

func TestSync_CallersShareOne(t *testing.T) {
	r := newRig(t, 4<<20)
	before := r.syncs.begun
	const callers = 50
	var added, synced sync.WaitGroup
	added.Add(callers)
	r.maintaining.Lock() // a sync is under way
	for range callers {
		synced.Go(func() {
			check.Must(t, r.SyncAfter(func() error {
				defer added.Done()
				return r.Add(t.Context(), []byte("a 1"))
			}))
		})
	}
	added.Wait()
	check.Eventually(t, "all callers wait", func() bool { return goroutinesIn("(*Spool).Sync(") == callers })
	r.maintaining.Unlock()
	synced.Wait()
	if syncs := r.syncs.begun - before; syncs != 1 || r.segments[0].isDirty {
		t.Errorf("got %d syncs", syncs)
	}
}

// goroutinesIn counts the goroutines that wait for a mutex within a function.
func goroutinesIn(function string) (count int) {
	stacks := make([]byte, 1<<20)
	for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		if strings.Contains(stack, "[sync.Mutex.Lock") && strings.Contains(stack, function) {
			count++
		}
	}
	return count
}

func TestSyncAfter_LearnsOfAnotherCallersFailure(t *testing.T) {
	r := newRig(t, 4<<20)
	err := r.SyncAfter(func() error {
		r.add("a 1")
		file := r.mark.file
		r.mark.file = unsyncable(t)
		r.Maintain()
		r.mark.file = file
		return nil
	})
	if all := r.o.Health.All(); err == nil || len(all) != 1 || all[0].Name != notSynced.Name {
		t.Errorf("got %v, and the conditions %+v", err, all)
	}
	r.Maintain()
	if err := r.SyncAfter(func() error { return nil }); err != nil || len(r.o.Health.All()) > 0 {
		t.Errorf("got %v, and the conditions %+v", err, r.o.Health.All())
	}
}
