package atomicfile

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"syscall"
	"time"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

// A journal holds the old and the new content of a file while the file is overwritten in
// place. It consists of journalHeader, with the file's name and old size, followed by both
// contents.
const (
	journalDir    = "queue/db"
	journalPrefix = "testudo-rewrite-"
	journalHeader = "testudo-rewrite 1 %q %d\n"
)

// The timeout and the polling interval for locking a file that is overwritten in place.
const (
	lockTimeout = 10 * time.Second
	lockRetry   = 2 * time.Millisecond
)

// journalsIn returns the directory for journals: journalDir, or root itself if that is
// missing.
func journalsIn(root confine.Dir) string {
	if _, err := root.Stat(journalDir); err != nil {
		return "."
	}
	return journalDir
}

// overwrite replaces a file's content in place, for files that can't be replaced by
// renaming. It first saves a journal, from which Recover completes the write after a crash.
func overwrite(root confine.Dir, name string, at confine.Place, data []byte) error {
	file, info, old, err := openLocked(at)
	if err != nil {
		return err
	}
	defer file.Close()
	journal := path.Join(journalsIn(root), fmt.Sprintf("%s%.8x", journalPrefix, sha256.Sum256([]byte(name))))
	content := io.MultiReader(bytes.NewReader(fmt.Appendf(nil, journalHeader, name, len(old))), bytes.NewReader(old), bytes.NewReader(data))
	// Give the journal the same owner as the file, so that the node can read it even if
	// root wrote it.
	o := Options{Mode: info.Mode()&0o040 | 0o600, Sync: true}
	place := confine.Place{Dir: root, Name: journal}
	owner := fileowner.By(fileowner.Of(info))
	if _, err := replace(place, content, info, o, owner); err != nil {
		return fmt.Errorf("save a copy in %s first: %w", path.Dir(journal), err)
	}
	if err = setContent(file, data); err != nil && setContent(file, old) != nil {
		return err // keep the journal, because it now has the only complete copy of the file
	}
	return errors.Join(err, removeJournal(root, journal))
}

// openLocked opens a regular file for overwriting, locks it and reads it.
func openLocked(at confine.Place) (file *os.File, info fs.FileInfo, content []byte, err error) {
	file, _, err = openfile.Regular(func(name string, _ int, _ fs.FileMode) (*os.File, error) {
		return at.Dir.OpenFile(name, os.O_RDWR|syscall.O_NONBLOCK, 0)
	}, at.Name)
	if err != nil {
		return nil, nil, nil, err
	}
	lock(file, syscall.LOCK_EX)
	if info, err = file.Stat(); err == nil {
		content, err = io.ReadAll(file)
	}
	if err != nil {
		file.Close()
		return nil, nil, nil, err
	}
	return file, info, content, nil
}

// Hold locks an open file against in-place writes until it is closed. It first waits for
// any such write in progress. Readers call it if a mix of two versions would do harm.
func Hold(file *os.File) { lock(file, syscall.LOCK_SH) }

// lock locks a file until it is closed. It returns without the lock if the file system
// doesn't support locks, or if another program holds the lock for lockTimeout.
func lock(file *os.File, how int) {
	for began := time.Now(); time.Since(began) < lockTimeout; time.Sleep(lockRetry) {
		if !errors.Is(syscall.Flock(int(file.Fd()), how|syscall.LOCK_NB), syscall.EWOULDBLOCK) {
			return
		}
	}
}

// setContent overwrites the file without truncating it first, because readers would mistake
// an empty file for lost data.
func setContent(file *os.File, data []byte) error {
	if _, err := file.WriteAt(data, 0); err != nil {
		return err
	}
	if err := file.Truncate(int64(len(data))); err != nil {
		return err
	}
	return file.Sync()
}

func removeJournal(root confine.Dir, journal string) error {
	if err := root.Remove(journal); err != nil {
		return err
	}
	return openfile.Sync(root.OpenFile, path.Dir(journal))
}

// Recover completes the in-place writes that a crash interrupted in the installation
// directory dir, and returns a message about each. A file that was edited after the crash
// stays as it is. Recover is safe to run concurrently with a writer.
func Recover(dir string) (notes []string, err error) {
	root, err := confine.Open(dir)
	if err != nil {
		return nil, nil // ignore the error: the caller reports a missing installation directory itself
	}
	defer root.Close()
	journals, _ := fs.Glob(root.FS(), path.Join(journalsIn(root), journalPrefix+"????????????????")) // can't fail: the pattern is valid
	for _, journal := range journals {
		note, err := recoverFrom(root, journal)
		if err != nil {
			return notes, fmt.Errorf("complete an interrupted write: %w; repair the file from its copies in %s, and delete that", err, path.Join(dir, journal))
		}
		if note != "" {
			notes = append(notes, note)
		}
	}
	return notes, nil
}

func recoverFrom(root confine.Dir, journal string) (note string, err error) {
	saved, savedInfo, err := openfile.Regular(root.OpenFile, journal)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil // nothing to recover: a concurrent writer has finished and removed its journal
	} else if err != nil {
		return "", err
	}
	defer saved.Close()
	var name string
	var size int
	if _, err := fmt.Fscanf(saved, journalHeader, &name, &size); err != nil {
		return "", fmt.Errorf("unknown format: %w", err)
	}
	both, err := io.ReadAll(saved)
	if err != nil || size < 0 || size > len(both) {
		return "", errors.Join(err, io.ErrUnexpectedEOF)
	}
	at, err := confine.Locate(root, name)
	if err != nil {
		return "", err
	}
	defer at.Close()
	file, info, now, err := openLocked(at)
	if err != nil {
		return "", err
	}
	defer file.Close()
	switch old, data := both[:size], both[size:]; {
	case !openfile.HasName(saved, path.Join(root.Name(), journal)):
		return "", nil // nothing to recover: a concurrent writer has finished and removed its journal
	case bytes.Equal(now, old) || bytes.Equal(now, data):
	case !isMix(now, old, data):
		note = fmt.Sprintf("A crash interrupted a write of %q, and the file has changed since. Check it; both earlier versions are in %s.kept.", name, journal)
		return note, root.Rename(journal, journal+".kept")
	case os.Geteuid() == 0 && !mayWrite(savedInfo, info):
		return "", fmt.Errorf("%w: the owner of the copy may not write %q", fs.ErrPermission, name)
	default:
		if err := setContent(file, data); err != nil {
			return "", err
		}
		note = fmt.Sprintf("A crash interrupted a write of %q; completed it.", name)
	}
	return note, removeJournal(root, journal)
}

// isMix reports whether a file's current content (now) could result from an interrupted
// overwrite of old with data. After a power failure, any block may be old, new or zeroed.
func isMix(now, old, data []byte) bool {
	for i, b := range now {
		if b != 0 && (i >= len(old) || b != old[i]) && (i >= len(data) || b != data[i]) {
			return false
		}
	}
	return len(now) >= min(len(old), len(data))
}

// mayWrite reports whether the owner of a journal could write the file without root's help.
func mayWrite(journal, file fs.FileInfo) bool {
	j, f := journal.Sys().(*syscall.Stat_t), file.Sys().(*syscall.Stat_t)
	return journal.Mode()&0o022 == 0 &&
		(j.Uid == 0 || j.Uid == f.Uid || j.Gid == f.Gid && file.Mode()&0o020 != 0 || file.Mode()&0o002 != 0)
}
