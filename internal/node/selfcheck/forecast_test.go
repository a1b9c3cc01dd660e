package selfcheck

import (
	"testing"
	"time"

	"testudo/internal/installation/diskreserve"
)

func TestDaysLeft(t *testing.T) {
	const gib = 1 << 30
	for _, tc := range []struct {
		name      string
		free, own int64
		others    []int64 // a sample each day
		want      diskreserve.Days
	}{
		{"no growth", 50 * gib, 0, nil, diskreserve.MaxDays},
		{"two weeks", 15 * gib, gib, nil, 14},
		{"the reserve doesn't count", 14 * gib, gib, nil, 13},
		{"only the reserve", gib / 8, 0, nil, 0},
		{"another program grows", 21 * gib, gib, []int64{0, gib, 2 * gib}, 10},
		{"one large copy", 21 * gib, gib, []int64{0, 0, 30 * gib}, 20},
	} {
		var f forecaster
		for day, bytes := range tc.others {
			f.addSample(1, sample{time.Time{}.AddDate(0, 0, day), bytes})
		}
		d := Disk{Dir: ".", Bytes: Room{tc.free, 100 * gib}}
		d.Lasts = daysLeft(diskreserve.Space(d.Bytes), func(days float64) int64 { return tc.own * int64(days) }, steadyGrowth(f.samples[1]))
		if found := d.Conditions(); *d.Lasts != tc.want || (len(found) == 1) != (tc.want < 14) {
			t.Errorf("%s: it lasts %s, want %s; the conditions are %v", tc.name, *d.Lasts, tc.want, found)
		}
	}
}

func TestDisk_SaysWhenOnlyTheReserveIsLeft(t *testing.T) {
	for free, want := range map[int64]string{
		5 << 20: "The file system of the home has 5.0 MiB of 100.0 MiB left. That is only the node's reserve.",
		6 << 20: "The file system of the home has 6.0 MiB of 100.0 MiB left. It lasts less than 1 day.",
	} {
		disk := Disk{Dir: ".", Bytes: Room{Free: free, Total: 100 << 20}, Lasts: new(diskreserve.Days)}
		if got := disk.String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
