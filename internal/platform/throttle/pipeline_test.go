package throttle

import (
	"errors"
	"io"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestPipeline_KeepsTheOrderOnHalfOfTheProcessors(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(8))
	errBroken := errors.New("broken")
	for broken, wantErr := range map[int]error{-1: nil, 5: errBroken} {
		synctest.Test(t, func(t *testing.T) {
			want := []int{0, 1, 2, 3, 4, 5, 6, 7, 8}
			count := 0
			start := time.Now()
			next := func(item *int) error {
				if count == len(want) {
					return io.EOF
				}
				*item = count
				count++
				return nil
			}
			work := func(item *int) error {
				time.Sleep(time.Second - time.Duration(*item)) // later items overtake earlier ones
				return nil
			}
			var got []int
			collect := func(item *int) error {
				if *item == broken {
					return errBroken
				}
				got = append(got, *item)
				return nil
			}
			err := Pipeline(t.Context(), nil, next, Stage[int]{Do: work, IsParallel: true}, Stage[int]{Do: collect})
			if wantErr != nil {
				want = want[:broken]
			}
			if !errors.Is(err, wantErr) || !slices.Equal(got, want) || time.Since(start) > 3*time.Second {
				t.Errorf("got %v and %v after %v", got, err, time.Since(start))
			}
		})
	}
}

func TestPipeline_UpkeepKeepsAnEighthUnderFullLoad(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(16))
	synctest.Test(t, func(t *testing.T) {
		const step, length = 5 * time.Millisecond, 20 * time.Second
		start := time.Now()
		worked := time.Duration(0)
		next := func(*int) error {
			if time.Since(start) >= length {
				return io.EOF
			}
			worked += step
			return nil
		}
		work := func(*int) error {
			time.Sleep(step)
			return nil
		}
		p := &Pacer{Priority: Upkeep, Analysis: func() time.Duration { return 16 * time.Since(start) }}
		err := Pipeline(t.Context(), p, next, Stage[int]{Do: work, IsParallel: true})
		if processors := worked.Seconds() / length.Seconds(); err != nil || processors < 1.9 || processors > 2.1 {
			t.Errorf("the work got %.2f of 16 processors: %v", processors, err)
		}
	})
}
