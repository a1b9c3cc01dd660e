package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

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
)

// topMode is the mode of the home's own directory.
const topMode = 0o750

// directory is one of the standard directories of an installation.
type directory struct {
	path string
	mode fs.FileMode
	own  bool // whether it is the node's; otherwise see ForRoot
}

// skeleton returns the standard directories of an installation, parents first.
func skeleton() []directory {
	return []directory{
		{".", topMode, false},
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
		{layout.MastersDir, 0o750, true},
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
	Own  bool // whether it is the node's; otherwise see ForRoot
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

// MakeFor creates dir and its missing directories for a restore. If isNew is true, it also gives
// an existing dir its owner and mode.
func MakeFor(dir string, isNew, isWitness bool) error {
	if _, err := openOrMake(dir); err != nil {
		return err
	}
	root, err := Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if isNew && os.Geteuid() == 0 && !Owner(dir).IsRoot() {
		view := viewFor(root, isWitness)
		if err := errors.Join(claimTop(view), root.Chmod(".", topMode)); err != nil {
			return fmt.Errorf("make directory of home: %w", err)
		}
	}
	wanted := skeleton()
	if isWitness {
		wanted = slices.Concat(leadingTo(layout.RunDir), leadingTo(layout.DatabaseBackupDir))
		for i := range wanted {
			wanted[i].own = true
		}
	}
	_, err = makeDirectories(root, wanted)
	return err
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
	root, err := Open(dir)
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
	return makeDirectory(root, directory{d.Path, d.Mode, d.Own})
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
	for _, d := range wanted {
		if d.path == "." {
			continue
		}
		made, err := makeDirectory(root, d)
		if err != nil {
			return created, fmt.Errorf("make directory of home: %w", err)
		}
		if made {
			created = append(created, d.path)
		}
	}
	return created, nil
}

func makeDirectory(root confine.Dir, d directory) (made bool, err error) {
	if err := viewFor(root, d.own).Mkdir(d.path, 0o700); errors.Is(err, fs.ErrExist) {
		info, err := root.Stat(d.path)
		if err == nil && !info.IsDir() {
			err = &fs.PathError{Op: "mkdir", Path: d.path, Err: errors.New("exists and is not a directory")}
		}
		return false, err
	} else if err != nil {
		return false, err
	}
	// Set the mode with Chmod, because Mkdir applies the umask.
	return true, root.Chmod(d.path, d.mode)
}
