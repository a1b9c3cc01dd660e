package localfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/ncruces/go-strftime"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// found is a regular file that a directory scan has found.
type found struct {
	name string
	info fs.FileInfo
}

// listing is the result of expanding a location.
type listing struct {
	files     []found
	skipped   []string // files that match, but are compressed or not regular
	obstacles []obstacle
}

const wildcards = "*?["

// maxDateGap limits how far back the date pattern of a location is expanded.
const maxDateGap = 90 * 24 * time.Hour

// list returns the files that match the section's location. If the location has a date
// pattern, it is expanded for all times between since and now.
func (s *section) list(since, now time.Time) (l listing) {
	patterns := []string{inHome(s.home, s.Location)}
	if strings.Contains(s.Location, "%") {
		at := now.Add(-min(max(now.Sub(since), 0), maxDateGap))
		for ; at.Before(now); at = at.Add(time.Hour) {
			patterns = append(patterns, inHome(s.home, strftime.Format(s.Location, at)))
		}
		patterns = append(patterns, inHome(s.home, strftime.Format(s.Location, now)))
	}
	for _, pattern := range slices.Compact(patterns) {
		l.expand(pattern)
	}
	for _, file := range l.files {
		if isCompressed(file.name) {
			l.skipped = append(l.skipped, file.name)
		}
	}
	l.skipped = slices.DeleteFunc(l.skipped, func(name string) bool { return s.excludes(name, now) })
	l.files = slices.DeleteFunc(l.files, func(file found) bool { return isCompressed(file.name) || s.excludes(file.name, now) })
	return l
}

// excludes reports whether an <exclude> matches a file's path, or its name alone.
func (s *section) excludes(path string, now time.Time) bool {
	return slices.ContainsFunc(s.Exclude, func(pattern string) bool {
		pattern = strftime.Format(pattern, now)
		return matchesPath(inHome(s.home, pattern), path) || matches(pattern, filepath.Base(path))
	})
}

func isCompressed(name string) bool {
	extension := strings.ToLower(filepath.Ext(name))
	return slices.Contains([]string{".gz", ".bz2", ".xz", ".zst", ".zip", ".tgz", ".lz4", ".7z", ".gzip"}, extension)
}

// matches reports whether name equals pattern, or matches it as a shell wildcard.
func matches(pattern, name string) bool {
	ok, _ := filepath.Match(strings.ReplaceAll(pattern, "[!", "[^"), name)
	return ok || pattern == name
}

// expand adds the files that match a pattern. Unlike filepath.Glob, it reports the
// directories that it can't read.
func (l *listing) expand(pattern string) {
	paths := []string{pattern}
	hasWildcards := strings.ContainsAny(pattern, wildcards)
	if hasWildcards {
		paths = []string{"/"}
		for _, part := range elements(pattern) {
			if part == anyDepth {
				paths = l.descend(paths, maxDirectories)
				continue
			}
			var next []string
			for _, dir := range paths {
				if !strings.ContainsAny(part, wildcards) {
					next = append(next, filepath.Join(dir, part))
					continue
				}
				for _, entry := range l.readDir(dir) {
					if name := entry.Name(); matches(part, name) && (name[0] != '.' || part[0] == '.') {
						next = append(next, filepath.Join(dir, name))
					}
				}
			}
			paths = next
		}
	}
	for _, path := range paths {
		switch info, err := os.Stat(path); {
		case err != nil:
			l.report(path, err)
		case info.Mode().IsRegular():
			l.files = append(l.files, found{path, info})
		case !hasWildcards:
			l.report(path, openfile.ErrNotRegular)
		case !info.IsDir():
			l.skipped = append(l.skipped, path)
		}
	}
}

// readDir returns the entries of a directory, and adds an obstacle if some may be missing.
func (l *listing) readDir(dir string) []fs.DirEntry {
	entries, err := os.ReadDir(dir)
	if !l.reportCover(dir) {
		l.report(dir, err)
	}
	return entries
}

// report adds the obstacle that has caused err. A file that really doesn't exist is no obstacle.
func (l *listing) report(path string, err error) {
	if err == nil || l.reportCover(path) || isAbsent(err) {
		return
	}
	l.obstacles = append(l.obstacles, obstacleAt(path, err))
}

// reportCover adds an obstacle and returns true if the service's sandbox hides path.
func (l *listing) reportCover(path string) bool {
	cover := confine.CoverOf(path)
	if cover == "" {
		return false
	}
	detail := fmt.Sprintf("Can't read %q, because %s.", path, cover.Cause())
	l.obstacles = append(l.obstacles, obstacle{path, detail, cover.Remedy(false)})
	return true
}

func isAbsent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// scan starts to follow the new files that match the sections' locations. It marks followed
// files that no longer match any location as rotated. A file belongs to the first section
// that matches it.
func (f *follower) scan(sections []*section) {
	byID, byPath, named := map[fileID]*tail{}, map[string]*tail{}, map[*tail]bool{}
	for _, t := range f.Files {
		byPath[t.Path] = t
		if t.section != nil && !t.isDone {
			byID[t.ID] = t
		}
	}
	for _, s := range sections {
		if !s.IsFile() {
			continue
		}
		l := s.list(f.Scanned, f.now)
		f.obstacles = append(f.obstacles, l.obstacles...)
		for _, file := range l.files {
			t, earlier := byID[idOf(file.info)], byPath[file.name]
			switch {
			case t == nil:
				if t = f.adopt(s, file); t == nil {
					continue
				}
				byID[t.ID] = t
				if earlier != nil && f.s != nil {
					f.s.announce("File rotated (inode changed)", file.name)
				}
			case f.s != nil && !named[t] && (t.Rotated || t.Path != file.name || t.section != s):
				path := t.Path
				f.assign(t, s, file.name)
				t.Name, t.Rotated, t.Seen, f.isDirty = realName(file.name), false, f.now, true
				f.release(path)
			}
			named[t] = true
		}
		f.noteHidden(s, l.obstacles)
		f.noteSkipped(s, l)
	}
	for _, t := range byID {
		isHidden := func(o obstacle) bool { return strings.HasPrefix(t.Path, o.path) }
		if !named[t] && !t.Rotated && f.s != nil && !slices.ContainsFunc(f.obstacles, isHidden) {
			t.Rotated, f.isDirty = true, true
		}
	}
}

// noteHidden records the paths that have been unreadable since the section's first scan.
// When such a path becomes readable, adopt treats its files as old ones, whose existing
// lines are normally skipped.
func (f *follower) noteHidden(s *section, obstacles []obstacle) {
	before, isKnown := f.Hidden[s.Location]
	hidden := []string{}
	for _, o := range obstacles {
		if !isKnown || slices.Contains(before, o.path) {
			hidden = append(hidden, o.path)
		}
	}
	f.Hidden[s.Location], f.isDirty = hidden, f.isDirty || !isKnown || len(hidden) != len(before)
}

// adopt starts to follow a file that matches a section's location. It returns nil if the
// file is a copy of a followed file (see isCopy), or if too many files are followed.
func (f *follower) adopt(s *section, file found) *tail {
	hidden, isKnown := f.Hidden[s.Location]
	wasThere := !isKnown || slices.ContainsFunc(hidden, func(path string) bool { return strings.HasPrefix(file.name, path) })
	isOld := s.Age > 0 && f.now.Sub(file.info.ModTime()) > s.Age
	stored := found{realName(file.name), file.info}
	if !wasThere && f.isCopy(stored) {
		return nil
	}
	t := f.add(s, file.name, stored)
	if isOld || wasThere && (!s.ReadsPast || f.hasRun) {
		f.skipToEnd(t, file.info.Size())
	}
	return t
}

// skipToEnd moves a new tail, which may be nil, to the end of its file.
func (f *follower) skipToEnd(t *tail, size int64) {
	switch {
	case t == nil:
	case f.reopen(t) == nil:
		t.seek(size)
	default:
		t.at = position{Offset: size, Unchecked: true}
		t.Saved = t.at
	}
}

// add starts to follow a file from its beginning, and returns the new tail. The events get
// path as their location. It returns nil if too many files are followed.
func (f *follower) add(s *section, path string, file found) *tail {
	if len(f.Files) >= maxFiles {
		detail := fmt.Sprintf("Can't read %q, because the node follows %d files already.", file.name, maxFiles)
		f.obstacles = append(f.obstacles, obstacle{file.name, detail, "Narrow the wildcards of <localfile>, or add <exclude>."})
		return nil
	}
	t := &tail{Name: file.name, ID: idOf(file.info), Modified: file.info.ModTime(), Seen: f.now, size: -1, active: f.now, isBacklog: f.isStarting}
	f.assign(t, s, path)
	f.Files, f.isDirty = append(f.Files, t), true
	return t
}

func (f *follower) assign(t *tail, s *section, path string) {
	t.section, t.Location, t.Path, t.out = s, s.Location, path, f.c.outlet(path)
}

// realName resolves the symbolic links in a path. Rotated files are next to the link's target.
func realName(path string) string {
	if name, err := filepath.EvalSymlinks(path); err == nil {
		return name
	}
	return path
}
