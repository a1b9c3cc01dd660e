package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// Account is the name of the user and of the group that own an installation and run its
// daemons.
const Account = "wazuh"

// Paths relative to the installation directory.
const (
	Socket      = "c-internal.sock" // name of the local socket in layout.ClusterDir
	LocalSocket = layout.ClusterDir + "/" + Socket
	LockPath    = layout.Lock

	MastersDir     = layout.MastersDir // the election state of a master-eligible node
	MastersKeyPath = layout.MastersKey // the secret that master-eligible nodes share

)

// directory is one of the standard directories of an installation.
type directory struct {
	path string
	mode fs.FileMode
	own  bool // true: owned by Account. false: owned by root, with Account's group
}

// skeleton returns the standard directories of an installation, parents first.
func skeleton() []directory {
	return []directory{
		{".", 0o750, false},
		{"api", 0o750, false}, // also without the API: a master keeps the API's users here
		{layout.APIConfigDir, 0o770, false},
		{"backup", 0o750, true},
		{layout.DatabaseBackupDir, 0o750, true},
		{layout.UndoneDir, 0o750, true},
		{"bin", 0o750, false},
		{"etc", 0o770, true},
		{layout.DecodersDir, 0o770, true},
		{layout.ListsDir, 0o770, true},
		{layout.RulesDir, 0o770, true},
		{layout.SharedDir, 0o770, true},
		{"etc/shared/default", 0o770, true},
		{"logs", 0o770, true},
		{layout.AlertsDir, 0o750, true},
		{layout.ArchivesDir, 0o750, true},
		{layout.ClusterLogDir, 0o750, true},
		{layout.FirewallDir, 0o750, true},
		{"queue", 0o750, false},
		{layout.ResponseSocketDir, 0o770, true},
		{layout.ClusterDir, 0o770, true},
		{layout.DatabaseDir, 0o770, true},
		{layout.DiffDir, 0o750, true},
		{layout.FirstSeenDir, 0o750, true},
		{MastersDir, 0o750, true},
		{layout.CountersDir, 0o770, true},
		{layout.SocketDir, 0o770, true},
		{"queue/tasks", 0o770, true},
		{"ruleset", 0o750, false},
		{layout.ShippedDecodersDir, 0o750, false},
		{layout.ShippedRulesDir, 0o750, false},
		{"stats", 0o750, true},
		{"var", 0o750, false},
		{layout.MultigroupsDir, 0o770, true},
		{layout.RunDir, 0o770, true},
	}
}

// Directory is one of the directories that an installation needs.
type Directory struct {
	Path string // relative to the installation directory
	Mode fs.FileMode
	Own  bool // true: owned by Account. false: owned by root, with Account's group
}

// IsWritten reports whether a node needs write access to the directory. It is false for
// "backup", which root owns in a Wazuh installation; a node writes only to its
// subdirectories.
func (d Directory) IsWritten() bool { return d.Own && d.Path != "backup" }

// Directories returns the standard directories inside an installation directory,
// parents first.
func Directories() []Directory {
	var list []Directory
	for _, d := range skeleton() {
		if d.path != "." {
			list = append(list, Directory{d.path, d.mode, d.own})
		}
	}
	return list
}

// Identity returns the user and group ids of Account. ok is false if either does not
// exist; a node then keeps running as the user that started it.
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

// NodeIdentity returns the user and group of the node in dir: those of the running process,
// else the home's owner unless that is root, else Identity.
func NodeIdentity(dir string) (uid, gid int, ok bool) {
	var stat syscall.Stat_t
	if pid, _ := LockOwner(dir); pid > 0 && !WasReserved(dir) && syscall.Stat("/proc/"+strconv.Itoa(pid), &stat) == nil {
		return int(stat.Uid), int(stat.Gid), true
	}
	uid, gid, ok = Identity()
	if syscall.Stat(dir, &stat) == nil && stat.Uid != 0 && int(stat.Uid) != uid {
		return int(stat.Uid), int(stat.Gid), true
	}
	return uid, gid, ok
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

// owner decides the ownership of new files. It is active only if we are root and
// Account exists.
type owner struct {
	uid, gid int
	active   bool
}

func currentOwner() owner {
	uid, gid, ok := Identity()
	return owner{uid, gid, ok && os.Geteuid() == 0}
}

// ids returns the uid and gid to pass to chown; -1 leaves the owner unchanged. The uid is
// that of Account if own is true, and root's otherwise.
func (o owner) ids(own bool) (uid, gid int) {
	switch {
	case !o.active:
		return -1, -1
	case own:
		return o.uid, o.gid
	}
	return 0, o.gid
}

// Prepare creates the missing directories in an existing Testudo or Wazuh installation, and
// returns their relative paths. It doesn't change existing directories.
func Prepare(dir string) (created []string, err error) {
	root, err := confine.Open(dir)
	if err != nil {
		return nil, fmt.Errorf("open home: %w", err)
	}
	defer root.Close()
	return makeDirectories(root, skeleton())
}

// MakeFor creates dir and its missing directories for a restore, and returns the owner of the
// node's files: -1 unless this process is root. If isNew is true, it also gives an existing dir
// its owner and mode.
func MakeFor(dir string, isNew, isWitness bool) (uid, gid int, err error) {
	if _, err := openOrMake(dir); err != nil {
		return 0, 0, err
	}
	root, err := confine.Open(dir)
	if err != nil {
		return 0, 0, err
	}
	defer root.Close()
	uid, gid, ok := NodeIdentity(dir)
	own, wanted := owner{uid, gid, ok && os.Geteuid() == 0}, skeleton()
	if isWitness {
		wanted = slices.Concat(wanted[:1], leadingTo(layout.RunDir), leadingTo(layout.DatabaseBackupDir))
	}
	for _, d := range wanted {
		d.own = d.own || isWitness || own != currentOwner() // only Account shares its home with root
		_, err := makeDirectory(root, d, own)
		uid, gid := own.ids(d.own)
		if err == nil && d.path == "." && isNew && own.active {
			err = errors.Join(root.Chown(".", uid, gid), root.Chmod(".", d.mode))
		}
		if err != nil {
			return 0, 0, fmt.Errorf("make directory of home: %w", err)
		}
	}
	uid, gid = own.ids(true)
	return uid, gid, nil
}

// WorkDirectories lists the directories in which a node keeps its own files, parents
// first. The directories with the operator's files, such as etc, aren't among them.
func WorkDirectories() []Directory {
	return slices.DeleteFunc(Directories(), func(d Directory) bool {
		top, _, _ := strings.Cut(d.Path, "/")
		return top == "bin" || top == "etc" || top == "ruleset"
	})
}

// MakeWorkDirectories creates the missing WorkDirectories, as far as permissions allow.
// It ignores errors: a node needs only some of the directories, and reports the error
// itself when it tries to use a missing one.
func MakeWorkDirectories(dir string) {
	root, err := confine.Open(dir)
	if err != nil {
		return
	}
	defer root.Close()
	for _, d := range WorkDirectories() {
		_, _ = d.Make(root)
	}
}

// Make makes the directory with its mode and owner, unless it exists.
func (d Directory) Make(root confine.Dir) (made bool, err error) {
	return makeDirectory(root, directory{d.Path, d.Mode, d.Own}, currentOwner())
}

// leadingTo returns the standard directories that are path itself or its ancestors.
func leadingTo(path string) (needed []directory) {
	for _, d := range skeleton() {
		if strings.HasPrefix(path+"/", d.path+"/") {
			needed = append(needed, d)
		}
	}
	return needed
}

func makeDirectories(root confine.Dir, wanted []directory) (created []string, err error) {
	own := currentOwner()
	for _, d := range wanted {
		if d.path == "." {
			continue
		}
		made, err := makeDirectory(root, d, own)
		if err != nil {
			return created, fmt.Errorf("make directory of home: %w", err)
		}
		if made {
			created = append(created, d.path)
		}
	}
	return created, nil
}

func makeDirectory(root confine.Dir, d directory, own owner) (made bool, err error) {
	if err := root.Mkdir(d.path, 0o700); errors.Is(err, fs.ErrExist) {
		info, err := root.Stat(d.path)
		if err == nil && !info.IsDir() {
			err = &fs.PathError{Op: "mkdir", Path: d.path, Err: errors.New("exists and is not a directory")}
		}
		return false, err
	} else if err != nil {
		return false, err
	}
	// Set the mode with Chmod, because Mkdir applies the umask.
	if uid, gid := own.ids(d.own); gid >= 0 {
		if err := root.Chown(d.path, uid, gid); err != nil {
			return true, err
		}
	}
	return true, root.Chmod(d.path, d.mode)
}
