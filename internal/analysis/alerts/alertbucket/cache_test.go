package alertbucket

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/objectstore"
)

func TestCache_KeepsTheRecentlyUsedWithinItsBound(t *testing.T) {
	c := newCache(100 << 10)
	asked := 0
	get := func(name string, size int) {
		c.get(request{snapshot: 1, name: name}, func() answer {
			asked++
			return answer{data: make([]byte, size)}
		})
	}
	for i := range 200 {
		get("used", 1<<10)
		get(fmt.Sprint(i), 1<<10)
	}
	get("huge", c.limit)
	get("used", 1<<10)
	if asked != 202 || c.bytes > c.limit {
		t.Errorf("%d requests, and %d bytes", asked, c.bytes)
	}
	c.trim(time.Now().Add(time.Second))
	if c.bytes != 0 || len(c.byRequest) != 0 {
		t.Errorf("after trimming: %d bytes in %d entries", c.bytes, len(c.byRequest))
	}
}

func TestCache_RemembersOnlyTheFailuresOfOneObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for failure, want := range map[error]int{objectstore.ErrNotFound: 2, context.Canceled: 3} {
			c := newCache(1 << 20)
			asked := 0
			for _, pause := range []time.Duration{0, time.Second, failureTime} {
				time.Sleep(pause)
				c.get(request{snapshot: 1}, func() answer {
					asked++
					return answer{err: failure}
				})
			}
			if asked != want {
				t.Errorf("%v: %d requests, want %d", failure, asked, want)
			}
		}
	})
}
