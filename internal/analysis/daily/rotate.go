package daily

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"time"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/openfile"
)

const (
	logMode = 0o660
	// writerGrace is how long a rotated log is left alone, so that a write in progress can
	// finish. A second is enough, because Wazuh's daemons reopen the log for each line.
	writerGrace = time.Second
)

// isLogFull reports whether a log has reached the size at which it is rotated.
func (w *worker) isLogFull() bool {
	return slices.ContainsFunc(daemonSeries, func(s series) bool {
		info, err := os.Stat(w.path(s.Current))
		return err == nil && w.isFull(info)
	})
}

func (w *worker) isFull(info fs.FileInfo) bool {
	return w.Settings.RotateMiB > 0 && info.Size() >= int64(w.Settings.RotateMiB)<<20
}

// rotateLogs rotates ossec.log and ossec.json if that is due. It then deletes the rotated
// files that have expired, and compresses the rest.
func (w *worker) rotateLogs(ctx context.Context, today time.Time) error {
	var failed failures
	for _, s := range daemonSeries {
		failed.add(w.rotate(ctx, s, today))
		days, err := w.list(s)
		failed.add(err)
		keep := w.Settings.KeepLogDays
		days, err = w.expire(ctx, days, trustedDate(w.Clock, today, keep).AddDate(0, 0, -keep))
		failed.add(err)
		for _, d := range days {
			if w.Settings.Compress && ctx.Err() == nil {
				if err = w.resolveConflicts(ctx, d); err == nil {
					err = w.compressDay(ctx, d)
				}
				failed.add(err)
			}
		}
	}
	return failed.first
}

// rotate moves the log s.Current to logs/wazuh if it has lines from an earlier day, or is
// too large.
func (w *worker) rotate(ctx context.Context, s series, today time.Time) error {
	first, info, err := firstDate(w.path(s.Current))
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		return nil
	} else if err != nil {
		return err
	}
	date := today
	wasClockAhead := first.Sub(today) > oneDay
	switch {
	case first.Before(today), wasClockAhead:
		w.Log.Info("Running daily rotation of log files.", "path", s.Current)
		if date = dateOf(info.ModTime()); !date.Before(today) {
			date = today.AddDate(0, 0, -1)
		}
	case w.isFull(info):
		w.Log.Info(fmt.Sprintf("Rotating '%s' file: Maximum size reached.", s.Current))
	default:
		return nil
	}
	name, err := w.makeRoom(s, date)
	if err != nil {
		return err
	}
	if err := os.Rename(w.path(s.Current), w.path(name)); err != nil {
		return err
	}
	w.Metrics.Add(filesTotal, 1, "rotated")
	err = w.createLog(s.Current)
	lifecycle.Sleep(ctx, writerGrace)
	return err
}

var lineDate = lazyregexp.New(`(?m)^(?:\{"timestamp":")?(\d{4}/\d\d/\d\d) `)

// firstDate returns the date of the first dated line of a log. If the log's beginning has
// no such line, it returns the date of the file's modification time.
func firstDate(path string) (time.Time, fs.FileInfo, error) {
	file, info, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return time.Time{}, nil, err
	}
	defer file.Close()
	start, err := io.ReadAll(io.LimitReader(file, 64<<10))
	if match := lineDate.FindSubmatch(start); match != nil {
		if date, err := time.Parse("2006/01/02", string(match[1])); err == nil {
			return date, info, nil
		}
	}
	return dateOf(info.ModTime()), info, err
}

// makeRoom returns the name for the next rotated file of a day. If the day already has
// Settings.DailyRotations files, it deletes the oldest and renumbers the others.
func (w *worker) makeRoom(s series, date time.Time) (name string, err error) {
	days, err := w.list(s)
	if err != nil {
		return "", err
	}
	d := &day{series: s, date: date}
	if i := slices.IndexFunc(days, func(d *day) bool { return d.date.Equal(date) }); i >= 0 {
		d = days[i]
	}
	for ; len(d.parts) >= w.Settings.DailyRotations; d.parts = d.parts[1:] {
		if err := w.removePart(d, d.parts[0]); err != nil {
			return "", err
		}
	}
	for number, p := range d.parts {
		for _, suffix := range p.suffixes() {
			if err := os.Rename(w.path(s.name(date, p.number)+suffix), w.path(s.name(date, number)+suffix)); err != nil {
				return "", err
			}
		}
	}
	name = s.name(date, len(d.parts))
	return name, w.makeMonth(path.Dir(name))
}

// createLog creates an empty log, because the API reports a missing one as an error.
func (w *worker) createLog(name string) error {
	file, err := fileowner.OpenFile(w.path(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, logMode)
	if errors.Is(err, fs.ErrExist) {
		return nil // another daemon has already created it
	} else if err != nil {
		return err
	}
	return errors.Join(file.Chmod(logMode), file.Close())
}
