package home

import (
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"testudo/internal/platform/confine"
)

// MaxKeysSize bounds client.keys in bytes: ten million lines of usual length.
const MaxKeysSize = 1 << 30

// ErrKeysTooLarge is returned for a client.keys larger than MaxKeysSize.
var ErrKeysTooLarge = fmt.Errorf("client.keys has more than %d bytes", MaxKeysSize)

// OpenKeys opens client.keys for reading. It refuses anything but a regular file of at
// most MaxKeysSize bytes, and doesn't block on a named pipe. The error for a missing file
// is fs.ErrNotExist.
func OpenKeys(root confine.Dir) (*os.File, fs.FileInfo, error) {
	f, err := root.OpenFile(KeysPath, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	info, err := f.Stat()
	switch {
	case err != nil:
	case !info.Mode().IsRegular():
		err = fmt.Errorf("%s is not a regular file", KeysPath)
	case info.Size() > MaxKeysSize:
		err = ErrKeysTooLarge
	default:
		return f, info, nil
	}
	f.Close()
	return nil, nil, err
}
