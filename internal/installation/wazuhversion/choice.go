package wazuhversion

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

// Auto is the value of the setting "version" that makes a node follow its cluster's version
// (docs/reference/wazuh.md#the-version-that-a-node-presents).
const Auto = "auto"

// Source says where a node's release came from.
type Source string

// The sources of a release.
const (
	FromDefault      Source = "default"
	FromNewHome      Source = "init"
	FromInstallation Source = "installation"
	FromSetting      Source = "setting"
	FromLastRun      Source = "saved"
	FromMaster       Source = "master"
	FromWorkers      Source = "workers"
	FromElection     Source = "election"
)

// Phrase returns a description of the source that can follow the word "from" in a message.
func (s Source) Phrase() string {
	switch s {
	case FromNewHome:
		return FirstPath
	case FromInstallation:
		return "the Wazuh installation"
	case FromSetting:
		return "the setting version"
	case FromLastRun:
		return "its last run"
	case FromElection:
		return "the previous master"
	case FromDefault, FromMaster, FromWorkers:
	}
	return "the " + string(s)
}

// Choice is the release that a node presents, and the facts that determined it.
type Choice struct {
	Presented Release
	Source    Source
	Installed Release // zero if the home has no Wazuh installation
	Master    Release // the last master's release, if it differs from Presented; otherwise zero
	Refused   bool    // the last master refused a worker of release Presented

	// Worker is the node's name if it may join a Wazuh master. Choose leaves it empty.
	Worker string
	// RefusedName is the node name that the last master refused because it contains a dot,
	// if any.
	RefusedName string
	// Created is when a node first started in the home. It is zero if the home had been used
	// before, by Wazuh or by Testudo 0.1.
	Created time.Time

	followers []string // see Chooser.Followers
	damage    error    // why layout.SavedVersion was ignored
	badFirst  error    // why FirstPath was ignored
}

// Choose returns the release that a node presents when it starts in the directory home.
// setting is [Auto] or a version. Choose has no side effects.
func Choose(home, setting string) (Choice, error) {
	c := Choice{Presented: Baseline, Source: FromDefault}
	if installed, ok := Installed(home); ok {
		c.Installed = installed
		if installed.IsSupported() {
			c.Presented, c.Source = installed, FromInstallation
		}
	} else if first, err := statefile.LoadFrom(home, firstFile); first.Version.IsSupported() {
		c.Presented, c.Source = first.Version, FromNewHome
		if first.Installed != (Release{}) { // Wazuh has created the home
			c.Source = FromLastRun
		}
	} else if !errors.Is(err, fs.ErrNotExist) {
		c.badFirst = cmp.Or(err, errors.New("it names no supported version"))
	}
	last, err := statefile.LoadFrom(home, savedFile)
	switch {
	case !errors.Is(err, fs.ErrNotExist):
		c.damage = err
	case !hasRun(home) && c.Installed == (Release{}):
		last.Created = time.Now().UTC().Truncate(time.Second)
	case hasRun(home) && c.Presented.Compare(Baseline) < 0:
		// The home has no saved version, but Testudo 0.1 presented Baseline here.
		// Don't go below that, because the agents may already have that release.
		last.Version = Baseline
	}
	if c.Installed == (Release{}) {
		// Keep the release of an installation that has been removed, or that a restored
		// backup lacks. A lower one would refuse its agents.
		last.Version = cmp.Or(last.Version, last.Installed)
	}
	c.followers, c.RefusedName, c.Created = last.Followers, last.RefusedName, last.Created
	if setting != Auto {
		c.Source = FromSetting
		if c.Presented, err = Parse(setting); err != nil {
			return c, fmt.Errorf("setting version: %w", err)
		}
	}
	if by := last.RefusedBy; by != (Release{}) && by != c.Presented && (c.IsFixed() || !by.IsSupported()) {
		c.Master, c.Refused = by, true
	}
	// Continue with the version of the last run, unless the Wazuh installation has been
	// upgraded since: its daemons need the new formats at once.
	upgraded := c.Installed != last.Installed && c.Source == FromInstallation && c.Installed.Compare(last.Version) > 0
	unchanged := c.Source == FromNewHome && c.Presented == last.Version
	if !c.IsFixed() && last.Version.IsSupported() && !upgraded && !unchanged {
		c.Presented, c.Source = last.Version, FromLastRun
	}
	return c, nil
}

// hasRun reports whether any Testudo node has run in a home.
func hasRun(home string) bool { return exists(home, layout.ClusterDB) }

func exists(home, path string) bool {
	_, err := os.Lstat(filepath.Join(home, path))
	return !errors.Is(err, fs.ErrNotExist)
}

// FirstPath is the file that names the release with which a master's home was created, or that of
// a Wazuh installation that has been removed. It is kept apart from layout.SavedVersion, so that a
// home that loses its databases still admits its agents.
const FirstPath = "etc/testudo-version.json"

// First returns the content to write to FirstPath for a new master. It returns nil if the
// directory already has a Wazuh installation or a node's data, because their release must
// not change.
func First(home string) []byte {
	if _, ok := Installed(home); ok || hasRun(home) || exists(home, layout.SavedVersion) || exists(home, layout.GlobalDB) {
		return nil
	}
	data, _ := statefile.Encode(firstFile, saved{Format: savedFormat, Version: Newest}) // all its fields can be encoded
	return data
}

// IsInitial reports whether the release is still the default, chosen neither by the
// operator nor by another node.
func (c Choice) IsInitial() bool { return c.Source == FromDefault || c.Source == FromNewHome }

// IsFixed reports whether the release is pinned by the "version" setting.
func (c Choice) IsFixed() bool { return c.Source == FromSetting }

// Stored returns the release whose file formats the home uses. If Wazuh is installed, that
// is the installed release, whatever the cluster runs, because its daemons need their own
// formats. Only a fixed "version" setting can select an older release.
func (c Choice) Stored() Release {
	switch {
	case c.Installed == (Release{}):
		return c.Presented
	case !c.IsFixed() && c.Installed.IsSupported():
		return c.Installed
	}
	return Min(c.Presented, c.Installed)
}

const savedFormat = 1

var (
	savedFile = statefile.File[saved]{
		Name:       layout.SavedVersion,
		Mode:       0o640,
		Version:    savedFormat,
		VersionKey: "format",
		Newline:    true,
	}
	firstFile = statefile.File[saved]{
		Name:       FirstPath,
		Mode:       0o640,
		Version:    savedFormat,
		VersionKey: "format",
		Newline:    true,
	}
)

// saved is the content of layout.SavedVersion and FirstPath.
type saved struct {
	Format    int      `json:"format"`
	Version   Release  `json:"version,omitzero"`
	Installed Release  `json:"installed,omitzero"`  // the installation's release when the file was saved
	RefusedBy Release  `json:"refused_by,omitzero"` // the release of the master that refused this node
	Followers []string `json:"followers,omitempty"`

	RefusedName string    `json:"refused_name,omitempty"`
	Created     time.Time `json:"created,omitzero"`
}
