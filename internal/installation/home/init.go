package home

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/config"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// ErrNotEmpty is returned by Init for a directory that is not empty, unless force is
// set.
var ErrNotEmpty = errors.New("directory is not empty")

// Report lists the results of Init. Paths are relative to the installation directory.
type Report struct {
	Created []string // new files and directories; the latter end in "/"
	Kept    []string // files that already existed
	Key     string   // the cluster key, if Init generated it

	// Fingerprint identifies the enrolment certificate, if Init created it.
	Fingerprint string
}

// Init creates a complete installation in dir. It never changes an existing file or
// directory. If force is set, dir need not be empty, and Init adds whatever is missing.
// If dir already has an ossec.conf, most fields of s are ignored.
//
// Init writes ossec.conf last, so an installation that has this file is complete.
func Init(dir string, s Spec, force bool) (Report, error) {
	if !force {
		if err := wantEmpty(dir); err != nil {
			return Report{}, err
		}
	}
	var key string
	_, err := os.Lstat(filepath.Join(dir, config.ConfPath))
	finished := err == nil
	if finished {
		s = Spec{Metrics: s.Metrics, EnrolBind: s.EnrolBind, APIPort: s.APIPort, Bind: apiHostFor(dir, s.Bind)}
	} else if s, key, err = s.complete(); err != nil {
		return Report{}, err
	}
	files, err := s.files()
	if err != nil {
		return Report{}, err
	}
	choosesVersion := s.Role == string(config.Master) && cmp.Or(s.Version, wazuhversion.Auto) == wazuhversion.Auto
	if first := wazuhversion.First(dir); first != nil && choosesVersion {
		files = slices.Insert(files, 0, starterFile{wazuhversion.FirstPath, 0o640, false, first})
	}
	shipped, err := shippedRuleset()
	if err != nil {
		return Report{}, err
	}
	if s.Ruleset != nil {
		shipped = slices.DeleteFunc(shipped, func(f starterFile) bool { return !s.Ruleset(f.path) })
	}
	if needsRuleset(dir, shipped, finished) {
		files = append(shipped, files...)
	}
	existed, err := openOrMake(dir)
	if err != nil {
		return Report{}, fmt.Errorf("make home: %w", err)
	}
	root, err := Open(dir)
	if err != nil {
		return Report{}, fmt.Errorf("make home: %w", err)
	}
	defer root.Close()
	report, err := fill(root, files[:len(files)-1])
	if err == nil {
		err = report.certificate(dir, root, s)
	}
	if err == nil && s.APIPort != 0 {
		err = report.api(dir, root, s)
	}
	if err == nil {
		err = report.fill(root, files[len(files)-1:])
	}
	if !existed {
		report.Created = append([]string{"./"}, report.Created...)
	}
	if err == nil {
		report.Key = key
	}
	return report, err
}

func wantEmpty(dir string) error {
	entries, err := os.ReadDir(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("make home: %w", err)
	case len(entries) == 0, len(entries) == 1 && entries[0].Name() == lostAndFound:
		return nil
	}
	for _, e := range entries {
		if e.Name() == "etc" {
			if _, err := os.Lstat(filepath.Join(dir, config.ConfPath)); err == nil {
				return fmt.Errorf("make home: %s is already a home: %w", dir, ErrNotEmpty)
			}
		}
	}
	return fmt.Errorf("make home in %s: %w", dir, ErrNotEmpty)
}

// openOrMake creates the installation directory itself, unless it exists.
func openOrMake(dir string) (existed bool, err error) {
	if info, err := os.Stat(dir); err == nil {
		if !info.IsDir() {
			return true, &fs.PathError{Op: "mkdir", Path: dir, Err: errors.New("not a directory")}
		}
		return true, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return false, err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return false, err
	}
	root, err := Open(dir)
	if err != nil {
		return false, err
	}
	defer root.Close()
	return false, errors.Join(claimTop(ForRoot(root)), root.Chmod(".", topMode))
}

func fill(root confine.Dir, files []starterFile) (Report, error) {
	var report Report
	directories, err := makeDirectories(root, skeleton())
	for _, d := range directories {
		report.Created = append(report.Created, d+"/")
	}
	if err != nil {
		return report, err
	}
	return report, report.fill(root, files)
}

// fill creates the missing files. It writes them concurrently, so that the file system
// can combine their fsync calls into one journal commit.
func (r *Report) fill(root confine.Dir, files []starterFile) error {
	var created []string
	var writers errgroup.Group
	writers.SetLimit(64)
	for _, f := range files {
		_, err := root.Lstat(f.path)
		if err == nil {
			r.Kept = append(r.Kept, f.path)
			continue
		}
		created = append(created, f.path)
		writers.Go(func() error {
			if !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			return atomicfile.Write(viewFor(root, f.own), f.path, f.content, atomicfile.Options{Mode: f.mode, Sync: true})
		})
	}
	if err := writers.Wait(); err != nil {
		return fmt.Errorf("make home: %w", err)
	}
	r.Created = append(r.Created, created...)
	return nil
}

const keyLetters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

// NewKey returns a random cluster key of 32 letters and digits.
func NewKey() (string, error) {
	var key strings.Builder
	for range 32 {
		n, err := rand.Int(rand.Reader, big.NewInt(int64(len(keyLetters))))
		if err != nil {
			return "", fmt.Errorf("make key: %w", err)
		}
		key.WriteByte(keyLetters[n.Int64()])
	}
	return key.String(), nil
}
