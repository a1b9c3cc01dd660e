package groups

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// Names, permissions and limits of group files. The directories are relative to the
// installation directory.
const (
	arConf      = "ar.conf"
	agentConf   = "agent.conf"
	template    = "agent-template.conf" // file in etc/shared that is copied as a new group's agent.conf
	dirMode     = 0o770
	fileMode    = 0o660
	maxTemplate = 1 << 20
)

// emptyConf is the agent.conf of a new group if there is no template.
const emptyConf = "<agent_config>\n\n</agent_config>\n"

var (
	// ErrName is returned for an invalid group name.
	ErrName = agent.ErrGroupName
	// ErrReserved is returned for a name that is reserved or belongs to a file in
	// etc/shared.
	ErrReserved = agent.ErrGroupReserved
	// ErrExists is returned by Create if the group already exists.
	ErrExists = errors.New("the group already exists")
	// ErrNotFound is returned when there is no such group.
	ErrNotFound = errors.New("there is no such group")
	// ErrDefault is returned for an attempt to remove the group "default", to which
	// agents belong if they have no other group.
	ErrDefault = errors.New("the group \"default\" cannot be removed")
)

// CheckName returns ErrName or ErrReserved if a new group can't have this name.
func CheckName(name string) error { return agent.CheckNewGroupName(name) }

// Create creates the directory of a group. Its agent.conf is a copy of
// etc/shared/agent-template.conf, or empty if there is no template. The group's
// database row and merged.mg are derived from the directory later. Create fails with
// ErrName, ErrReserved or ErrExists.
func Create(home confine.Dir, name string) (err error) {
	if err := CheckName(name); err != nil {
		return fmt.Errorf("create group %.64q: %w", name, err)
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("create group %s: %w", name, err)
		}
	}()
	shared, err := confine.Sub(home, layout.SharedDir)
	if err != nil {
		return err
	}
	defer shared.Close()
	if info, err := shared.Lstat(name); err == nil {
		if info.IsDir() {
			return ErrExists
		}
		return fmt.Errorf("%w: %s/%s is in the way", ErrReserved, layout.SharedDir, name)
	}
	content, err := newConf(shared)
	if err != nil {
		return err
	}
	if err := makeDir(shared, name); err != nil {
		if errors.Is(err, fs.ErrExist) {
			return ErrExists
		}
		return err
	}
	err = atomicfile.Write(shared, path.Join(name, agentConf), content,
		atomicfile.Options{Mode: fileMode, Sync: true})
	if err != nil {
		return errors.Join(err, shared.RemoveAll(name))
	}
	return nil
}

// newConf returns the content of a new group's agent.conf.
func newConf(shared confine.Dir) ([]byte, error) {
	info, err := shared.Stat(template)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
		return []byte(emptyConf), nil
	}
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxTemplate {
		return nil, fmt.Errorf("%s/%s isn't a regular file of at most %d bytes", layout.SharedDir, template, maxTemplate)
	}
	return shared.ReadFile(template)
}

// makeDir creates a directory with dirMode. It fails if the name exists.
func makeDir(root confine.Dir, name string) error {
	if err := root.Mkdir(name, 0o700); err != nil {
		return err
	}
	if err := root.Chmod(name, dirMode); err != nil { // Mkdir's mode would be reduced by the umask
		return errors.Join(err, root.Remove(name))
	}
	return nil
}

// List returns the names of all groups in byte order. A group is a directory in
// etc/shared with a valid group name; symbolic links don't count.
func List(home confine.Dir) ([]string, error) {
	shared, err := confine.Sub(home, layout.SharedDir)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	defer shared.Close()
	names, err := listShared(shared)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	return names, nil
}

// Exists reports whether List would return name. An unreadable entry counts as a group, so that an
// error never looks like a removal.
func Exists(home confine.Dir, name string) bool {
	if !agent.IsGroupDirectory(name) {
		return false
	}
	info, err := home.Lstat(path.Join(layout.SharedDir, name))
	return err == nil && info.IsDir() || err != nil && !errors.Is(err, fs.ErrNotExist)
}

func listShared(shared confine.Dir) (names []string, err error) {
	entries, err := readDir(shared, ".")
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() && agent.IsGroupDirectory(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// readDir returns the entries of a directory, sorted by name.
func readDir(root confine.Dir, name string) ([]fs.DirEntry, error) {
	dir, err := root.Open(name)
	if err != nil {
		return nil, err
	}
	entries, err := dir.ReadDir(-1)
	if err := errors.Join(err, dir.Close()); err != nil {
		return nil, err
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries, nil
}
