package lifecycle

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleep(t *testing.T) {
	for _, tc := range []struct {
		name           string
		timeout, sleep time.Duration
		want           bool
	}{
		{"full duration", time.Hour, time.Second, true},
		{"context ends first", time.Second, time.Hour, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tc.timeout)
				defer cancel()
				began := time.Now()
				if got := Sleep(ctx, tc.sleep); got != tc.want || time.Since(began) != time.Second {
					t.Errorf("got %v after %v, want %v after 1s", got, time.Since(began), tc.want)
				}
			})
		})
	}
}

func TestTick_CoincidesWheneverItStarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now() // a whole second
		time.Sleep(30 * time.Millisecond)
		slow := Tick(time.Second)
		for i := range 4 {
			time.Sleep(70 * time.Millisecond)
			if want := time.Duration(i+1) * 250 * time.Millisecond; !WaitTick(t.Context(), 250*time.Millisecond) || time.Since(began) != want {
				t.Errorf("woke after %v, want %v", time.Since(began), want)
			}
		}
		if at := <-slow; at.Sub(began) != time.Second {
			t.Errorf("ticked after %v, want 1s", at.Sub(began))
		}
	})
}

func TestAligned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const ms = time.Millisecond
		for _, c := range []struct{ step, pause, want time.Duration }{
			{300 * ms, 5000 * ms, 4700 * ms}, {300 * ms, 1000 * ms, 1400 * ms}, {0, 250 * ms, 250 * ms}, {0, 0, 0},
		} {
			time.Sleep(c.step)
			if got := Aligned(c.pause); got != c.want {
				t.Errorf("Aligned(%v) = %v, want %v", c.pause, got, c.want)
			}
		}
	})
}
