package push

import (
	"crypto/md5" //nolint:gosec // the sum that agents compare
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"strings"
	"sync"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/openfile"
)

// sumCache caches the MD5 sums of the merged.mg files that have been requested.
type sumCache struct {
	home    confine.Dir
	changes filetree.Changes // may be nil
	log     *slog.Logger

	mu      sync.RWMutex
	files   map[string]cachedSum // keyed by the comma-separated list of groups
	added   bool                 // files has an entry that refresh hasn't checked yet
	failing logging.Recurring
}

// cachedSum is the sum of a merged.mg and the file's metadata when it was hashed.
type cachedSum struct {
	info    fs.FileInfo
	sum     string
	dir     string // the last element of the file's directory
	checked bool   // refresh has seen this entry, and so can't have missed a later change
}

func (m cachedSum) matches(info fs.FileInfo) bool {
	return m.info != nil && os.SameFile(m.info, info) && m.info.ModTime().Equal(info.ModTime()) && m.info.Size() == info.Size()
}

// errNoFile is returned for groups that have no merged.mg.
var errNoFile = fmt.Errorf("the groups have no merged.mg: %w", fs.ErrNotExist)

// mergedPath returns the path of the merged.mg for a comma-separated list of groups. It
// returns errNoFile if a group name is invalid.
func mergedPath(text string) (string, error) {
	for name := range strings.SplitSeq(text, ",") {
		if agent.CheckGroupName(name) != nil {
			return "", errNoFile
		}
	}
	if strings.Contains(text, ",") {
		return path.Join(agent.MultigroupDir(text), layout.MergedName), nil
	}
	return path.Join(layout.SharedDir, text, layout.MergedName), nil
}

// get returns the MD5 of the merged.mg for text, a comma-separated list of groups. It
// hashes the file on a cache miss.
func (s *sumCache) get(text string) (sum string, ok bool) {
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

// open opens the merged.mg for text, a comma-separated list of groups, and returns it
// with its MD5. It hashes the file only if it has changed.
func (s *sumCache) open(text string) (file *os.File, sum string, err error) {
	name, err := mergedPath(text)
	if err != nil {
		return nil, "", err
	}
	file, info, err := openfile.Regular(s.home.OpenFile, name)
	if err != nil {
		return nil, "", err
	}
	if sum, err = s.sum(text, name, file, info); err != nil {
		_ = file.Close()
		return nil, "", err
	}
	return file, sum, nil
}

func (s *sumCache) sum(text, name string, file *os.File, info fs.FileInfo) (string, error) {
	s.mu.RLock()
	known := s.files[text]
	s.mu.RUnlock()
	if known.matches(info) {
		return known.sum, nil
	}
	hash := md5.New() //nolint:gosec // the protocol prescribes this hash
	if _, err := io.Copy(hash, file); err != nil {
		return "", err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return "", err
	}
	sum := hex.EncodeToString(hash.Sum(nil))
	s.mu.Lock()
	s.files[text], s.added = cachedSum{info: info, sum: sum, dir: path.Base(path.Dir(name))}, true
	s.mu.Unlock()
	return sum, nil
}

// suspects returns the entries whose files may have changed since the last call.
func (s *sumCache) suspects() map[string]cachedSum {
	names, all := s.changes.Children(layout.SharedDir, layout.MultigroupsDir)
	groups, hashes := names[0], names[1]
	s.mu.Lock()
	defer s.mu.Unlock()
	if !all && len(groups)+len(hashes) == 0 && !s.added {
		return nil
	}
	found := map[string]cachedSum{}
	for text, m := range s.files {
		if all || groups[m.dir] || hashes[m.dir] || !m.checked {
			m.checked = true
			found[text], s.files[text] = m, m
		}
	}
	s.added = false
	return found
}

// refresh hashes changed files again and evicts the entries of missing ones.
func (s *sumCache) refresh() {
	for text, m := range s.suspects() {
		name, err := mergedPath(text)
		if err != nil {
			continue
		}
		if info, err := s.home.Stat(name); err == nil && m.matches(info) {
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

// report logs that a file can't be read. A missing file isn't logged, since a worker
// may not have received it yet.
func (s *sumCache) report(text string, err error) {
	if !errors.Is(err, fs.ErrNotExist) {
		s.failing.Fail(s.log, slog.LevelError, "Can't read the merged.mg of a group; its agents keep the one they have",
			slog.String("groups", text), slog.Any("err", err))
	}
}
