package push

import (
	"crypto/md5" //nolint:gosec // the sum that agents compare
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path"
	"strings"
	"sync"
	"syscall"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// sums knows the files merged.mg that somebody has asked for and that exist.
type sums struct {
	home confine.Dir
	log  *slog.Logger

	mu      sync.RWMutex
	files   map[string]merged // by the text of the groups
	failing logging.Recurring
}

// merged is a file merged.mg as it was when its sum was made.
type merged struct {
	info fs.FileInfo
	sum  string
}

func (m merged) isAs(info fs.FileInfo) bool {
	return m.info != nil && os.SameFile(m.info, info) && m.info.ModTime().Equal(info.ModTime()) && m.info.Size() == info.Size()
}

// errNoFile is returned for groups whose merged.mg isn't there.
var errNoFile = fmt.Errorf("the groups have no merged.mg: %w", fs.ErrNotExist)

// mergedPath returns where the merged.mg of an agent's groups is. The error is
// errNoFile if the text names no groups.
func mergedPath(text string) (string, error) {
	for name := range strings.SplitSeq(text, ",") {
		if agent.CheckGroupName(name) != nil {
			return "", errNoFile
		}
	}
	if strings.Contains(text, ",") {
		return path.Join(agent.MultigroupDir(text), "merged.mg"), nil
	}
	return path.Join("etc/shared", text, "merged.mg"), nil
}

// get returns the sum of a file. The first call for some groups reads it.
func (s *sums) get(text string) (sum string, ok bool) {
	s.mu.RLock()
	known, ok := s.files[text]
	s.mu.RUnlock()
	if ok {
		return known.sum, true
	}
	file, sum, err := s.open(text)
	if err != nil {
		s.report(text, err)
		return "", false
	}
	_ = file.Close()
	return sum, true
}

// open opens a file and returns its sum, which it makes only if the file is new.
func (s *sums) open(text string) (file *os.File, sum string, err error) {
	name, err := mergedPath(text)
	if err != nil {
		return nil, "", err
	}
	// Without O_NONBLOCK, a pipe in the place of the file would keep us waiting.
	if file, err = s.home.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0); err != nil {
		return nil, "", err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fmt.Errorf("%s is no regular file", name)
	}
	if err == nil {
		sum, err = s.sum(text, file, info)
	}
	if err != nil {
		_ = file.Close()
		return nil, "", err
	}
	return file, sum, nil
}

func (s *sums) sum(text string, file *os.File, info fs.FileInfo) (string, error) {
	s.mu.RLock()
	known := s.files[text]
	s.mu.RUnlock()
	if known.isAs(info) {
		return known.sum, nil
	}
	hash := md5.New() //nolint:gosec // as above
	if _, err := io.Copy(hash, file); err != nil {
		return "", err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return "", err
	}
	sum := hex.EncodeToString(hash.Sum(nil))
	s.mu.Lock()
	s.files[text] = merged{info, sum}
	s.mu.Unlock()
	return sum, nil
}

// refresh follows files that have changed or gone.
func (s *sums) refresh() {
	s.mu.RLock()
	known := maps.Clone(s.files)
	s.mu.RUnlock()
	for text, m := range known {
		name, err := mergedPath(text)
		if err != nil {
			continue
		}
		if info, err := s.home.Stat(name); err == nil && m.isAs(info) {
			continue
		}
		file, _, err := s.open(text)
		if err == nil {
			_ = file.Close()
			continue
		}
		s.report(text, err)
		s.mu.Lock()
		delete(s.files, text)
		s.mu.Unlock()
	}
}

// report logs that a file can't be read. One that isn't there is no failure: on a
// worker it may be on its way.
func (s *sums) report(text string, err error) {
	if !errors.Is(err, fs.ErrNotExist) {
		s.failing.Fail(s.log, slog.LevelError, "Can't read the merged.mg of a group; its agents keep the one they have",
			slog.String("groups", text), slog.Any("err", err))
	}
}
