package inventory

import (
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
)

// stamp records a database file's inode, size and modification time after the last
// request, to detect changes by other programs. The zero value records only that the
// file existed.
type stamp struct {
	inode       uint64
	size, mtime int64
}

// listFiles returns the agents that have a database, each with a zero stamp.
func listFiles(root *os.Root) (map[agent.ID]*file, error) {
	entries, err := fs.ReadDir(root.FS(), ".")
	files := map[agent.ID]*file{}
	for _, e := range entries {
		if id, err := agent.ParseID(strings.TrimSuffix(e.Name(), ".db")); err == nil && e.Name() == fileName(id) {
			files[id] = &file{id: id, stamp: new(stamp)}
		}
	}
	return files, err
}

func readStamp(path string) (st stamp, exists bool) {
	var info unix.Stat_t
	err := unix.Stat(path, &info)
	return stamp{info.Ino, info.Size, info.Mtim.Nano()}, err == nil
}

// saveStamp records the stamp of a locked file that has no transaction, unless the file
// hasn't been used since the last stamp.
func (s *Store) saveStamp(f *file) {
	if f.stamp != nil {
		return
	}
	f.stamp = new(stamp)
	// Leave the stamp zero if the database has a write-ahead log. Closing such a database
	// changes the file, which checkStamp would blame on another program.
	if _, logged := readStamp(s.path(f.id) + "-wal"); !logged {
		*f.stamp, _ = readStamp(s.path(f.id))
	}
}

// isAsLeft reports whether a locked file is as its last use has left it, as far as its stamp tells.
func (s *Store) isAsLeft(f *file) bool {
	if f.stamp == nil { // a transaction is open, unless the last use has failed
		return f.tx != nil
	}
	now, exists := readStamp(s.path(f.id))
	return exists && (now == *f.stamp || *f.stamp == stamp{})
}

// checkStamp warns if another program has deleted or changed a locked file since its
// last use. It then discards the cached results.
func (s *Store) checkStamp(f *file) {
	if f.stamp == nil {
		return
	}
	was, isOpen := *f.stamp, f.db != nil
	f.stamp = nil
	switch now, exists := readStamp(s.path(f.id)); {
	case isOpen && now.inode != was.inode: // no warning needed: sqlitedb rebuilds the file and logs it
		s.invalidate(f, agenttable.AllParts, Written)
	case !isOpen && !exists:
		s.invalidate(f, agenttable.AllParts, Deleted)
		s.o.Log.Warn("The database of an agent was deleted; its inventory is missing until the agent sends it again.", "file", s.path(f.id))
	case was != stamp{} && now != was:
		s.invalidate(f, agenttable.AllParts, Written)
		s.o.Log.Warn("The database of an agent was changed by another program; its earlier inventory may be lost.", "file", s.path(f.id))
	}
}
