package sigmaimport

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sorted"
)

// ErrUnrelated means that an update would remove every installed rule.
var ErrUnrelated = errors.New("the source has none of the installed rule files")

// Options says where a release is installed, and which of its rules.
type Options struct {
	Choice
	Home    confine.Dir
	Name    string // name of the directory in layout.SigmaDir
	Replace bool   // go on despite ErrUnrelated
}

// Update is the difference between a release and the installed files.
type Update struct {
	Dir     string   `json:"directory"` // relative to the home
	Added   []string `json:"added"`     // relative to Dir
	Changed []string `json:"changed"`
	Removed []string `json:"removed"`

	Skipped map[string]int `json:"skipped_files"` // YAML files of the release, by the name of the skipped folder

	// Release identifies the release, whatever is chosen or installed.
	Release Digest `json:"-"`

	home      confine.Dir
	choice    Choice
	links     int
	installed map[string][]byte
	*selection
}

// Plan compares the release with the installed files, and changes nothing. The installed version
// of a broken file stays, and so do hidden files and others that an import never writes.
func (r *Release) Plan(o Options) (*Update, error) {
	u := &Update{
		Dir: path.Join(layout.SigmaDir, o.Name), Skipped: r.skipped,
		home: o.Home, choice: o.Choice, links: r.links, selection: r.choose(o.Choice),
	}
	if err := u.checkUsable(); err != nil {
		return nil, err
	}
	installed, err := readInstalled(u.home, u.Dir)
	if err != nil {
		return nil, err
	}
	u.installed = installed
	u.Release = digestOf(r.files)
	if !o.Replace && r.isUnrelated(u.installed) {
		return nil, fmt.Errorf("%w in %s", ErrUnrelated, u.Dir)
	}
	for _, broken := range u.broken {
		if text, ok := u.installed[broken.File]; ok {
			u.files[broken.File] = text
		}
	}
	u.compare()
	return u, nil
}

func (s *selection) checkUsable() error {
	switch n := s.notChosen; {
	case s.isUsable:
		return nil
	case n != NotChosen{}:
		return &Refusal{fmt.Sprintf("none of the %d rules is chosen, so nothing was changed", n.Retired+n.Status+n.Level), "lower --level or widen --status"}
	case s.broken != nil:
		first := s.broken[0]
		return fmt.Errorf("no Sigma file is usable, so nothing was changed; %q, line %d: %s", first.File, first.Line, first.Reason)
	}
	return &Refusal{"the source has no Sigma rules, so nothing was changed", "give a release, or a directory with *.yml files"}
}

// compare fills the lists of added, changed and removed files.
func (u *Update) compare() {
	u.Added, u.Changed, u.Removed = []string{}, []string{}, []string{}
	for _, name := range sorted.Keys(u.files) {
		if text, ok := u.installed[name]; !ok {
			u.Added = append(u.Added, name)
		} else if !bytes.Equal(text, u.files[name]) {
			u.Changed = append(u.Changed, name)
		}
	}
	for _, name := range sorted.Keys(u.installed) {
		if _, stays := u.files[name]; !stays {
			u.Removed = append(u.Removed, name)
		}
	}
}

// IsEmpty reports whether the update changes no file.
func (u *Update) IsEmpty() bool { return len(u.Added)+len(u.Changed)+len(u.Removed) == 0 }

// Counts returns how many files the update adds, changes and removes, as text.
func (u *Update) Counts() string {
	return fmt.Sprintf("%d added, %d changed, %d removed", len(u.Added), len(u.Changed), len(u.Removed))
}

// Digest identifies a set of files with their names. That of no files is "".
type Digest string

func digestOf(files map[string][]byte) Digest {
	if len(files) == 0 {
		return ""
	}
	hash := sha256.New()
	for _, name := range sorted.Keys(files) {
		fmt.Fprintf(hash, "%q %d\n", name, len(files[name]))
		hash.Write(files[name])
	}
	return Digest(hex.EncodeToString(hash.Sum(nil)))
}

// Result returns what Installed returns after the update.
func (u *Update) Result() Digest { return digestOf(u.files) }

// Installed returns the digest of the files in dir that an import may have written.
func Installed(home confine.Dir, dir string) (Digest, error) {
	files, err := readInstalled(home, dir)
	return digestOf(files), err
}

func readInstalled(home confine.Dir, dir string) (map[string][]byte, error) {
	root, err := home.OpenRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", dir, err)
	}
	defer root.Close()
	old := newRelease()
	if err := old.readDir(root.FS()); err != nil {
		return nil, fmt.Errorf("read %s: %w", dir, err)
	}
	return old.files, nil
}

// isUnrelated reports whether rules are installed, and no file of r has the name of one.
func (r *Release) isUnrelated(installed map[string][]byte) bool {
	names := map[string]bool{}
	for name := range installed {
		if ruleset.IsSigma(name) {
			names[path.Base(name)] = true
		}
	}
	for name := range r.files {
		if names[path.Base(name)] {
			return false
		}
	}
	return len(names) > 0
}
