package admit

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"
)

// For any sequence of calls, Conns behaves like a model made of a map and a slice.
func TestConns_Property(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		const limit = 4
		reported := 0
		table := Conns[int]{OnLen: func(n int) { reported = n }}
		usable := map[int]bool{} // all open connections; false once evicted
		var idle []int           // idle connections, oldest first
		dropIdle := func(c int) { idle = slices.DeleteFunc(idle, func(x int) bool { return x == c }) }
		for range rapid.IntRange(1, 80).Draw(r, "steps") {
			c := rapid.IntRange(1, 6).Draw(r, "conn")
			_, open := usable[c]
			switch step := rapid.SampledFrom([]string{"add", "remove", "idle", "busy", "evict"}).Draw(r, "step"); {
			case step == "add" && !open:
				if added := table.Add(c, limit); added != (len(usable) < limit) {
					r.Fatalf("Add returned %t with %d connections", added, len(usable))
				} else if added {
					usable[c], idle = true, append(idle, c)
				}
			case step == "remove":
				table.Remove(c)
				delete(usable, c)
				dropIdle(c)
			case step == "idle":
				table.MarkIdle(c)
				dropIdle(c)
				if usable[c] {
					idle = append(idle, c)
				}
			case step == "busy":
				if got := table.MarkBusy(c); got != usable[c] {
					r.Fatalf("MarkBusy returned %t", got)
				}
				dropIdle(c)
			case step == "evict":
				i := slices.IndexFunc(idle, func(x int) bool { return x >= c })
				got, ok := table.Evict(func(x int, _ time.Time) bool { return x >= c })
				if ok != (i >= 0) || ok && got != idle[i] {
					r.Fatalf("Evict of %d or above returned %d, %t; idle: %v", c, got, ok, idle)
				}
				if ok {
					usable[got] = false
					dropIdle(got)
				}
			}
			if n := len(usable); table.Len() != n || len(table.All()) != n || reported != n {
				r.Fatalf("Len is %d, All is %v, OnLen received %d; want %d connections", table.Len(), table.All(), reported, n)
			}
		}
	})
}

func TestConns_IdleSince(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table Conns[string]
		table.Add("a", 2)
		table.Add("b", 2)
		time.Sleep(time.Minute) // on the fake clock
		table.MarkIdle("a")
		idleLong := func(_ string, since time.Time) bool { return time.Since(since) >= time.Minute }
		for _, want := range []string{"b", ""} {
			if got, _ := table.Evict(idleLong); got != want {
				t.Errorf("evicted %q, want %q", got, want)
			}
		}
		if got, _ := table.Evict(nil); got != "a" {
			t.Errorf("evicted %q without a filter, want a", got)
		}
	})
}
