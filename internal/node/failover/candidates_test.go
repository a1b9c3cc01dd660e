package failover

import (
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestBackoff_DoublesUpToAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			b     backoff
			calls []int
		)
		for minute := range 200 {
			if err := b.try(func() error { calls = append(calls, minute); return io.EOF }); !errors.Is(err, io.EOF) {
				t.Fatalf("minute %d: got %v, want the last failure", minute, err)
			}
			time.Sleep(time.Minute)
		}
		if want := []int{0, 1, 3, 7, 15, 31, 63, 123, 183}; !slices.Equal(calls, want) {
			t.Errorf("called in the minutes %v, want %v", calls, want)
		}
	})
}
