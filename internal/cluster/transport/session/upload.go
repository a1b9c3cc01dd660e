package session

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/wakeup"
)

// errChecksum is the reply to a file_end whose digest does not match the received bytes
// (docs/internals/wire.md#errors).
const errChecksum = PlainError("File wasn't correctly received. Checksums aren't equal.")

var (
	// ErrUploadPath is returned when a peer names a file outside its own
	// directory of queue/cluster.
	ErrUploadPath = errors.New("file is not in the peer's own upload directory")
	// ErrUnknownUpload is returned for a path that was not uploaded in this session.
	ErrUnknownUpload = errors.New("no such upload")
)

func uploadDir(name string) string { return path.Join(layout.ClusterDir, name) }

var uploadName = lazyregexp.New(`^[A-Za-z0-9_-][A-Za-z0-9._-]{0,240}$`)

// Upload is a complete file from the peer, with a verified digest. Its owner must call
// Close, which deletes the file.
type Upload struct {
	file     *os.File
	home     confine.Dir
	path     string // relative to the installation directory
	size     int64
	digest   hash.Hash
	sealed   bool   // the bytes arrive in sealed (AES-GCM) frames
	number   uint64 // sequence number within the session
	complete bool
	dropped  bool // the upload failed or was discarded
	touched  time.Time
}

// Reader returns a reader at the start of the file.
func (u *Upload) Reader() io.Reader { return io.NewSectionReader(u.file, 0, u.size) }

// Size returns the file's length in bytes.
func (u *Upload) Size() int64 { return u.size }

// Path returns the file's path, relative to the installation directory.
func (u *Upload) Path() string { return u.path }

// Close closes and removes the file.
func (u *Upload) Close() error {
	return errors.Join(u.file.Close(), u.home.Remove(u.path))
}

// uploadStore holds a peer's uploads that are incomplete, or complete but not yet taken
// by a handler (docs/internals/wire.md#files).
type uploadStore struct {
	limits Limits
	home   confine.Dir
	dir    string

	mu       sync.Mutex
	files    map[string]*Upload
	progress time.Time        // when any upload last received bytes
	begun    uint64           // number of uploads started
	news     wakeup.Broadcast // notified when any upload changes
	closed   bool
	failure  error // see Session.UploadFailure
}

// local converts a path from the peer, with or without a leading slash, into a path
// relative to the installation directory. It accepts only a plain file name in the
// peer's own directory.
func (st *uploadStore) local(wirePath string) (string, error) {
	p := strings.TrimPrefix(wirePath, "/")
	dir, name := path.Split(p)
	if dir != st.dir+"/" || !uploadName.MatchString(name) {
		return "", ErrUploadPath
	}
	return p, nil
}

// prepare creates queue/cluster and the peer's directory in it, with mode 0770
// regardless of the umask.
func (st *uploadStore) prepare() error {
	if st.home == nil {
		return nil
	}
	for _, dir := range []string{path.Dir(st.dir), st.dir} {
		if info, err := st.home.Stat(dir); err == nil && info.IsDir() {
			continue
		}
		if err := st.home.MkdirAll(dir, 0o770); err != nil {
			return err
		}
		if err := st.home.Chmod(dir, 0o770); err != nil {
			return err
		}
	}
	return nil
}

func (st *uploadStore) create(wirePath string) error {
	p, err := st.local(wirePath)
	if err != nil {
		return err
	}
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.closed || st.home == nil {
		return ErrClosed
	}
	if len(st.files) >= st.limits.Uploads && !st.evictLocked() {
		return fmt.Errorf("%d uploads open: %w", len(st.files), ErrTooMuch)
	}
	if err := st.prepare(); err != nil { // recreate the directory in case it was deleted
		return st.failed("begin upload", err)
	}
	f, err := st.home.OpenFile(p, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return st.failed("begin upload", err)
	}
	if st.files == nil {
		st.files = make(map[string]*Upload)
	}
	now := time.Now()
	st.begun++
	st.files[p] = &Upload{file: f, home: st.home, path: p, number: st.begun, digest: sha256.New(), touched: now}
	st.news.Notify()
	st.progress = now
	return nil
}

// failed wraps a file error without the file's name. Each upload has a new name, which
// would keep the log from recognising a repeated error.
func (st *uploadStore) failed(doing string, err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	st.failure = fmt.Errorf("%s in %s: %w", doing, st.dir, err)
	return st.failure
}

// UploadFailure returns the error with which this node last failed to store an upload of the
// peer, or nil if an upload has arrived since.
func (s *Session) UploadFailure() error {
	s.uploads.mu.Lock()
	defer s.uploads.mu.Unlock()
	return s.uploads.failure
}

// evictLocked deletes the oldest complete upload that no handler has taken, and reports
// whether there was one. Such uploads occur because a 4.7.5 node uploads its file even
// if the transfer was refused (docs/internals/wire.md#bundles).
func (st *uploadStore) evictLocked() bool {
	var oldest *Upload
	for _, u := range st.files {
		if u.complete && (oldest == nil || u.touched.Before(oldest.touched)) {
			oldest = u
		}
	}
	if oldest != nil {
		st.dropLocked(oldest)
	}
	return oldest != nil
}

func (st *uploadStore) dropLocked(u *Upload) {
	delete(st.files, u.path)
	u.dropped = true
	st.news.Notify()
	_ = u.Close() // on failure, the file is deleted at the next start
}

func (st *uploadStore) find(wirePath string) (*Upload, error) {
	p, err := st.local(wirePath)
	if err != nil {
		return nil, err
	}
	u, ok := st.files[p]
	if !ok {
		return nil, ErrUnknownUpload
	}
	return u, nil
}

func (st *uploadStore) append(wirePath string, chunk []byte, sealed bool) error {
	st.mu.Lock()
	defer st.mu.Unlock()
	u, err := st.find(wirePath)
	if err != nil {
		return err
	}
	if u.complete {
		return fmt.Errorf("upload is finished: %w", ErrUnknownUpload)
	}
	if err := u.setSealed(sealed); err != nil {
		st.dropLocked(u)
		return err
	}
	if u.size+int64(len(chunk)) > st.limits.UploadBytes {
		st.dropLocked(u)
		return fmt.Errorf("file over %d bytes: %w", st.limits.UploadBytes, ErrTooMuch)
	}
	n, err := u.file.Write(chunk)
	u.size += int64(n)
	if err != nil {
		st.dropLocked(u)
		return st.failed("store upload", err)
	}
	st.news.Notify()
	u.digest.Write(chunk)
	u.touched = time.Now()
	st.progress = u.touched
	return nil
}

func (st *uploadStore) finish(wirePath string, sum []byte, sealed bool) error {
	st.mu.Lock()
	defer st.mu.Unlock()
	u, err := st.find(wirePath)
	if err != nil {
		return err
	}
	if err := u.setSealed(sealed); err != nil {
		st.dropLocked(u)
		return err
	}
	computed := u.digest.Sum(nil)
	u.complete, u.touched = true, time.Now()
	st.progress, st.failure = u.touched, nil
	if !bytes.Equal(sum, computed) {
		st.dropLocked(u)
		return errChecksum
	}
	st.news.Notify()
	return nil
}

// take removes a complete upload from the store and returns it.
func (st *uploadStore) take(wirePath string) (*Upload, error) {
	st.mu.Lock()
	defer st.mu.Unlock()
	u, err := st.find(wirePath)
	if err != nil {
		return nil, err
	}
	if !u.complete {
		return nil, ErrIncomplete
	}
	delete(st.files, u.path)
	return u, nil
}

func (st *uploadStore) discard(wirePath string) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if u, err := st.find(wirePath); err == nil {
		st.dropLocked(u)
	}
}

func (st *uploadStore) lastProgress() time.Time {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.progress
}

func (st *uploadStore) expire(now time.Time) {
	st.mu.Lock()
	defer st.mu.Unlock()
	for _, u := range st.files {
		if now.Sub(u.touched) > st.limits.UploadAge {
			st.dropLocked(u)
		}
	}
}

func (st *uploadStore) close() {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.closed = true
	for _, u := range st.files {
		st.dropLocked(u)
	}
}

func handleNewFile(_ context.Context, s *Session, payload []byte) (Reply, error) {
	if err := s.uploads.create(string(payload)); err != nil {
		return Reply{}, err
	}
	return OK("Ready to receive new file"), nil
}

func handleFileUpdate(_ context.Context, s *Session, payload []byte) (Reply, error) {
	return updateFile(s, payload, false)
}

func updateFile(s *Session, payload []byte, sealed bool) (Reply, error) {
	name, chunk, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return Reply{}, errors.New("path and chunk expected")
	}
	if err := s.uploads.append(string(name), chunk, sealed); err != nil {
		return Reply{}, err
	}
	return OK("File updated"), nil
}

func handleFileEnd(_ context.Context, s *Session, payload []byte) (Reply, error) {
	return endFile(s, payload, false)
}

func endFile(s *Session, payload []byte, sealed bool) (Reply, error) {
	name, sum, ok := bytes.Cut(payload, []byte{' '})
	if !ok {
		return Reply{}, errors.New("path and digest expected")
	}
	if err := s.uploads.finish(string(name), sum, sealed); err != nil {
		return Reply{}, err
	}
	return OK("File received correctly"), nil
}
