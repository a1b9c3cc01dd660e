// Package confine restricts file access to one directory tree, like os.Root, but lets an
// operator link parts of it elsewhere.
//
// The first two elements of a path, such as "queue" or "etc/shared", may be symbolic links
// to anywhere. So may the last element, if it leads to a regular file. The directories
// between them, which peers and users may choose, can't lead outside the tree. Nothing that
// a peer sends becomes a link. A file that the node serves to others, such as a rule file,
// may not be a link to the node's credentials.
package confine

import (
	"errors"
	"io/fs"
	"os"
)

// ErrBrokenLink is wrapped in the error for a link that leaves the tree and has no target.
var ErrBrokenLink = errors.New("broken link")

// Dir gives access to the files below one directory and rejects paths that lead outside
// it. Its methods are a subset of those of *os.Root, which implements Dir.
type Dir interface {
	Name() string
	FS() fs.FS
	Open(name string) (*os.File, error)
	OpenFile(name string, flag int, perm fs.FileMode) (*os.File, error)
	OpenRoot(name string) (*os.Root, error)
	ReadFile(name string) ([]byte, error)
	WriteFile(name string, data []byte, perm fs.FileMode) error
	Stat(name string) (fs.FileInfo, error)
	Lstat(name string) (fs.FileInfo, error)
	Mkdir(name string, perm fs.FileMode) error
	MkdirAll(name string, perm fs.FileMode) error
	Chmod(name string, mode fs.FileMode) error
	Chown(name string, uid, gid int) error
	Lchown(name string, uid, gid int) error
	Rename(from, to string) error
	Remove(name string) error
	RemoveAll(name string) error
	Close() error
}
