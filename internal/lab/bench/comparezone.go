package bench

import (
	"encoding/binary"
	"fmt"
	"time"
)

// longestDay bounds the time until a zone's midnight.
const longestDay = 12 * time.Hour

// zone is a time zone that makes a manager begin its nightly work at a chosen time.
type zone struct {
	midnight time.Time
	offset   time.Duration // east of UTC, in whole seconds
}

// zoneWithMidnight returns a zone in which a day ends at t, rounded to a second.
func zoneWithMidnight(t time.Time) zone {
	t = t.Round(time.Second)
	return zone{t, t.Round(24 * time.Hour).Sub(t)}
}

// until returns the zone in which the same date ends at t instead.
func (z zone) until(t time.Time) zone {
	t = t.Round(time.Second)
	return zone{t, z.offset - t.Sub(z.midnight)}
}

// lastSecond returns the local time just before midnight.
func (z zone) lastSecond() time.Time {
	return z.midnight.Add(-time.Second).In(time.FixedZone("LAB", int(z.offset.Seconds())))
}

// posix returns the value of TZ for a C program. POSIX counts westwards.
func (z zone) posix() string {
	sign := "+"
	if z.offset > 0 {
		sign = "-"
	}
	seconds := int(z.offset.Abs().Seconds())
	return fmt.Sprintf("LAB%s%d:%02d:%02d", sign, seconds/3600, seconds/60%60, seconds%60)
}

// file returns the zone in the format TZif, because for a Go program TZ must name a file.
func (z zone) file() []byte {
	const name = "LAB\x00"
	data := append([]byte("TZif"), make([]byte, 16+4*4)...) // version 1, without transitions or leap seconds
	data = binary.BigEndian.AppendUint32(data, 1)           // one type of local time
	data = binary.BigEndian.AppendUint32(data, uint32(len(name)))
	data = binary.BigEndian.AppendUint32(data, uint32(z.offset/time.Second))
	data = append(data, 0, 0) // no summer time; the position of the name
	return append(data, name...)
}
