package home

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lowport"
)

// Open opens the home in dir. Everything that the result creates belongs to the home's Owner,
// except in directories that root keeps to itself (docs/reference/home.md#owners).
func Open(dir string) (confine.Dir, error) {
	root, err := confine.Open(dir)
	if err != nil {
		return nil, err
	}
	return confine.With(root, fileowner.For(Owner(dir))), nil
}

// Owner returns the user and group to whom the node's files in dir belong: the ordinary user whose
// home it is, else Account, else root.
//
//nolint:gosec // the operator chooses the home
func Owner(dir string) fileowner.Owner {
	usual := account()
	info, err := os.Stat(dir)
	if err != nil {
		return usual
	}
	top := fileowner.Of(info)
	// The databases tell who uses a home: root may have filled a user's directory, and a user may
	// have filled root's volume.
	owner := top
	if info, err := os.Stat(filepath.Join(dir, layout.DatabaseDir)); err == nil {
		owner = fileowner.Of(info)
	}
	isPackaged := !usual.IsRoot() && top == fileowner.Owner{GID: usual.GID}
	isForeign := !top.IsRoot() && top.UID != owner.UID // a link must not let one user act as another
	if owner.IsRoot() || owner.UID == usual.UID || isPackaged || isForeign {
		return usual
	}
	if owner.GID == 0 { // "chown USER" leaves root's group, which a node must not get from it
		if u, err := user.LookupId(strconv.Itoa(owner.UID)); err == nil {
			owner.GID, _ = strconv.Atoi(u.Gid) // always a number on Unix
		}
	}
	return owner
}

// account returns the user and group of Account, or root if they don't exist.
func account() fileowner.Owner {
	if uid, gid, ok := Identity(); ok {
		return fileowner.Owner{UID: uid, GID: gid}
	}
	return fileowner.Owner{}
}

// isOrdinary reports whether a user owns all files of their home. Account shares its home
// with root.
func isOrdinary(owner fileowner.Owner) bool { return !owner.IsRoot() && owner != account() }

// ForNode returns a view of an open home in which root gives everything that it writes to the
// node, even in root's own directories.
func ForNode(root confine.Dir) confine.Dir { return viewFor(root, true) }

// ForRoot returns a view of an open home in which root keeps what it writes, with the node's
// group. In an ordinary user's home root keeps nothing, so there it equals ForNode.
func ForRoot(root confine.Dir) confine.Dir { return viewFor(root, false) }

func viewFor(root confine.Dir, forNode bool) confine.Dir {
	owner := confine.PolicyOf(root).Owner()
	switch {
	case owner.IsRoot() || os.Geteuid() != 0:
		return root
	case isOrdinary(owner):
		return confine.With(root, fileowner.By(owner))
	case !forNode:
		owner.UID = 0
	}
	return confine.With(root, fileowner.By(owner).Required())
}

// claimTop gives the home's own directory the owner of a view. It does nothing unless the process
// is root.
func claimTop(view confine.Dir) error {
	owner := confine.PolicyOf(view).Owner()
	if owner == (fileowner.Owner{}) || os.Geteuid() != 0 {
		return nil
	}
	return view.Chown(".", owner.UID, owner.GID)
}

// CreateExport creates a new file with mode 0600 at a path that the operator has chosen, for secrets
// of the home in dir. The file stays its creator's, unless IsInUsersHome.
func CreateExport(dir, path string) (*os.File, error) {
	const flag = os.O_RDWR | os.O_CREATE | os.O_EXCL
	if IsInUsersHome(dir, path) {
		return fileowner.OpenFile(path, flag, 0o600)
	}
	return os.OpenFile(path, flag, 0o600)
}

// IsInUsersHome reports whether path lies in the home in dir, and that home is an ordinary user's.
func IsInUsersHome(dir, path string) bool {
	within, err := filepath.Rel(absolute(dir), absolute(path))
	return err == nil && filepath.IsLocal(within) && isOrdinary(Owner(dir))
}

// NodeIdentity returns the user and group of the node in dir: those of the running process, else
// the home's Owner. ok is false for a stopped node whose Owner is root.
func NodeIdentity(dir string) (uid, gid int, ok bool) {
	if pid, _ := LockOwner(dir); pid > 0 && !WasReserved(dir) {
		var process syscall.Stat_t
		if syscall.Stat("/proc/"+strconv.Itoa(pid), &process) == nil {
			return int(process.Uid), int(process.Gid), true
		}
	}
	owner := Owner(dir)
	return owner.UID, owner.GID, !owner.IsRoot()
}

// Become drops root's privileges permanently. It does nothing unless the process is root and the
// user to isn't.
func Become(to fileowner.Owner) error {
	if to.IsRoot() || os.Geteuid() != 0 {
		return nil
	}
	err := syscall.Setgroups(Groups(to.UID, to.GID))
	if err == nil {
		err = syscall.Setgid(to.GID)
	}
	if err == nil {
		err = lowport.Setuid(to.UID)
	}
	if err != nil {
		return fmt.Errorf("become user %s: %w", UserName(to.UID), err)
	}
	return nil
}

// AsOwner runs f with the rights of the home's Owner if this process is root, and otherwise with
// its own. Use it to create a socket in the home: the owner can plant symbolic links there, so a
// chmod by root would be unsafe.
func AsOwner(dir string, f func() error) (err error) {
	owner := Owner(dir)
	if owner.IsRoot() || os.Geteuid() != 0 {
		return f()
	}
	if failure := RunAs(owner.UID, owner.GID, func() { err = f() }); failure != nil {
		return fmt.Errorf("become user %s: %w", UserName(owner.UID), failure)
	}
	return err
}

// Identity returns the user and group ids of Account. ok is false if either does not
// exist. To find the owner of a home, use Owner.
func Identity() (uid, gid int, ok bool) {
	u, err := user.Lookup(Account)
	if err != nil {
		return 0, 0, false
	}
	g, err := user.LookupGroup(Account)
	if err != nil {
		return 0, 0, false
	}
	uid, uidErr := strconv.Atoi(u.Uid)
	gid, gidErr := strconv.Atoi(g.Gid)
	return uid, gid, uidErr == nil && gidErr == nil
}

// UserName returns the name of a user, or its id if it has none.
func UserName(uid int) string {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return strconv.Itoa(uid)
}

// Groups returns gid followed by the user's supplementary groups. A node needs the
// supplementary groups to read log files.
func Groups(uid, gid int) []int {
	groups := []int{gid}
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		ids, _ := u.GroupIds() // on error the node later reports the logs that it can't read
		for _, text := range ids {
			if id, err := strconv.Atoi(text); err == nil && id != gid {
				groups = append(groups, id)
			}
		}
	}
	return groups
}
