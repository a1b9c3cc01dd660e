//go:build !unix

package atomicfile

import (
	"io/fs"
	"os"
)

// chown does nothing on systems without numeric owners.
func chown(*os.File, fs.FileInfo, Options) error { return nil }
