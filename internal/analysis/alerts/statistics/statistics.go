// Package statistics counts events by hour. It writes the totals in stats/totals and
// the averages in stats/hourly-average and stats/weekly-average, and detects hours with
// far more events than usual.
package statistics

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/event"
)

// Options configures the statistics.
type Options struct {
	Dir string // the installation's stats directory

	Averages    bool // learn the hourly averages; set unless <stats> is 0
	MaxDiff     int  // analysisd.stats_maxdiff
	MinDiff     int  // analysisd.stats_mindiff
	PercentDiff int  // analysisd.stats_percent_diff

	Zone *time.Location // time zone for hours and days; nil means local time
	Log  *slog.Logger   // nil disables logging
}

// Rules provides the hit counts of the rules.
type Rules interface {
	// Hits calls yield for each rule that fired since ResetHits.
	Hits(yield func(rule *event.Rule, hits int) bool)
	ResetHits()
}

// maxDaily is the maximum number of alerts about excessive events per day.
const maxDaily = 3

// Statistics counts events. It is safe for concurrent use.
type Statistics struct {
	o Options

	events   atomic.Int64 // events in this hour that reached the rules
	limit    atomic.Int64 // number of events above which this hour is excessive
	consumed atomic.Int64 // events in this hour that didn't reach the rules
	syscheck atomic.Int64
	firewall atomic.Int64

	mu       sync.Mutex
	now      time.Time // arrival time of the latest event, which serves as the clock
	hours    [24]int64 // events in each completed hour of this day
	averages averages
	daily    int // number of alerts raised today about hours with too many events
	failing  bool
}

// Open reads the saved averages of events per hour, and starts counting events. The
// parameter now determines the current hour.
func Open(o Options, now time.Time) (*Statistics, error) {
	if o.Zone == nil {
		o.Zone = time.Local
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	s := &Statistics{o: o, now: now.In(o.Zone)}
	root, err := s.openDir()
	if err != nil {
		return nil, fmt.Errorf("open statistics: %w", err)
	}
	defer root.Close()
	if o.Averages {
		s.averages = readAverages(root)
	}
	s.setLimit()
	return s, nil
}

// CountConsumed counts an event that a built-in decoder handled completely, so that it
// doesn't reach the rules. The kind is the first byte of the event's message.
func (s *Statistics) CountConsumed(kind byte) {
	s.consumed.Add(1)
	if kind == kindSyscheck {
		s.syscheck.Add(1)
	}
}

const kindSyscheck = '8'

// Count counts an event that reaches the rules. If this hour has far more events than
// usual, it returns the text for an alert, at most once per hour.
func (s *Statistics) Count(e *event.Event) (excess string) {
	if e.Kind == kindSyscheck {
		s.syscheck.Add(1)
	}
	if e.IsFirewall() {
		s.firewall.Add(1)
	}
	if n := s.events.Add(1); n > s.limit.Load() {
		return s.excess(n)
	}
	return ""
}

// CountDropped counts an incomplete firewall event, which the rules don't see.
func (s *Statistics) CountDropped() {
	s.consumed.Add(1)
	s.firewall.Add(1)
}

func (s *Statistics) excess(events int64) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if events <= s.limit.Load() {
		return "" // another goroutine has already raised the alert
	}
	s.limit.Store(math.MaxInt64)
	s.daily++
	hour := s.now.Hour()
	return fmt.Sprintf("The average number of logs between %d:00 and %d:00 is %d. We reached %d.",
		hour, hour+1, s.averages.hourly[hour], events)
}

// setLimit computes the event limit for the current hour.
func (s *Statistics) setLimit() {
	limit := int64(math.MaxInt64)
	usual := s.averages.hourly[s.now.Hour()]
	if s.averages.days > 2 && usual > 0 && s.daily < maxDaily {
		diff := usual*int64(s.o.PercentDiff)/100 + 1
		limit = usual + min(max(diff, int64(s.o.MinDiff)), int64(s.o.MaxDiff))
	}
	s.limit.Store(limit)
}

// Advance takes the arrival time of the latest event. If a new hour has begun, it
// writes the totals of the old hour and resets the rules' hit counts. If a new day has
// begun, it also updates the averages. Call it once a second.
func (s *Statistics) Advance(now time.Time, rules Rules) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now = now.In(s.o.Zone)
	newDay := now.YearDay() != s.now.YearDay() || now.Year() != s.now.Year()
	if !newDay && now.Hour() == s.now.Hour() {
		return
	}
	events := s.events.Swap(0)
	s.hours[s.now.Hour()] += events
	text := s.hourText(events, rules)
	if newDay && s.o.Averages {
		text = append(text, dayText(s.hours)...)
		s.averages.learn(s.now.Weekday(), s.hours, s.daily >= maxDaily)
	}
	err := s.save(text, newDay && s.o.Averages)
	if err != nil && !s.failing {
		s.o.Log.Error("Can't write statistics; the numbers of this hour are lost.", "err", err)
	}
	s.failing = err != nil
	if newDay {
		s.hours, s.daily = [24]int64{}, 0
	}
	s.now = now
	s.setLimit()
}

// save appends text to the day's totals file. If averages is set, it also writes the
// averages.
func (s *Statistics) save(text []byte, averages bool) error {
	root, err := s.openDir()
	if err != nil {
		return err
	}
	defer root.Close()
	err = s.appendTotals(root, text)
	if averages {
		err = errors.Join(err, s.writeAverages(root))
	}
	return err
}

// openDir opens the statistics directory, creating it if necessary.
func (s *Statistics) openDir() (*os.Root, error) {
	root, err := os.OpenRoot(s.o.Dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return root, err
	}
	parent, err := os.OpenRoot(filepath.Dir(s.o.Dir))
	if err != nil {
		return nil, err
	}
	defer parent.Close()
	if err := s.makeDirs(parent, filepath.Base(s.o.Dir)); err != nil {
		return nil, err
	}
	return parent.OpenRoot(filepath.Base(s.o.Dir))
}
