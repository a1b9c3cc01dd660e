package daymerge

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

const (
	// TempPrefix begins the names of this package's temporary files.
	TempPrefix   = ".testudo-merge-"
	sourcePrefix = TempPrefix + "from-" // a copy of a backup's file
	stagedPrefix = TempPrefix + "to-"   // the next content of a file

	// commitMark exists while the staged files are renamed. They change together, even across a crash.
	commitMark = layout.DatabaseBackupDir + "/merge-committed"
)

func withPrefix(prefix, name string) string { return path.Join(path.Dir(name), prefix+path.Base(name)) }

func (m *Merge) write(name string, content io.Reader) error {
	if err := atomicfile.MakeDirs(m.home, path.Dir(name), 0o750); err != nil {
		return err
	}
	_, err := atomicfile.WriteFrom(m.home, name, content, atomicfile.Options{Mode: 0o640, Sync: true})
	return err
}

func (m *Merge) stage(name string, content io.Reader) error {
	m.hasStaged = true
	return m.write(withPrefix(stagedPrefix, name), content)
}

// Commit puts the prepared files in place. If it is interrupted, Finish completes it.
func (m *Merge) Commit() error {
	if err := m.removeLinks(); err != nil {
		return err
	}
	if m.hasStaged {
		if err := m.write(commitMark, strings.NewReader("")); err != nil {
			return err
		}
	}
	if err := Finish(m.home); err != nil {
		return err
	}
	for _, name := range m.aside { // after a crash, the next merge finds nothing new in them
		if err := m.home.Remove(name); err != nil {
			return err
		}
	}
	return nil
}

// removeLinks deletes links such as alerts.json if files are added. An added file may sort after the linked
// one. Without a link, the analysis continues after the last file, so destinations never get ahead of it.
func (m *Merge) removeLinks() error {
	if !slices.ContainsFunc(m.arrivals, func(a forward.Arrival) bool { return a.Kind == forward.Added }) {
		return nil
	}
	for _, s := range allSeries {
		if err := removeLink(m.home, s); err != nil {
			return err
		}
	}
	return nil
}

// removeLink deletes s.Current if it is a hard link to a day's file.
func removeLink(home confine.Dir, s dayfile.Series) error {
	link, err := home.Lstat(s.Current)
	if err != nil {
		return nil //nolint:nilerr // the analysis reports a link that it can't replace
	}
	isLinked := func(id dayfile.ID) bool {
		info, err := home.Lstat(path.Join(s.Dir, s.Name(id)))
		return err == nil && os.SameFile(link, info)
	}
	if !slices.ContainsFunc(s.Files(filepath.Join(home.Name(), s.Dir)), isLinked) {
		return nil
	}
	return home.Remove(s.Current)
}

// Finish completes a Commit that has begun, and deletes all other temporary files of merges. The
// home's node must be stopped.
func Finish(home confine.Dir) error {
	_, err := home.Lstat(commitMark)
	isCommitted := err == nil
	names := list(home)
	positions, _ := fs.ReadDir(home.FS(), layout.NotifyPositions) // a home without destinations has no such directory
	for _, e := range positions {
		names = append(names, path.Join(layout.NotifyPositions, e.Name()))
	}
	for _, name := range names {
		if !strings.HasPrefix(path.Base(name), TempPrefix) {
			continue
		}
		if err := settle(home, name, isCommitted); err != nil {
			return err
		}
	}
	if !isCommitted {
		return nil
	}
	if err := home.Remove(commitMark); err != nil {
		return err
	}
	return openfile.Sync(home.OpenFile, path.Dir(commitMark))
}

// settle renames or deletes a temporary file.
func settle(home confine.Dir, temporary string, isCommitted bool) error {
	dir := path.Dir(temporary)
	name := path.Join(dir, strings.TrimPrefix(path.Base(temporary), stagedPrefix))
	p, isOfDay := parse(name)
	isStaged := isOfDay || forward.IsPosition(name)
	if !isCommitted || !isStaged {
		return home.Remove(temporary)
	}
	if isOfDay && p.series.Ext == "json" && p.suffix != ".sum" {
		indexes := alertindex.Dir{Archives: p.series.Dir == layout.ArchivesDir}
		for _, index := range indexes.IndexNames(p.id) {
			if err := home.Remove(index); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	if err := home.Rename(temporary, name); err != nil {
		return err
	}
	return openfile.Sync(home.OpenFile, dir)
}
