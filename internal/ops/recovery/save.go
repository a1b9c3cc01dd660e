package recovery

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
)

// bufferSize is the size of the writes to an archive.
const bufferSize = 256 << 10

// Source is a node that is ready to be saved. It may be running.
type Source struct{ backup.Source }

// SourceOptions are the options of OpenSource.
type SourceOptions struct {
	Alerts  bool
	IsDaily bool // no operator has asked for the backup, so it skips unreadable files
}

// OpenSource prepares a backup of the node in dir. On a master-eligible node it copies
// the replicated state; Close removes that copy.
func OpenSource(ctx context.Context, dir string, o SourceOptions) (*Source, error) {
	s := &Source{backup.Source{Dir: dir, Manifest: localnode.Describe(dir), Flush: uploadAlerts, SkipsUnreadable: o.IsDaily}}
	s.Manifest.Alerts = o.Alerts
	_, isRunning, err := ctl.FindProcess(ctx, dir)
	s.Manifest.Stopped = err == nil && !isRunning
	if s.Manifest.Kind == "" {
		return nil, fmt.Errorf("can't tell the name and role of the node in %s; 'testudo node -t' shows what to correct", dir)
	}
	if s.Manifest.Address == "" {
		return s, nil
	}
	s.Ledger = ledgerTemp()
	if err := saveLedger(ctx, s.Source, o.IsDaily); err != nil {
		s.Close()
		if !strings.Contains(err.Error(), replica.ErrNoState.Error()) { // the node sends only the text
			return nil, fmt.Errorf("back up the replicated state: %w", ctl.WithRemedy(err, dir))
		}
		s.Ledger = ""
	}
	s.Manifest.Made = time.Now().UTC().Truncate(time.Second) // a restore relies on the replicated state being no newer
	return s, nil
}

// Close removes the copy of the replicated state.
func (s *Source) Close() {
	if s.Ledger != "" {
		_ = os.Remove(filepath.Join(s.Dir, s.Ledger)) // it may not have been written
	}
}

// Save writes the archive under a temporary name, reads it back, and then gives it its name.
// target is a new file, or a directory for it; "" is the current directory.
func (s *Source) Save(ctx context.Context, target string) (*Archive, error) {
	path, err := s.pathFor(target)
	if err != nil {
		return nil, err
	}
	s.TempDir = filepath.Dir(path)
	f, err := home.CreateExport(s.Dir, filepath.Join(s.TempDir, backup.TempPrefix+rand.Text()))
	if err != nil {
		return nil, fmt.Errorf("can't write in %s: %w", s.TempDir, errors.Unwrap(err))
	}
	defer os.Remove(f.Name())
	defer f.Close()
	leftOut, err := s.write(ctx, f)
	if err != nil {
		return nil, err
	}
	if err := f.Sync(); err != nil {
		return nil, err
	}
	archive, err := Verify(ctx, f)
	if err != nil {
		return nil, err
	}
	archive.File = path
	archive.LeftOut = leftOut
	return archive, publish(f.Name(), path)
}

// pathFor returns the absolute path of a new archive at or in target.
func (s *Source) pathFor(target string) (string, error) {
	if dir, base := filepath.Split(target); dir != "" && (base == "" || base == ".") { // Abs would make it the name of a file
		if _, err := os.Stat(dir); err != nil {
			return "", fmt.Errorf("can't write in %s: %w; create the directory first", dir, errors.Unwrap(err))
		}
	}
	path, err := filepath.Abs(cmp.Or(target, "."))
	if err != nil {
		return "", err
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, "testudo-"+s.Manifest.Node+s.Manifest.Made.Local().Format("-20060102-150405")+".tar.gz")
	}
	return path, checkAbsent(path)
}

func checkAbsent(path string) error {
	if _, err := os.Lstat(path); err == nil {
		return fmt.Errorf("%s exists already; give another name", path)
	}
	return nil
}

// publish renames temp to path, unless that exists, and syncs their directory.
func publish(temp, path string) error {
	if err := checkAbsent(path); err != nil {
		return err
	}
	parent, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer parent.Close()
	if err := os.Rename(temp, path); err != nil {
		return err
	}
	return parent.Sync()
}

func (s *Source) write(ctx context.Context, w io.Writer) (backup.Omitted, error) {
	buffered := bufio.NewWriterSize(w, bufferSize)
	leftOut, err := backup.Write(ctx, buffered, s.Source)
	if err != nil {
		return leftOut, err
	}
	return leftOut, buffered.Flush()
}

// Stream writes the archive to out, and verifies it on the way. name becomes the result's File.
func (s *Source) Stream(ctx context.Context, out io.Writer, name string) (*Archive, error) {
	switch {
	case os.Geteuid() == 0 && s.Manifest.UID != 0: // in the home, the node's account could redirect what root writes
		s.TempDir = os.TempDir()
	case s.Manifest.Kind == backup.Witness:
		s.TempDir = s.Dir
	default:
		s.TempDir = filepath.Join(s.Dir, layout.DatabaseBackupDir)
	}
	archive := &Archive{File: name}
	from, to := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() {
		leftOut, err := s.write(ctx, to)
		archive.LeftOut = leftOut
		_ = to.CloseWithError(err) // the reader returns err
	})
	contents, err := backup.Verify(ctx, io.TeeReader(from, countingWriter{out, &archive.Bytes}))
	_ = from.CloseWithError(err) // ends the writer
	writer.Wait()
	archive.Contents = contents
	return archive, err
}

type countingWriter struct {
	w     io.Writer
	count *int64
}

func (w countingWriter) Write(p []byte) (int, error) {
	n, err := w.w.Write(p)
	*w.count += int64(n)
	return n, err
}
