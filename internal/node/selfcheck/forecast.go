package selfcheck

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"testudo/internal/analysis/daily"
	"testudo/internal/installation/config"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// diskFilling means that the file system of a directory will be full within 14 days
// (docs/disk.md#see-how-long-the-disk-lasts).
var diskFilling = status.Declaration{
	Name:     "disk-filling:",
	Subject:  "DIRECTORY",
	Severity: status.Warning,
	Title:    "The disk lasts less than two weeks",
}

const (
	fewDays = 14

	// The pause between scans of the dated files, as a multiple of a scan's duration.
	leastRest   = 20
	routineRest = 20_000

	// The space that other files take is sampled every hour, for a week.
	sampleInterval = time.Hour
	maxSamples     = 7 * 24
)

// sample is the used space of a disk, without the node's dated files.
type sample struct {
	at    time.Time
	bytes int64
}

// perDay returns the growth since an earlier sample.
func (s sample) perDay(earlier sample) float64 {
	return float64(s.bytes-earlier.bytes) / s.at.Sub(earlier.at).Hours() * 24
}

// steadyGrowth returns the bytes a day that both halves of the samples show. So one large copy
// isn't taken for a trend.
func steadyGrowth(samples []sample) float64 {
	if len(samples) < 3 {
		return 0
	}
	first := samples[0]
	middle := samples[len(samples)/2]
	last := samples[len(samples)-1]
	return max(0, min(middle.perDay(first), last.perDay(middle)))
}

// forecaster estimates how long the disks of a node will last. The zero value is ready to use.
type forecaster struct {
	growth   map[uint64]daily.Growth
	measured time.Time
	cost     time.Duration // duration of the last measurement
	samples  map[uint64][]sample
}

// disks returns the disks of a home with their forecasts. It looks at the dated files again if the
// last look is older than maxAge.
func (f *forecaster) disks(cfg *config.Config, maxAge time.Duration) []Disk {
	now := time.Now()
	// Scanning years of files is slow, so a routine scan may wait for up to 10*maxAge.
	routinePause := min(routineRest*f.cost, 10*maxAge)
	pause := max(maxAge, leastRest*f.cost, routinePause)
	isDue := now.Sub(f.measured) >= pause
	if isDue {
		f.growth = daily.MeasureGrowth(cfg, now)
		f.measured = now
		f.cost = time.Since(now)
	}
	disks := listDisks(cfg.Home)
	for i := range disks {
		d := &disks[i]
		growth := f.growth[d.device]
		if isDue {
			f.addSample(d.device, sample{now, d.Bytes.Total - d.Bytes.Free - growth.Stored})
		}
		d.Stored = growth.Stored
		d.Lasts = daysLeft(diskreserve.Space(d.Bytes), growth.After, steadyGrowth(f.samples[d.device]))
	}
	return disks
}

func (f *forecaster) addSample(device uint64, s sample) {
	known := f.samples[device]
	if len(known) > 0 && s.at.Sub(known[len(known)-1].at) < sampleInterval {
		return
	}
	if len(known) == maxSamples {
		known = slices.Delete(known, 0, 1)
	}
	if f.samples == nil {
		f.samples = map[uint64][]sample{}
	}
	f.samples[device] = append(known, s)
}

// daysLeft returns the whole days until only the reserve is left, or nil if the space is unknown.
func daysLeft(space diskreserve.Space, ownGrowth func(days float64) int64, otherPerDay float64) *diskreserve.Days {
	if space.Total == 0 {
		return nil
	}
	fillsNextDay := func(passed int) bool {
		days := float64(passed + 1)
		growth := ownGrowth(days) + int64(otherPerDay*days)
		return space.Room() <= 0 || growth > space.Room()
	}
	left := diskreserve.Days(sort.Search(int(diskreserve.MaxDays), fillsNextDay))
	return &left
}

// Disks returns each file system of a home once.
func Disks(cfg *config.Config) []Disk { return new(forecaster).disks(cfg, 0) }

// remedy says how to get more space on the disk.
func (d Disk) remedy() string {
	const suggestedPercent = 80 // of the space that alerts could take
	available := d.Stored + diskreserve.Space(d.Bytes).Room()
	fitting := available * suggestedPercent / max(d.Bytes.Total, 1)
	used := d.Bytes.Total - d.Bytes.Free
	isNegligible := d.Stored*100 < used
	if isNegligible || fitting < 1 {
		return freeSpace
	}
	return fmt.Sprintf("Alerts and archives take %s. "+
		"Enlarge the disk, or set %s to at most %d%% and run 'testudo reload'; that deletes the oldest.",
		terminal.Size(d.Stored), config.MaxSizeSetting, fitting)
}

// Forecast says how long the disks of a running node will last.
type Forecast struct {
	Days *diskreserve.Days `json:"disk_days,omitempty"` // forecast of the disk that fills first; nil if unknown
}

func forecastOf(disks []Disk) (f Forecast) {
	for _, d := range disks {
		if d.Lasts != nil && (f.Days == nil || *d.Lasts < *f.Days) {
			f.Days = d.Lasts
		}
	}
	return f
}

// DiskDays implements health.Forecaster.
func (f Forecast) DiskDays() *diskreserve.Days { return f.Days }

// Measure implements status.Measurer.
func (f Forecast) Measure(m status.Samples) {
	if f.Days != nil {
		m.Gauge("disk_left_seconds",
			"Estimated time until the node's first disk is full, in whole days; at most 1,000 days.",
			float64(*f.Days)*24*3600)
	}
}
