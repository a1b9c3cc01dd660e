package backup

import (
	"archive/tar"
	"context"
	"errors"
	"io"

	"testudo/internal/ops/daymerge"
)

// planDays compares the home's alerts with the archive's.
func (r *restorer) planDays() (err error) {
	files := map[string]daymerge.File{}
	for name, e := range r.archive.entries {
		isForMerge := isAlertFile(name) || daymerge.NeedsText(name)
		if !e.isDir && r.archive.Kind.isContent(name) && isForMerge {
			files[name] = daymerge.File{Size: e.size, Sum: e.sum, Text: e.text}
		}
	}
	source := daymerge.Backup{Files: files, Made: r.archive.Made, IsSameDisk: r.IsSameDisk}
	r.days, err = daymerge.Plan(r.forNode, source)
	return err
}

// receiveDays unpacks the files that the merge needs, and rewinds the archive.
func (r *restorer) receiveDays(ctx context.Context, archive io.ReadSeeker) error {
	if len(r.days.Needed) == 0 {
		return nil
	}
	err := eachMember(ctx, archive, func(name string, _ *tar.Header, data io.Reader) error {
		if _, isNeeded := r.days.Needed[name]; isNeeded {
			return r.days.Receive(name, data)
		}
		return nil
	})
	if err != nil {
		return err
	}
	_, err = archive.Seek(0, io.SeekStart)
	return err
}

// stageDays prepares the merge, and keeps copies of all files that the restore replaces.
func (r *restorer) stageDays(ctx context.Context) error {
	if err := r.days.Prepare(ctx); err != nil {
		return err
	}
	r.Outcome = r.days.Outcome
	r.replaced = append(r.replaced, r.days.Replaced...)
	if err := r.checkSpace(nil); err != nil {
		return err
	}
	return r.keepOld(ctx)
}

// discard deletes the files of a restore that has failed before its first change.
func (r *restorer) discard() error {
	err := daymerge.Finish(r.root)
	if r.KeptIn != "" {
		err = errors.Join(err, r.root.RemoveAll(r.KeptIn))
	}
	return err
}

// MergeSetAside merges the alerts that Testudo before 0.4 has restored beside the home's own, where
// no search reads them. The caller holds the home's lock, and hasn't opened the files of alerts.
func MergeSetAside(ctx context.Context, dir string) (Result, error) {
	r, err := new(Contents).newRestorer(Target{Dir: dir})
	if err != nil {
		return Result{}, err
	}
	defer r.root.Close()
	if err := daymerge.Finish(r.root); err != nil || !daymerge.HasSetAside(r.root) {
		return Result{}, err
	}
	if err := r.planDays(); err != nil {
		return Result{}, err
	}
	if err := r.stageDays(ctx); err != nil {
		return Result{}, errors.Join(err, r.discard())
	}
	return r.Result, r.days.Commit()
}
