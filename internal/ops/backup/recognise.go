package backup

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"math"
	"path"
	"slices"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
)

// Form is a kind of backup.
type Form int

// The forms that FormOf tells apart.
const (
	NoBackup   Form = iota
	OfNode          // an archive of this package
	OfLedger        // only the replicated state
	OfDatabase      // a compressed SQLite file
)

// FormOf recognises a backup by its first bytes.
func FormOf(f io.ReaderAt) Form {
	head := make([]byte, 32)
	_, _ = f.ReadAt(head, 0) // a short or unreadable file is no backup
	isCompressed := bytes.HasPrefix(head, []byte("\x1f\x8b"))
	if isCompressed {
		if text, err := gzip.NewReader(io.NewSectionReader(f, 0, math.MaxInt64)); err == nil {
			_, _ = io.ReadFull(text, head) // as above
		}
	}
	first, _, _ := bytes.Cut(head, []byte{0}) // a tar archive begins with the name of its first member
	switch {
	case string(first) == manifestName:
		return OfNode
	case string(first) == "backup.json" && !isCompressed:
		return OfLedger
	case string(first) == "SQLite format 3" && isCompressed:
		return OfDatabase
	}
	return NoBackup
}

// backupName matches the default names of backups, which may have been encrypted or split since,
// and the names of the copies that a restore keeps.
var backupName = lazyregexp.New(`^testudo-.*-\d{8}-\d{6}\.tar|^global\.db-backup-|^before-restore-\d{8}-|\.before-restore$`)

// isBackup reports whether a file of a home is a backup, or a directory is an unpacked one.
func isBackup(root confine.Dir, name string, info fs.FileInfo) bool {
	switch {
	case backupName.MatchString(path.Base(name)):
		return true
	case info.IsDir():
		_, err := root.Lstat(path.Join(name, sumsName))
		return err == nil && !isHomeDirectory(name)
	case isDatabase(name), path.Dir(name) == layout.CountersDir: // there may be a million of each
		return false
	}
	f, _, err := openfile.Regular(root.OpenFile, name)
	if err != nil {
		return false // the caller reports it when it reads the file
	}
	defer f.Close()
	form := FormOf(f)
	isForNodes := isBelow(name, "etc", "queue", "ruleset", "var") // a compressed database there may be a group's file
	return form != NoBackup && (form != OfDatabase || !isForNodes)
}

func isHomeDirectory(name string) bool {
	return slices.ContainsFunc(home.Directories(), func(d home.Directory) bool { return d.Path == name })
}
