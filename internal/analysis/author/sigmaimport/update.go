package sigmaimport

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"sort"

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

	home  confine.Dir
	links int
	*selection
}

// Plan compares the release with the installed files, and changes nothing. The installed version
// of a broken file stays, and so do hidden files and others that an import never writes.
func (r *Release) Plan(o Options) (*Update, error) {
	u := &Update{
		Dir: path.Join(layout.SigmaDir, o.Name), Added: []string{}, Changed: []string{}, Removed: []string{},
		home: o.Home, links: r.links, Skipped: r.skipped, selection: r.choose(o.Choice),
	}
	switch n := u.notChosen; {
	case u.isUsable:
	case n != NotChosen{}:
		return nil, fmt.Errorf("none of the %d rules is chosen, so nothing was changed; lower --level or widen --status", n.Retired+n.Status+n.Level)
	case u.broken != nil:
		return nil, fmt.Errorf("no Sigma file is usable, so nothing was changed; %q, line %d: %s", u.broken[0].File, u.broken[0].Line, u.broken[0].Reason)
	default:
		return nil, errors.New("the source has no Sigma rules, so nothing was changed; give a release, or a directory with *.yml files")
	}
	installed, err := u.installed()
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", u.Dir, err)
	}
	if !o.Replace && r.isUnrelated(installed) {
		return nil, fmt.Errorf("%w in %s", ErrUnrelated, u.Dir)
	}
	for _, broken := range u.broken {
		if text, ok := installed[broken.File]; ok {
			u.files[broken.File] = text
		}
	}
	for _, name := range sorted.Keys(u.files) {
		if text, ok := installed[name]; !ok {
			u.Added = append(u.Added, name)
		} else if !bytes.Equal(text, u.files[name]) {
			u.Changed = append(u.Changed, name)
		}
		delete(installed, name)
	}
	u.Removed = slices.AppendSeq(u.Removed, maps.Keys(installed))
	sort.Strings(u.Removed)
	return u, nil
}

// installed returns the files in u.Dir that an import may have written.
func (u *Update) installed() (map[string][]byte, error) {
	dir, err := u.home.OpenRoot(u.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer dir.Close()
	old := newRelease()
	return old.files, old.readDir(dir.FS())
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
