package inventory

import (
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/agent"
)

// stamp records a database file's inode, size and modification time after the last
// request, to detect changes by other programs. The zero value records only that the
// file existed.
type stamp struct {
	inode       uint64
	size, mtime int64
}

// listFiles returns a zero stamp for each agent that has a database.
func listFiles(root *os.Root) (map[agent.ID]stamp, error) {
	entries, err := fs.ReadDir(root.FS(), ".")
	stamps := map[agent.ID]stamp{}
	for _, e := range entries {
		if id, err := agent.ParseID(strings.TrimSuffix(e.Name(), ".db")); err == nil && e.Name() == fileName(id) {
			stamps[id] = stamp{}
		}
	}
	return stamps, err
}

func readStamp(path string) (st stamp, exists bool) {
	var info unix.Stat_t
	err := unix.Stat(path, &info)
	return stamp{info.Ino, info.Size, info.Mtim.Nano()}, err == nil
}

// saveStampLocked records the stamp of an agent's file. Call it when the last running
// request on that file has finished.
func (s *Store) saveStampLocked(id agent.ID) {
	path := s.path(id)
	if _, logged := readStamp(path + "-wal"); logged {
		s.stamps[id] = stamp{} // a zero stamp skips the later comparison: closing a WAL database changes the file
	} else {
		s.stamps[id], _ = readStamp(path)
	}
}

// checkStampLocked warns if another program has deleted or changed an agent's file since
// the last request. No request may be running on it.
func (s *Store) checkStampLocked(id agent.ID, isOpen bool) {
	was, known := s.stamps[id]
	if !known {
		return
	}
	delete(s.stamps, id)
	switch now, exists := readStamp(s.path(id)); {
	case isOpen && now.inode != was.inode: // no warning needed: sqlitedb rebuilds the file and logs it
	case !isOpen && !exists:
		s.o.Log.Warn("The database of an agent was deleted; its inventory is missing until the agent sends it again.", "file", s.path(id))
	case was != stamp{} && now != was:
		s.o.Log.Warn("The database of an agent was changed by another program; its earlier inventory may be lost.", "file", s.path(id))
	}
}
