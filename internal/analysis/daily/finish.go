package daily

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"syscall"
	"time"
)

// finishDays deletes, signs and compresses the past days of the analysis's files. It
// deletes first, because that may free the space that the other steps need.
func (w *worker) finishDays(ctx context.Context, today time.Time) error {
	var failed failures
	failed.add(w.beginNotices(ctx))
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for _, s := range analysisSeries {
		_, err := w.list(s) // it deletes temporary files
		failed.add(err)
	}

	st, _ := w.takeStock(today) // finishAndFit returns the error
	w.reportWaiting(st, today)
	ageing := st.ageing(w.Retention, today, !w.Settings.Sign, w.Clock)
	_, err := w.retain(ctx, ageing, today, false)
	failed.add(err)
	w.publishNotices() // the compression may take hours

	st, err = w.finishAndFit(ctx, today)
	failed.add(err)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	failed.add(w.endNotices())

	if w.Settings.Compress && failed.first == nil && !w.blocksCut.Equal(today) {
		for _, l := range st {
			w.cutIntoBlocks(ctx, l.past)
		}
		w.blocksCut = today
	}
	if slices.ContainsFunc(st, func(l *listing) bool { return l.isLate }) {
		failed.add(errStillOpen)
	}
	return failed.first
}

// needsRound reports whether finishDays must run again on the same day. While a warning is raised,
// rounds follow each other closely, so that it ends with its cause.
func (w *worker) needsRound() bool {
	return w.hasGrown() || len(w.retention.last.files) > 0 || w.retention.isWaiting
}

// linked returns the day file that the analysis is writing, by way of the hard link
// s.Current. It returns nil if the link is missing or unused.
func (w *worker) linked(s series) fs.FileInfo {
	info, err := os.Stat(w.path(s.Current))
	if err != nil || w.isUnused(s) {
		return nil
	}
	return info
}

func (w *worker) isUnused(s series) bool { return slices.Contains(w.Unused, path.Base(s.Current)) }

// openDay returns the day to which the analysis may still append: the day whose file the
// hard link s.Current points at. Earlier files are complete, because the analysis finishes
// a file before it moves the link. If the link matches no file, openDay returns the newest
// day, unless that is already compressed.
func (w *worker) openDay(s series, days []*day) (date time.Time, ok bool) {
	if len(days) == 0 || w.isUnused(s) {
		return date, false
	}
	if link := w.linked(s); link != nil {
		for _, d := range slices.Backward(days) {
			for _, name := range d.names() {
				if info, err := os.Stat(w.path(name)); err == nil && os.SameFile(link, info) {
					return d.date, true
				}
			}
		}
	}
	newest := days[len(days)-1]
	return newest.date, newest.hasPlain()
}

// finishSeries signs and compresses days, oldest first. It skips a day that fails. On a
// full disk it stops compressing. If there isn't even space for a checksum file, it returns
// at once, because each checksum file must be written after the previous day's.
func (w *worker) finishSeries(ctx context.Context, days []*day) error {
	var (
		failed   failures
		previous *day
	)
	compress := w.Settings.Compress
	for _, d := range days {
		err := w.resolveConflicts(ctx, d)
		isUsual := w.Settings.Sign && compress && !d.signed && len(d.parts) == 1 && d.hasPlain()
		if err == nil && isUsual {
			// After any other failure, the next steps do what is left, and report why they can't.
			if failure := w.signAndCompress(ctx, d, previous); errors.Is(failure, errChanged) {
				err = fmt.Errorf("compress %s: %w", d.name(d.date, 0), failure)
			}
		}
		// Don't sign a day that was already compressed without a checksum: a late checksum
		// would hide any change made in the meantime.
		if err == nil && w.Settings.Sign && !d.signed && (d.hasPlain() || len(d.parts) == 0) {
			if err = w.sign(ctx, d, previous); err != nil {
				err = fmt.Errorf("sign %s: %w", d.name(d.date, 0), err)
			}
		}
		if isDiskFull(err) || ctx.Err() != nil {
			return err
		}
		if d.signed {
			previous = d
		}
		if err == nil && compress {
			err = w.compressDay(ctx, d)
			compress = !isDiskFull(err)
		}
		failed.add(err)
	}
	return failed.first
}

func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
