package home

import (
	"fmt"
	"io/fs"
	"os"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// MaxKeysSize is the maximum size of client.keys in bytes, enough for ten million
// typical lines.
const MaxKeysSize = 1 << 30

// ErrKeysTooLarge is returned for a client.keys larger than MaxKeysSize.
var ErrKeysTooLarge = fmt.Errorf("client.keys has more than %d bytes", MaxKeysSize)

// OpenKeys opens client.keys for reading. It refuses anything but a regular file of at
// most MaxKeysSize bytes, and doesn't block on a named pipe. The error for a missing file
// is fs.ErrNotExist.
func OpenKeys(root confine.Dir) (*os.File, fs.FileInfo, error) {
	f, _, err := openfile.Regular(root.OpenFile, layout.Keys)
	if err != nil {
		return nil, nil, err
	}
	atomicfile.Hold(f) // take a shared lock: if client.keys is a mount point, it is overwritten in place
	info, err := f.Stat()
	if err == nil && info.Size() > MaxKeysSize {
		err = ErrKeysTooLarge
	}
	if err != nil {
		f.Close()
		return nil, nil, err
	}
	return f, info, nil
}
