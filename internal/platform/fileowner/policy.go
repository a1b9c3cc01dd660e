package fileowner

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Owner is a user and a group. The zero value is root.
type Owner struct {
	UID, GID int
}

// Of returns the owner of a file.
func Of(info fs.FileInfo) Owner {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return Owner{int(stat.Uid), int(stat.Gid)}
	}
	return Owner{}
}

// IsRoot reports whether the user is root.
func (o Owner) IsRoot() bool { return o.UID == 0 }

// Policy chooses the owner of new files. A process that isn't root can set only their group. Where
// the system forbids the change, as in a container without CAP_CHOWN, a file stays with its creator.
type Policy struct {
	owner      Owner
	isFixed    bool // the directory doesn't matter
	isRequired bool // a forbidden change is an error
}

// Inherit returns the zero Policy: what root creates gets the owner and group of its directory.
func Inherit() Policy { return Policy{} }

// For gives files to a user, except in a directory that root keeps from that user. There they get
// only the group, so that no link can win the user a file among root's programs. For root, it is
// Inherit.
func For(user Owner) Policy { return Policy{owner: user} }

// By gives files to an owner in any directory.
func By(owner Owner) Policy { return Policy{owner: owner, isFixed: true} }

// ByCreator leaves files with the user of this process.
func ByCreator() Policy { return By(Owner{os.Geteuid(), os.Getegid()}) }

// Required returns a Policy that fails rather than leave a file with its creator.
func (p Policy) Required() Policy {
	p.isRequired = true
	return p
}

// Owner returns the argument of For or By.
func (p Policy) Owner() Owner { return p.owner }

// Replacing returns the Policy for a file that takes the place of old: it keeps old's owner,
// unless p is a result of By.
func (p Policy) Replacing(old fs.FileInfo) Policy {
	if p.isFixed {
		return p
	}
	return By(Of(old))
}

// applies reports whether a new file may need another owner or group.
func (p Policy) applies() bool {
	self := os.Geteuid()
	isForOtherUser := !p.owner.IsRoot() && p.owner.UID != self
	return self == 0 || p.isFixed || isForOtherUser
}

// choose returns the owner of a new file in dir.
func (p Policy) choose(dir fs.FileInfo) Owner {
	holder := Of(dir)
	groupMayWrite := holder.GID == p.owner.GID && dir.Mode()&0o020 != 0
	isOpenToUser := groupMayWrite || dir.Mode()&0o002 != 0
	switch {
	case p.isFixed:
		return p.owner
	case p.owner.IsRoot():
		return holder
	case holder.IsRoot() && !isOpenToUser:
		return Owner{GID: p.owner.GID}
	}
	return p.owner
}

// adopt sets the owner of an entry that this process has just created, and removes the entry if
// that fails. isNew must recognise it, because the directory's user can put another in its place.
func (p Policy) adopt(d Dir, name string, isNew func(fs.FileInfo) bool) error {
	if !p.applies() {
		return nil
	}
	err := p.chown(d, filepath.Clean(name), isNew)
	isForbidden := errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.EINVAL) || errors.Is(err, errors.ErrUnsupported)
	if err == nil || errors.Is(err, fs.ErrNotExist) || isForbidden && !p.isRequired {
		return nil
	}
	return errors.Join(&fs.PathError{Op: "chown", Path: name, Err: err}, d.Remove(name))
}

// chown works on descriptors, so that it changes the entry that it has checked, in the directory
// that it has checked.
func (p Policy) chown(d Dir, name string, isNew func(fs.FileInfo) bool) error {
	dir, err := d.OpenFile(filepath.Dir(name), unix.O_DIRECTORY|unix.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	dirInfo, err := dir.Stat()
	if err != nil {
		return err
	}
	want := p.choose(dirInfo)
	if want == ByCreator().owner && dirInfo.Mode()&fs.ModeSetgid == 0 {
		return nil
	}

	fd, err := unix.Openat(int(dir.Fd()), filepath.Base(name), unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	entry := os.NewFile(uintptr(fd), name)
	defer entry.Close()
	info, err := entry.Stat()
	if err != nil {
		return err
	}

	self := os.Geteuid()
	if !isNew(info) || Of(info).UID != self {
		return nil
	}
	if self != 0 {
		want.UID = self
	}
	return unix.Fchownat(fd, "", want.UID, want.GID, unix.AT_EMPTY_PATH)
}
