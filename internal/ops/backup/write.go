package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/throttle"
)

// TempPrefix begins the names of temporary files that no archive includes.
const TempPrefix = ".testudo-backup-"

// wholeFile is the size up to which a file is read at once, in case the node rewrites it in place.
const wholeFile = 1 << 20

// Source is a home to back up. Its node may be running.
type Source struct {
	Dir      string
	Manifest Manifest
	Ledger   string          // a file in Dir with the replicated state, or ""
	TempDir  string          // has room for a copy of the largest database
	Pacer    *throttle.Pacer // may be nil

	// SkipsUnreadable leaves out files that this account may not read, such as an operator's copies.
	SkipsUnreadable bool

	// Flush has the node in dir upload the archived alerts to its bucket. It may be nil.
	Flush func(ctx context.Context, dir string)
}

type writer struct {
	Source
	root    confine.Dir
	archive *tar.Writer
	sums    []byte
	omitted Omitted
}

// Write writes the archive of a home. A file that it can't read, or a damaged database, is an error.
func Write(ctx context.Context, to io.Writer, s Source) (_ Omitted, err error) {
	if err := CheckFinished(s.Dir); err != nil {
		return Omitted{}, err
	}
	zipped, _ := gzip.NewWriterLevel(to, gzip.BestSpeed) // the level is valid
	paced := &pacedWriter{ctx: ctx, to: zipped, pacer: s.Pacer, since: time.Now()}
	w := &writer{Source: s, archive: tar.NewWriter(paced)}
	if w.root, err = confine.Open(s.Dir); err != nil {
		return Omitted{}, err
	}
	defer w.root.Close()
	if w.TempDir, err = os.MkdirTemp(s.TempDir, TempPrefix); err != nil {
		return Omitted{}, err
	}
	defer os.RemoveAll(w.TempDir)
	if err := w.addAll(ctx); err != nil {
		return Omitted{}, err
	}
	if err := w.archive.Close(); err != nil {
		return w.omitted, err
	}
	return w.omitted, zipped.Close()
}

func (w *writer) addAll(ctx context.Context) error {
	w.Manifest.Format = format
	manifest, err := json.MarshalIndent(w.Manifest, "", "  ")
	if err != nil {
		return err
	}
	if err := w.addText(manifestName, append(manifest, '\n')); err != nil {
		return err
	}
	if w.Ledger != "" {
		h := &tar.Header{Name: ledgerName, Mode: 0o600, ModTime: w.Manifest.Made}
		if err := w.addFile(ctx, h, w.root.OpenFile, w.Ledger); err != nil {
			return err
		}
	}
	if err := w.addHome(ctx); err != nil {
		return err
	}
	if err := w.addOmitted(); err != nil {
		return err
	}
	return w.addText(sumsName, w.sums)
}

// addHome adds the files and directories of the home.
func (w *writer) addHome(ctx context.Context) error {
	// The logs follow the positions, so that no position lies beyond its file's end. The bucket's
	// states follow the logs, so that a restored node uploads no alert again. ossec.conf
	// comes last, so that an interrupted restore into an empty directory leaves no home.
	last := []string{"logs", layout.BucketStates, config.ConfPath}
	files := walker{
		root:  w.root,
		visit: func(name string, info fs.FileInfo) error { return w.addEntry(ctx, name, info) },
		wants: func(name string) bool {
			return !slices.Contains(last, name) && w.Manifest.Kind.isContent(name) && !w.skips(name)
		},
	}
	if err := files.walk("."); err != nil {
		return err
	}
	for _, name := range last {
		if _, err := w.root.Lstat(name); errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if name == layout.BucketStates && w.Manifest.Alerts && w.Flush != nil {
			w.Flush(ctx, w.Dir)
		}
		if err := files.enter(name); err != nil {
			return err
		}
	}
	return nil
}

func (w *writer) addEntry(ctx context.Context, name string, info fs.FileInfo) error {
	h := &tar.Header{Name: name, Mode: int64(info.Mode().Perm()), ModTime: info.ModTime()}
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		h.Uid = int(stat.Uid)
		h.Gid = int(stat.Gid)
	}
	switch {
	case w.isExcludedHistory(name):
		if isAlertFile(name) && info.Mode().IsRegular() {
			w.omitted.AlertBytes += info.Size()
		}
	case info.Mode().Type() == fs.ModeSymlink:
		w.omitted.Links = append(w.omitted.Links, name)
	case info.IsDir():
		h.Typeflag = tar.TypeDir
		h.Name = name + "/"
		return w.archive.WriteHeader(h)
	case isDatabase(name):
		copied := filepath.Join(w.TempDir, "snapshot")
		if err := snapshot(ctx, filepath.Join(w.Dir, name), copied); sqlitedb.IsBroken(err) {
			return fmt.Errorf("%s is damaged, so repair it first; 'testudo doctor' says how: %w", name, err)
		} else if err != nil {
			return err
		}
		return w.addFile(ctx, h, os.OpenFile, copied)
	default:
		return w.addFile(ctx, h, w.root.OpenFile, name)
	}
	return nil
}

// snapshot copies one consistent state of a database, and checks the copy.
func snapshot(ctx context.Context, from, to string) error {
	with := func(path string, work func(*sqlitedb.DB) error) error {
		db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, ReadOnly: true, Setup: sqlitedb.AnySchema})
		if err != nil {
			return err
		}
		return errors.Join(work(db), db.Close())
	}
	if err := with(from, func(db *sqlitedb.DB) error { return db.Backup(ctx, to) }); err != nil {
		return err
	}
	return with(to, func(db *sqlitedb.DB) error { return db.QuickCheck(ctx) })
}

// addFile adds a file. Of a file that grows meanwhile, it adds the part that was there first.
func (w *writer) addFile(ctx context.Context, h *tar.Header, open openfile.Opener, name string) error {
	f, info, err := openfile.Regular(open, name)
	if err != nil {
		return err
	}
	defer f.Close()
	data := lifecycle.Reader(ctx, f)
	h.Size = info.Size()
	if h.Size <= wholeFile {
		text, err := io.ReadAll(data)
		if err != nil {
			return err
		}
		h.Size = int64(len(text))
		data = bytes.NewReader(text)
	}
	return w.add(h, data)
}

func (w *writer) addText(name string, text []byte) error {
	h := &tar.Header{Name: name, Size: int64(len(text)), Mode: 0o600, ModTime: w.Manifest.Made}
	return w.add(h, bytes.NewReader(text))
}

func (w *writer) add(h *tar.Header, data io.Reader) error {
	if err := w.archive.WriteHeader(h); err != nil {
		return err
	}
	hash := sha256.New()
	if _, err := io.CopyN(io.MultiWriter(w.archive, hash), data, h.Size); errors.Is(err, io.EOF) {
		return fmt.Errorf("%s shrank while it was read; repeat the backup", h.Name)
	} else if err != nil {
		return err
	}
	w.sums = appendSum(w.sums, h.Name, hash.Sum(nil))
	return nil
}

// pacedWriter pauses while the analysis needs the processors.
type pacedWriter struct {
	ctx   context.Context
	to    io.Writer
	pacer *throttle.Pacer
	since time.Time
}

func (w *pacedWriter) Write(p []byte) (int, error) {
	w.pacer.Rest(w.ctx, &w.since)
	return w.to.Write(p)
}
