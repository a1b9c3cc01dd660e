package filetree

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/fileowner"
)

// Format of the cache file; all numbers are little-endian:
//
//	16 bytes  "testudo-digests" and the format version
//	 8 bytes  number of records
//	104 bytes per record: device, inode, size, mtime, ctime (ns), digest
//	64 bytes  BLAKE2b-512 of all preceding bytes
//
// A reboot may renumber devices. No record matches then, and every file is hashed once.
const (
	cacheMagic      = "testudo-digests\x01"
	cacheHeaderSize = len(cacheMagic) + 8
	cacheRecordSize = 5*8 + manifest.DigestSize
	maxCacheRecords = 1_000_000
	cacheMode       = 0o600
)

var errCache = errors.New("not a digest cache, or a damaged one")

// loadCache returns the digests in the cache file, or nil if it is missing or damaged.
func (t *Tree) loadCache() map[stamp]manifest.Digest {
	if t.opts.CacheFile == "" {
		return nil
	}
	known, err := t.readCacheFile()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		t.log.Warn("Can't read the digest cache; hashing every file again.", "file", t.opts.CacheFile, "error", err)
	}
	return known
}

func (t *Tree) readCacheFile() (map[stamp]manifest.Digest, error) {
	dir, name, err := t.cacheDir()
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	// Remove a temporary file that a crash may have left.
	if err := dir.Remove(temporaryName(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	f, err := dir.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return readCache(f)
}

// cacheDir opens the directory of the cache file. It follows links, which is safe
// because the path never comes from a peer.
func (t *Tree) cacheDir() (dir *os.Root, name string, err error) {
	path := filepath.Join(t.home, t.opts.CacheFile)
	dir, err = os.OpenRoot(filepath.Dir(path))
	return dir, filepath.Base(path), err
}

// saveCache writes the digests to the cache file, except for files that were modified
// too recently to be trusted (see file.settled). If it fails repeatedly, it logs only
// the first failure, because a missing cache merely slows down the next start.
func (t *Tree) saveCache() {
	t.saved, t.unsaved = time.Now(), 0
	if t.opts.CacheFile == "" {
		return
	}
	err := t.replaceCache()
	if err != nil && !t.cacheBroken {
		t.log.Warn("Can't write the digest cache; the next start will hash every file.", "file", t.opts.CacheFile, "error", err)
	}
	t.cacheBroken = err != nil
	if t.cacheBroken {
		t.unsaved = 1 // keep the cache marked as changed, so that maybeSave retries after saveEvery
	}
}

// replaceCache writes the cache to a temporary file and renames it. It doesn't sync,
// because the checksum detects a damaged file.
func (t *Tree) replaceCache() error {
	dir, name, err := t.cacheDir()
	if err != nil {
		return err
	}
	defer dir.Close()
	temporary := temporaryName(name)
	f, err := fileowner.Inherit().OpenFile(dir, temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, cacheMode)
	if err != nil {
		return err
	}
	err = errors.Join(writeCache(f, t.settledFiles()), f.Close())
	if err == nil {
		err = dir.Rename(temporary, name)
	}
	if err != nil {
		return errors.Join(err, dir.Remove(temporary))
	}
	return nil
}

func (t *Tree) settledFiles() []*file {
	var files []*file
	for i := range t.roots {
		t.roots[i].dir.eachFile(func(f *file) {
			if f.entry != nil && f.settled && len(files) < maxCacheRecords {
				files = append(files, f)
			}
		})
	}
	return files
}

func writeCache(w io.Writer, files []*file) error {
	hasher := manifest.NewHasher()
	out := bufio.NewWriterSize(w, 64<<10)
	all := io.MultiWriter(out, hasher)
	head := binary.LittleEndian.AppendUint64([]byte(cacheMagic), uint64(len(files)))
	if _, err := all.Write(head); err != nil {
		return err
	}
	record := make([]byte, 0, cacheRecordSize)
	for _, f := range files {
		record = appendRecord(record[:0], f.stamp, f.entry.Digest)
		if _, err := all.Write(record); err != nil {
			return err
		}
	}
	sum := hasher.Digest()
	if _, err := out.Write(sum[:]); err != nil {
		return err
	}
	return out.Flush()
}

func appendRecord(b []byte, s stamp, d manifest.Digest) []byte {
	for _, n := range [5]uint64{s.dev, s.ino, uint64(s.size), uint64(s.mtime), uint64(s.ctime)} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	return append(b, d[:]...)
}

func readCache(r io.Reader) (map[stamp]manifest.Digest, error) {
	hasher := manifest.NewHasher()
	in := bufio.NewReaderSize(r, 64<<10)
	all := io.TeeReader(in, hasher)
	var head [cacheHeaderSize]byte
	if _, err := io.ReadFull(all, head[:]); err != nil {
		return nil, fmt.Errorf("%w: %w", errCache, err)
	}
	count := binary.LittleEndian.Uint64(head[len(cacheMagic):])
	if string(head[:len(cacheMagic)]) != cacheMagic || count > maxCacheRecords {
		return nil, errCache
	}
	known := map[stamp]manifest.Digest{} // don't preallocate: count may be corrupt until the checksum is verified
	var record [cacheRecordSize]byte
	for range count {
		if _, err := io.ReadFull(all, record[:]); err != nil {
			return nil, fmt.Errorf("%w: %w", errCache, err)
		}
		s, d := parseRecord(record[:])
		known[s] = d
	}
	want := hasher.Digest()
	var sum manifest.Digest
	if _, err := io.ReadFull(in, sum[:]); err != nil || sum != want {
		return nil, errCache
	}
	if _, err := in.ReadByte(); !errors.Is(err, io.EOF) {
		return nil, errCache
	}
	return known, nil
}

func parseRecord(b []byte) (stamp, manifest.Digest) {
	n := func(i int) uint64 { return binary.LittleEndian.Uint64(b[8*i:]) }
	s := stamp{dev: n(0), ino: n(1), size: int64(n(2)), mtime: int64(n(3)), ctime: int64(n(4))}
	return s, manifest.Digest(b[40:])
}
