package forward

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/platform/openfile"
)

// backlog returns the uncompressed size of the source's files from a position on.
func backlog(dir string, source Source, at position) (size int64) {
	names, _ := listFiles(dir, source) // the reader reports unreadable directories
	for _, name := range names {
		switch order := compareFiles(name, at.File); {
		case order == 0:
			size += max(plainSize(filepath.Join(dir, name))-at.Offset, 0)
		case order > 0:
			size += plainSize(filepath.Join(dir, name))
		}
	}
	return size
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
func (all Forwarders) WaitingFor(path string) (names []string) {
	for _, f := range all {
		name, isBelow := strings.CutPrefix(strings.TrimSuffix(path, ".gz"), f.d.Source.dir()+"/")
		f.mu.Lock()
		at := f.done
		f.mu.Unlock()
		if isBelow && f.d.Source.hasFile(name) && compareFiles(at.File, name) <= 0 {
			names = append(names, f.d.Name)
		}
	}
	return names
}
