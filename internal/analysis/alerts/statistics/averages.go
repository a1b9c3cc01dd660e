package statistics

import (
	"errors"
	"os"
	"path"
	"strconv"
	"strings"
	"time"

	"testudo/internal/platform/atomicfile"
)

// averages holds the average number of events for each hour. The average is 0 for an hour
// that has never had events.
type averages struct {
	days   int64 // number of days that the averages are based on
	hourly [24]int64
	weekly [7][24]int64
}

const (
	hourlyDir = "hourly-average"
	weeklyDir = "weekly-average"

	// daysFile is the file that stores how many days the averages are based on. The files
	// "0" to "23" beside it store the hourly averages. In the weekly directories daysFile
	// always holds 0, because Wazuh never updates it there.
	daysFile = "24"

	maxWeight = 7 // maximum weight of the old average, relative to a new day
)

// learn adds a day's hourly event counts to the averages. Set excessive if the day
// reached the limit of maxDaily alerts about unusually many events. Such a day gets
// more weight, so that the averages catch up faster.
func (a *averages) learn(day time.Weekday, hours [24]int64, excessive bool) {
	a.days++
	for hour, n := range hours {
		if n == 0 {
			continue
		}
		a.hourly[hour] = average(a.hourly[hour], n, min(a.days, maxWeight), excessive)
		a.weekly[day][hour] = average(a.weekly[day][hour], n, 1, excessive)
	}
}

func average(old, today, weight int64, excessive bool) int64 {
	switch {
	case old == 0:
		return today + 20
	case excessive:
		return (3*today+weight*old)/(weight+3) + 25
	}
	return (today+weight*old)/(weight+1) + 5
}

// readAverages reads the averages. A missing or invalid file counts as 0.
func readAverages(root *os.Root) (a averages) {
	a.days = readNumber(root, path.Join(hourlyDir, daysFile))
	for hour := range 24 {
		a.hourly[hour] = readNumber(root, path.Join(hourlyDir, strconv.Itoa(hour)))
		for day := range 7 {
			a.weekly[day][hour] = readNumber(root, path.Join(weeklyDir, strconv.Itoa(day), strconv.Itoa(hour)))
		}
	}
	return a
}

func readNumber(root *os.Root, name string) int64 {
	text, err := root.ReadFile(name)
	if err != nil {
		return 0
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
	if err != nil {
		return 0
	}
	return max(n, 0)
}

// writeAverages writes a file for each hour that ever had events.
func (s *Statistics) writeAverages(root *os.Root) error {
	errs := []error{
		s.makeDirs(root, hourlyDir),
		s.writeNumber(root, path.Join(hourlyDir, daysFile), s.averages.days),
	}
	for hour, n := range s.averages.hourly {
		if n > 0 {
			errs = append(errs, s.writeNumber(root, path.Join(hourlyDir, strconv.Itoa(hour)), n))
		}
	}
	for day, hours := range s.averages.weekly {
		dir := path.Join(weeklyDir, strconv.Itoa(day))
		errs = append(errs, s.makeDirs(root, dir), s.writeNumber(root, path.Join(dir, daysFile), 0))
		for hour, n := range hours {
			if n > 0 {
				errs = append(errs, s.writeNumber(root, path.Join(dir, strconv.Itoa(hour)), n))
			}
		}
	}
	return errors.Join(errs...)
}

func (s *Statistics) writeNumber(root *os.Root, name string, n int64) error {
	return atomicfile.Write(root, name, strconv.AppendInt(nil, n, 10),
		atomicfile.Options{Mode: fileMode})
}
