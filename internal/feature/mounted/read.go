// Package mounted reads the directories of settings and secrets that a container platform gives
// a node, and makes the master take their files over (docs/containers.md).
package mounted

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/platform/textfile"
)

// The limits of the mounted directories together.
const (
	maxEntries = 10_000
	maxBytes   = 64 << 20
)

// joinSecrets names the files of Dirs.Secrets from which the standing invitations derive.
var joinSecrets = map[identity.Role]string{identity.Eligible: "masters", identity.Worker: "workers"}

// The files of Dirs.Secrets with the API's certificate and its key. Kubernetes uses these names.
const (
	CertificateFile = "tls.crt"
	KeyFile         = "tls.key"
)

// Dirs names the mounted directories. Either may be empty.
type Dirs struct {
	Settings string // files for etc/
	Secrets  string // the secrets for joining, and credentials for etc/
}

// Invitations returns the standing invitations of a node in this role, its own first. A
// master-eligible node also needs that of the workers, in order to admit them.
func (d Dirs) Invitations(role identity.Role) (all []*identity.Standing, _ error) {
	var previous string
	for _, role := range slices.Compact([]identity.Role{role, identity.Worker}) {
		file := filepath.Join(d.Secrets, joinSecrets[role])
		data, err := os.ReadFile(filepath.Clean(file))
		if err != nil {
			return nil, fmt.Errorf("read the secret for joining: %w", err)
		}
		secret, err := textfile.FirstLine(data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		invitation, err := identity.NewStanding(role, secret)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if secret == previous {
			return nil, fmt.Errorf("%s equals the file %s, so any worker could become the master; give each a random secret", file, joinSecrets[identity.Eligible])
		}
		all, previous = append(all, invitation), secret
	}
	return all, nil
}

// Files maps paths in the home to the contents of mounted files.
type Files map[string][]byte

// Read returns the mounted files that the master takes over.
func (d Dirs) Read() (Files, error) {
	r := reader{files: Files{}}
	for _, dir := range []string{d.Settings, d.Secrets} {
		if dir != "" {
			if err := r.walk(dir, ""); err != nil {
				return nil, err
			}
		}
	}
	for _, name := range []string{joinSecrets[identity.Eligible], joinSecrets[identity.Worker], scaleFile} {
		delete(r.files, homePath(name))
	}
	for _, name := range []string{CertificateFile, KeyFile} {
		if !r.files.IsCredential(name) {
			delete(r.files, homePath(name))
		}
	}
	return r.files, nil
}

// IsCredential reports whether the mounted settings name the home's copy of a mounted file.
func (f Files) IsCredential(name string) bool {
	namesIt := func(file string) bool { return bytes.Contains(f[file], []byte(homePath(name))) }
	return slices.ContainsFunc(localsettings.Files(), namesIt)
}

type reader struct {
	files   Files
	entries int
	bytes   int64
}

// walk reads the directory dir below root. It follows links and skips hidden names, because
// Kubernetes links each file into a hidden directory.
func (r *reader) walk(root, dir string) error {
	entries, err := os.ReadDir(filepath.Join(root, dir))
	for _, entry := range entries {
		if name := entry.Name(); err == nil && name[0] != '.' && !strings.HasSuffix(name, "~") {
			err = r.add(root, path.Join(dir, name))
		}
	}
	return err
}

func (r *reader) add(root, name string) error {
	file, target := filepath.Join(root, name), homePath(name)
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	r.entries, r.bytes = r.entries+1, r.bytes+info.Size()
	switch {
	case r.entries > maxEntries || r.bytes > maxBytes:
		return fmt.Errorf("%s has more than %d files or %s", root, maxEntries, config.ByteSize(maxBytes))
	case info.IsDir():
		return r.walk(root, name)
	case !info.Mode().IsRegular() || !strings.HasPrefix(target, "etc/") && target != config.APIConfPath:
		return errors.New(file + " isn't a regular file for etc/; remove it")
	case r.files[target] != nil:
		return fmt.Errorf("%s is the second mounted file for %s; remove one", file, target)
	}
	r.files[target], err = os.ReadFile(filepath.Clean(file))
	return err
}

// homePath returns the path in the home for a mounted file. Two underscores stand for a slash,
// which the key of a ConfigMap can't hold.
func homePath(name string) string {
	if name == path.Base(config.APIConfPath) {
		return config.APIConfPath
	}
	return path.Join("etc", strings.ReplaceAll(name, "__", "/"))
}

// isSynchronised reports whether a file is a rule, a decoder, a list or a group's file.
func isSynchronised(file string) bool {
	dirs := []string{layout.RulesDir, layout.DecodersDir, layout.ListsDir, layout.SharedDir}
	return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(file, dir+"/") })
}

// Settings returns the files of settings and credentials, without a node's own values. It refuses
// an ossec.conf that would let agents enrol without the mounted password.
func (f Files) Settings() (settings.Set, error) {
	if f.ignoresPassword() {
		return nil, errors.New("ossec.conf would turn the enrolment password off; set <use_password> to yes in its section <auth>, or don't mount authd.pass")
	}
	set := settings.Set(maps.Clone(f))
	maps.DeleteFunc(set, func(file string, _ []byte) bool { return isSynchronised(file) })
	return set.Shared()
}

// ignoresPassword reports whether an enrolment password is mounted with an ossec.conf that doesn't require it.
func (f Files) ignoresPassword() bool {
	if f[config.ConfPath] == nil || f[layout.EnrolPassword] == nil {
		return false
	}
	conf := localsettings.ValuesOf(config.ConfPath, f[config.ConfPath])
	requiresPassword := slices.Equal(slices.Compact(conf["auth.use_password"]), []string{"yes"})
	return conf != nil && !requiresPassword
}
