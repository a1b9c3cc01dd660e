package alertwriter

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/statefile"
)

// openDay opens f's file for the day on which now falls. Normally it appends to that day's
// highest-numbered file. It starts a new file if that file is finished, or if the date has gone
// back. It saves the dayfile.Order first, so that no reader misses or repeats a file.
func (w *Writer) openDay(f *file, now time.Time) error {
	dir := filepath.Join(w.o.Dir, f.folder.name)
	files := f.series.Files(dir)
	order, err := f.series.Order(dir)
	if err != nil {
		return err
	}
	previous := linkedFile(f, dir, files)
	// A restore removes the link. Continue after the last file then, because readers advance to it.
	if previous == (dayfile.ID{}) && len(files) > 0 {
		previous = slices.MaxFunc(files, order.Compare)
	}
	isSigned := exists(w.path(f, now, 0) + ".sum")

	next := w.idOf(now, 0)
	for _, id := range files { // a retention may have deleted the first ones
		if id.Day == next.Day {
			next.Number = max(next.Number, id.Number)
		}
	}
	if w.isFinished(w.path(f, now, next.Number), isSigned) || order.Compare(next, previous) < 0 {
		next.Number++
	}
	for order.Mentions(next) && next != previous { // a reader may still be in a deleted file of that name
		next.Number++
	}

	if next == previous {
		return w.openFile(f, now, next.Number)
	}
	if changed := order.Then(previous, next, files, isSigned); !changed.Equal(order) {
		if err := saveOrder(f.series, dir, changed); err != nil {
			return err
		}
	}
	return w.openFile(f, now, next.Number)
}

// isFinished reports whether a file exceeds Options.MaxSize, or is signed or compressed.
func (w *Writer) isFinished(path string, isDaySigned bool) bool {
	info, err := os.Lstat(path)
	isTooLarge := err == nil && w.o.MaxSize > 0 && info.Size() > w.o.MaxSize
	isSigned := err == nil && isDaySigned
	return isTooLarge || isSigned || exists(path+".gz")
}

// linkedFile returns the day file that f's hard link names, which is the file that was written last.
// It returns the zero ID if there is none. It sorts files in place.
func linkedFile(f *file, dir string, files []dayfile.ID) dayfile.ID {
	link, err := os.Stat(filepath.Join(dir, f.link))
	if err != nil {
		return dayfile.ID{}
	}
	slices.SortFunc(files, dayfile.ID.Compare)
	for _, id := range slices.Backward(files) {
		info, err := os.Stat(filepath.Join(dir, f.series.Name(id)))
		if err == nil && os.SameFile(link, info) {
			return id
		}
	}
	return dayfile.ID{}
}

func saveOrder(s dayfile.Series, dir string, order dayfile.Order) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return statefile.Save(root, s.OrderFile(), order)
}
