package forward

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/openfile"
)

// backlog returns the uncompressed size of the source's files from a position on.
func backlog(dir string, source Source, at position) (size int64) {
	names, files, _ := listFiles(dir, source) // the reader reports unreadable directories
	for _, name := range names {
		switch order := files.compare(name, at.File); {
		case order == 0:
			size += max(plainSize(filepath.Join(dir, name))-at.Offset, 0)
		case order > 0:
			size += plainSize(filepath.Join(dir, name))
		}
	}
	return size
}

func (f *Forwarder) backlog(at position) int64 {
	if f.d.Mirror != nil {
		return f.d.Mirror.Waiting().Bytes
	}
	return backlog(f.in.dir, f.d.Source, at)
}

// plainSize returns the uncompressed size of a day file, or 0 if it can't be read. gzip
// records the size only modulo 4 GiB, so the result can be too small by multiples of that.
func plainSize(path string) int64 {
	if info, err := os.Stat(path); err == nil {
		return info.Size()
	}
	file, info, err := openfile.Regular(os.OpenFile, path+".gz")
	if err != nil {
		return 0
	}
	defer file.Close()
	var trailer [4]byte
	if _, err := file.ReadAt(trailer[:], info.Size()-4); err != nil {
		return 0
	}
	size := int64(binary.LittleEndian.Uint32(trailer[:]))
	for size < info.Size()/2 {
		size += 1 << 32
	}
	return size
}

// WaitingFor returns the names of the destinations that haven't finished a day file. path
// is below the home, and may end in ".gz".
func (p *Pool) WaitingFor(path string) []string {
	_, all := p.current()
	return all.waitingFor(path)
}

func (all forwarders) waitingFor(path string) (names []string) {
	for _, f := range all {
		if f.needs(path) {
			names = append(names, f.d.Name)
		}
	}
	return names
}

func (f *Forwarder) needs(path string) bool {
	name, isBelow := strings.CutPrefix(strings.TrimSuffix(path, ".gz"), f.d.Source.dir()+"/")
	if !isBelow || !f.d.Source.hasFile(name) {
		return false
	}
	if f.d.Mirror != nil {
		return f.d.Mirror.Needs(dayfile.IDOf(name))
	}
	order, err := orderIn(f.in.dir, f.d.Source)
	if err != nil {
		return true // any file may be undelivered, and the reader reports the error
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return order.compare(f.done.File, name) <= 0
}

// IsSettled reports whether WaitingFor is exact. Soon after the start it also names
// destinations that are still reading past alerts that they don't want.
func (p *Pool) IsSettled() bool {
	_, all := p.current()
	return !slices.ContainsFunc(all, func(f *Forwarder) bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return !f.isSettled
	})
}

// CountDeleted counts a deleted day file as a loss of the named destinations.
func (p *Pool) CountDeleted(names []string) {
	_, all := p.current()
	for _, f := range all {
		f.mu.Lock()
		if slices.Contains(names, f.d.Name) {
			f.status.DeletedFiles++
		}
		f.mu.Unlock()
	}
}
