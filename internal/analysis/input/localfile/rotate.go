package localfile

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
)

// stat returns the FileInfo of a tail's file. If the file has been rotated, the tail stays
// with it under its new name. If the file is gone, stat marks the tail as done.
func (f *follower) stat(t *tail) (fs.FileInfo, error) {
	info, err := os.Stat(t.Name)
	switch {
	case err == nil && idOf(info) == t.ID:
		return info, nil
	case t.file == nil && err != nil && !isAbsent(err):
		return nil, err
	case t.file == nil:
		return f.relocate(t, false), nil
	case !t.Rotated && (err == nil || isAbsent(err)):
		t.Rotated, t.active, f.isDirty = true, f.now, true
		f.adoptMissed(t, "")
	}
	return t.file.Stat()
}

// truncated handles a file that was truncated, as by logrotate's copytruncate. It moves t
// to the copy of the old content, if there is one, and adds a new tail that reads the
// truncated file from its start.
func (f *follower) truncated(t *tail) {
	name, wasRotated, began := t.Name, t.Rotated, time.Now()
	f.close(t)
	// Advance t.Seen, so that a copy made before the last read isn't read again as a missed
	// file. This matters if lines arrived between the copy and the truncation: t is then
	// past the end of the copy, so relocate doesn't recognise it.
	if t.at.Offset > 0 && t.readAt.After(t.Seen) {
		t.Seen = t.readAt.Add(clockTick)
	}
	if f.relocate(t, true) == nil && t.copy.name != "" {
		if info, err := os.Stat(t.copy.name); err == nil {
			f.skipToEnd(f.add(t.section, t.Path, found{t.copy.name, info}), info.Size())
		}
	}
	if t.isDone {
		t.sendWaiting(f.s, f.now)
	}
	if info, err := os.Stat(name); err == nil && !wasRotated {
		f.s.announce("File size reduced (inode remained)", t.Path)
		if fresh := f.add(t.section, t.Path, found{name, info}); fresh != nil {
			fresh.Seen = began.Add(clockTick) // ignore copies made before now: relocate has handled them
		}
	}
}

// relocate finds where the file of a closed tail has moved, by its inode or else by the
// checksum of the last bytes read. If it finds no such file, or another tail already reads
// it, relocate marks t as done and returns nil.
func (f *follower) relocate(t *tail, isTruncated bool) fs.FileInfo {
	old := *t
	files := f.neighbours(t)
	at := -1
	for _, wants := range []func(found) bool{ // tried in order: compressed before its first read, renamed, copied, restored from a backup
		func(file found) bool {
			return t.Rotated && t.at.Offset == 0 && isCompressed(file.name) && file.info.ModTime().Equal(t.Modified)
		},
		func(file found) bool { return !isTruncated && idOf(file.info).Inode == t.ID.Inode },
		func(file found) bool { return t.at.hasSum() && file.name != t.Name },
		func(file found) bool { return t.at.hasSum() && file.name == t.Name && !isTruncated },
	} {
		if at = slices.IndexFunc(files, func(file found) bool { return wants(file) && f.has(file, t) }); at >= 0 {
			break
		}
	}
	var info fs.FileInfo
	f.isDirty = true
	if at < 0 {
		t.isDone, t.Rotated = true, true
		if !old.Rotated && t.at.Offset > 0 {
			f.c.note(t.out, notFound)
		}
	} else {
		info = files[at].info
		t.Name, t.ID, t.size, t.Rotated = files[at].name, idOf(info), -1, old.Rotated || files[at].name != old.Name
		if slices.ContainsFunc(f.Files, func(other *tail) bool { return other != t && other.ID == t.ID && other.size >= 0 && !other.isDone }) {
			t.isDone, t.group, t.partial = true, group{}, ""
		}
	}
	if !old.Rotated {
		f.adoptMissed(&old, t.Name)
	}
	return info
}

// neighbours returns the files to which a tail's file may have been renamed or copied,
// oldest first. These have the same inode or a similar name, and are in the same directory
// or a direct subdirectory.
func (f *follower) neighbours(t *tail) []found {
	dir, base := filepath.Split(t.Name)
	stem, _, _ := strings.Cut(base[1:], ".")
	stem = base[:1] + stem
	var files []found
	var visit func(dir string, isTop bool)
	visit = func(dir string, isTop bool) {
		for _, e := range f.readDir(dir) {
			if e.IsDir() && isTop {
				visit(filepath.Join(dir, e.Name()), false)
			}
			if e.Type().IsRegular() && (strings.HasPrefix(e.Name(), stem) || isTop && t.at.Offset > 0 && e.inode() == t.ID.Inode) {
				if info, err := e.Info(); err == nil {
					files = append(files, found{filepath.Join(dir, e.Name()), info})
				}
			}
		}
	}
	visit(dir, true)
	slices.SortStableFunc(files, func(a, b found) int { return a.info.ModTime().Compare(b.info.ModTime()) })
	return files
}

type directory struct {
	modified time.Time
	entries  []dirEntry
}

type dirEntry struct {
	fs.DirEntry
	inode func() uint64 // 0 if the file is gone
}

// readDir lists a directory. It caches the list until the directory changes or the round
// ends, because thousands of files may rotate at once.
func (f *follower) readDir(name string) []dirEntry {
	now := time.Now()
	info, err := os.Stat(name)
	if err != nil {
		return nil
	}
	if dir, ok := f.dirs[name]; ok && dir.modified.Equal(info.ModTime()) {
		return dir.entries
	}
	list, _ := os.ReadDir(name)
	entries := make([]dirEntry, len(list))
	for i, e := range list {
		entries[i] = dirEntry{e, sync.OnceValue(func() uint64 {
			if info, err := e.Info(); err == nil {
				return idOf(info).Inode
			}
			return 0
		})}
	}
	if now.Sub(info.ModTime()) > clockTick { // don't cache a directory that just changed: its next change might get the same timestamp
		f.dirs[name] = directory{info.ModTime(), entries}
	}
	return entries
}

// has reports whether a file contains the bytes that a tail read last.
func (f *follower) has(candidate found, t *tail) bool {
	lastWritten := t.Modified.Truncate(time.Second)
	if isCompressed(candidate.name) && !isAhead(t.Modified) && candidate.info.ModTime().Before(lastWritten) {
		return false // too old to be the tail's file, so don't bother to decompress it
	}
	file, _, err := openfile.Regular(os.OpenFile, candidate.name)
	if err != nil {
		return idOf(candidate.info) == t.ID // unreadable, so go by the inode; reopen reports the error later
	}
	if file, _, err = f.unpack(file); err != nil {
		return false
	}
	defer file.Close()
	return t.at.isIn(file)
}

var rotationSuffix = lazyregexp.New(`^[-._][0-9][-._0-9T]*(\.gz)?$`)

// isRotated reports whether a file is named like a rotated generation of a log: NAME.1,
// NAME-20240131 or NAME.2.gz.
func isRotated(name, log string) bool {
	suffix, ok := strings.CutPrefix(filepath.Base(name), filepath.Base(log))
	return ok && rotationSuffix.MatchString(suffix)
}

var numbers = lazyregexp.New(`[0-9]+`)

// namePattern returns a file's base name without ".gz" and with each number replaced by
// "#". Rotated copies of a log share this pattern: app.1.log and app.2.log.gz both give
// "app.#.log".
func namePattern(name string) string {
	return numbers.ReplaceAllString(strings.TrimSuffix(filepath.Base(name), ".gz"), "#")
}

// clockTick is how far a file's modification time may lag behind the system clock, because
// the kernel's file timestamps are coarse.
const clockTick = 10 * time.Millisecond

// isAhead reports whether a time is in the future, as after the clock was set back.
func isAhead(at time.Time) bool { return at.Round(0).After(time.Now()) }

// precedes reports whether a generation of t's log was written after t's file, which is now named
// rotatedTo. After the clock was set back, only logrotate's numbers tell: NAME.1 follows NAME.2.
func (t *tail) precedes(generation found, rotatedTo string) bool {
	if isAhead(t.Seen) {
		own, other := t.rotationNumber(rotatedTo), t.rotationNumber(generation.name)
		if other > 0 && other < own {
			return true
		}
	}
	written := generation.info.ModTime()
	return written.After(t.Seen.Add(-clockTick)) && !isAhead(written)
}

// rotationNumber returns the N of a file NAME.N or NAME.N.gz, or 0 for any other name.
func (t *tail) rotationNumber(name string) uint64 {
	plain := strings.TrimSuffix(name, ".gz")
	n, err := strconv.ParseUint(strings.TrimPrefix(plain, t.Name+"."), 10, 8)
	if err != nil { // also for a date, which is out of range
		return 0
	}
	return n
}

// adoptMissed adds tails for rotated files that were never read: those written and rotated
// since t.Seen, for instance while the node was down. rotatedTo is the new name of t's
// file, if known. Files with names like it also count as rotated files of this log.
func (f *follower) adoptMissed(t *tail, rotatedTo string) {
	files, pattern := f.neighbours(t), namePattern(rotatedTo)
	if pattern == namePattern(t.Name) {
		pattern = "" // don't match by pattern: names such as web1.log and web2.log are different logs
	}
	for _, file := range files {
		isGeneration := isRotated(file.name, t.Name) || namePattern(file.name) == pattern
		if !isGeneration || !t.precedes(file, rotatedTo) ||
			slices.ContainsFunc(files, func(plain found) bool { return plain.name+".gz" == file.name }) {
			continue
		}
		isKnown := slices.ContainsFunc(f.Files, func(other *tail) bool {
			// Don't rely on the inode alone: a new file may have reused the inode of a
			// deleted one.
			hasInode := other.ID == idOf(file.info) && (!other.isDone || other.Name == file.name)
			if other.at.hasSum() {
				return (hasInode || other.Path == t.Path) && f.has(file, other)
			}
			return hasInode && (other.Path == t.Path || other.Name == file.name)
		})
		if isKnown {
			continue
		}
		if missed := f.add(t.section, t.Path, file); missed != nil {
			missed.Rotated = true
		}
	}
}

// isCopy reports whether a new file is the copy that logrotate's copytruncate has made of a
// followed file. Such a copy needs no tail of its own: the existing tail moves to it after
// the truncation.
func (f *follower) isCopy(file found) bool {
	for _, t := range f.Files {
		if t.isDone || t.at.Offset == 0 || !isRotated(file.name, t.Name) {
			continue
		}
		if bytes.HasPrefix(headOf(t.Name), headOf(file.name)) || f.has(file, t) {
			t.copy = file
			return true
		}
	}
	return false
}

// headOf returns the first bytes of a file.
func headOf(name string) []byte {
	file, _, err := openfile.Regular(os.OpenFile, name)
	if err != nil {
		return []byte(name) // a value that matches no other file
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, sumBytes))
	return head
}

// unpack decompresses a gzip file into an unnamed temporary file, which it returns, and
// closes the original. It returns any other file unchanged.
func (f *follower) unpack(file *os.File) (plain *os.File, isPacked bool, err error) {
	if filepath.Ext(file.Name()) != ".gz" {
		return file, false, nil
	}
	defer file.Close()
	packed, err := gzip.NewReader(file)
	if err == nil {
		plain, err = os.CreateTemp(inHome(f.c.o.Home.Name(), layout.DatabaseDir), filepath.Base(layout.UnpackedLogs))
	}
	if err != nil {
		return nil, true, fmt.Errorf("unpack it: %w", err)
	}
	if err = os.Remove(plain.Name()); err == nil {
		_, err = io.Copy(plain, packed) //nolint:gosec // the machine's own log, which was this large before
	}
	if err != nil {
		return nil, true, fmt.Errorf("unpack it: %w", errors.Join(err, plain.Close()))
	}
	return plain, true, nil
}
