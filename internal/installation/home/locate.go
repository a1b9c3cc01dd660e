package home

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
)

// Variable is the environment variable that holds the path of the installation
// directory.
const Variable = "TESTUDO_HOME"

const (
	// Installed is the default path of a Wazuh installation, a manager's or an agent's.
	Installed = "/var/ossec"
	// BesideAgent is the default home directory on a machine where a Wazuh agent occupies
	// the path Installed.
	BesideAgent = "/var/lib/testudo"
)

// Locate returns the installation directory and a few words on how it was chosen. It
// uses the first of these:
//   - flag, the value of --home;
//   - $TESTUDO_HOME;
//   - DIR, if the executable is in DIR/bin and DIR/etc/ossec.conf exists;
//   - [Default].
func Locate(flag string) (dir, why string) {
	return locate(flag, os.Getenv(Variable), executables(), usualPlaces().existing)
}

// LocateNew is like Locate, but for a home that is about to be created. If this user can't
// write the default home, it returns a path in the user's data directory.
func LocateNew(flag string) string {
	dir, _ := locate(flag, os.Getenv(Variable), executables(), usualPlaces().writable)
	return dir
}

// Default returns the home that commands use if none is specified
// (docs/reference/home.md#the-default-home).
func Default() string { return usualPlaces().existing() }

func locate(flag, variable string, executables []string, fallback func() string) (dir, why string) {
	switch {
	case flag != "":
		return absolute(flag), "--home"
	case variable != "":
		return absolute(variable), "$" + Variable
	}
	for _, file := range executables {
		bin := filepath.Dir(file)
		above := filepath.Dir(bin)
		if filepath.Base(bin) != "bin" {
			continue
		}
		if info, err := os.Stat(filepath.Join(above, config.ConfPath)); err == nil && info.Mode().IsRegular() {
			return above, "above the executable " + file
		}
	}
	return fallback(), "the default"
}

// places holds the candidates for the default home.
type places struct {
	installed, besideAgent string
	user                   string // "" if the user has no data directory
	canCreate              func(dir string) bool
}

func usualPlaces() places {
	p := places{installed: Installed, besideAgent: BesideAgent, canCreate: CanCreate}
	if data := os.Getenv("XDG_DATA_HOME"); filepath.IsAbs(data) {
		p.user = filepath.Join(data, "testudo")
	} else if dir, err := os.UserHomeDir(); err == nil {
		p.user = filepath.Join(dir, ".local/share/testudo")
	}
	return p
}

// existing returns the default home. If there is none yet, it returns the path at which to
// create it.
func (p places) existing() string {
	if p.user != "" && isOwnHome(p.user) { // check the owner, because under sudo $HOME may belong to another user
		return p.user
	}
	system := p.system()
	if _, err := os.Stat(system); errors.Is(err, fs.ErrNotExist) {
		return p.orUser(system)
	}
	return system
}

// writable is like existing, but avoids a home that this user can't write.
func (p places) writable() string { return p.orUser(p.existing()) }

func (p places) orUser(dir string) string {
	if p.user == "" || p.canCreate(dir) {
		return dir
	}
	return p.user
}

// system returns the path of the system-wide home. A home in besideAgent stays the default
// even after the agent is uninstalled.
func (p places) system() string {
	_, installed := os.Stat(filepath.Join(p.installed, config.ConfPath))
	_, beside := os.Stat(filepath.Join(p.besideAgent, config.ConfPath))
	if IsAgent(p.installed) || installed != nil && !errors.Is(beside, fs.ErrNotExist) {
		return p.besideAgent
	}
	return p.installed
}

// IsAgent reports whether dir holds a Wazuh agent. It returns false if ossec.conf has a
// <cluster>. Otherwise it returns true if ossec.conf has a <client> or bin/wazuh-agentd
// exists.
func IsAgent(dir string) bool {
	file, err := os.Open(filepath.Join(dir, config.ConfPath))
	var roots []*ossecxml.Element
	if err == nil {
		defer file.Close()
		roots, err = ossecxml.Parse(file, ossecxml.Limits{})
	}
	has := func(section string) bool {
		return slices.ContainsFunc(roots, func(root *ossecxml.Element) bool { return root.Child(section) != nil })
	}
	if err == nil && has("cluster") {
		return false
	}
	_, err = os.Stat(filepath.Join(dir, "bin/wazuh-agentd"))
	return err == nil || has("client")
}

// isOwnHome reports whether dir is a home that belongs to the process's user.
func isOwnHome(dir string) bool {
	info, err := os.Stat(filepath.Join(dir, config.ConfPath))
	if err != nil {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(stat.Uid) == os.Geteuid()
}

// CanCreate reports whether this user can write dir, or create it.
func CanCreate(dir string) bool {
	err := unix.Access(dir, unix.W_OK|unix.X_OK)
	if parent := filepath.Dir(dir); errors.Is(err, fs.ErrNotExist) && parent != dir {
		return CanCreate(parent)
	}
	return err == nil
}

// executables returns the paths of the running program: first the path by which it was
// invoked, which may be a symbolic link in an installation's bin/, and then the
// resolved path.
func executables() (files []string) {
	if called, err := exec.LookPath(os.Args[0]); err == nil {
		files = append(files, absolute(called))
	}
	if file, err := os.Executable(); err == nil {
		files = append(files, file)
	}
	return files
}

func absolute(dir string) string {
	if full, err := filepath.Abs(dir); err == nil {
		return full
	}
	return dir
}
