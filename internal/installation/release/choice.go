package release

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/platform/openfile"
)

// Auto is the value of the setting "version" with which a node follows its cluster
// (docs/releases.md#choose-the-version).
const Auto = "auto"

// Source says where a node has its release from.
type Source string

// The sources of a release.
const (
	FromDefault      Source = "default"
	FromInstallation Source = "installation"
	FromSetting      Source = "setting"
	FromLastRun      Source = "saved"
	FromMaster       Source = "master"
	FromWorkers      Source = "workers"
	FromElection     Source = "election"
)

// Phrase describes the source, for use after "from".
func (s Source) Phrase() string {
	switch s {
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

// Choice is the release that a node presents, and the facts behind it.
type Choice struct {
	Presented Release
	Source    Source
	Installed Release // zero if the home has no Wazuh installation
	Master    Release // of the last master, if it differs from Presented; otherwise zero
	Refused   bool    // that master refuses Presented

	// Worker is the node's name if it may join a Wazuh master. Choose leaves it empty.
	Worker string
	// RefusedName is the name that the last master refused for its dot, if any.
	RefusedName string
	// Created is when a node first started in the home. It is zero if the home had been used
	// before, by Wazuh or by an earlier Testudo.
	Created time.Time

	followers []string // see Chooser.Followers
	damage    error    // why SavedPath was ignored
}

// Choose returns the release with which a node starts in a home. setting is [Auto] or a
// version. Choose changes nothing.
func Choose(home, setting string) (Choice, error) {
	c := Choice{Presented: Baseline, Source: FromDefault}
	if installed, ok := Installed(home); ok {
		if c.Installed = installed; installed.IsSupported() {
			c.Presented, c.Source = installed, FromInstallation
		}
	}
	last, err := load(home)
	switch {
	case !errors.Is(err, fs.ErrNotExist):
		c.damage = err
	case !hasRun(home) && c.Installed == (Release{}):
		last.Created = time.Now().UTC().Truncate(time.Second)
	case hasRun(home) && c.Presented.Compare(Baseline) < 0:
		// An earlier Testudo presented Baseline here, so the agents may have that release.
		last.Version = Baseline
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
	// The daemons of an installation that was upgraded meanwhile need its formats at once.
	upgraded := c.Installed != last.Installed && c.Source == FromInstallation && c.Installed.Compare(last.Version) > 0
	if !c.IsFixed() && last.Version.IsSupported() && !upgraded {
		c.Presented, c.Source = last.Version, FromLastRun
	}
	return c, nil
}

// hasRun reports whether any Testudo node has run in a home.
func hasRun(home string) bool {
	_, err := os.Lstat(filepath.Join(home, "queue/db/cluster.db"))
	return !errors.Is(err, fs.ErrNotExist)
}

// IsFixed reports whether the setting names the release.
func (c Choice) IsFixed() bool { return c.Source == FromSetting }

// Stored returns the release that decides the formats of the home. An installation's daemons
// need its own, whatever the cluster has; only a fixed version asks for older ones.
func (c Choice) Stored() Release {
	switch {
	case c.Installed == (Release{}):
		return c.Presented
	case !c.IsFixed() && c.Installed.IsSupported():
		return c.Installed
	}
	return Min(c.Presented, c.Installed)
}

// SavedPath is the file in a home that keeps a node's release for its next start.
const SavedPath = "queue/db/testudo-version.json"

const (
	savedFormat   = 1
	maxSavedBytes = 4 << 20
)

// saved is the content of SavedPath.
type saved struct {
	Format    int      `json:"format"`
	Version   Release  `json:"version,omitzero"`
	Installed Release  `json:"installed,omitzero"`  // the installation's release at that time
	RefusedBy Release  `json:"refused_by,omitzero"` // the release of a master that the node can't join
	Followers []string `json:"followers,omitempty"`

	RefusedName string    `json:"refused_name,omitempty"`
	Created     time.Time `json:"created,omitzero"`
}

// load returns the zero value with an error.
func load(home string) (saved, error) {
	file, _, err := openfile.Regular(os.OpenFile, filepath.Join(home, SavedPath))
	if err != nil {
		return saved{}, err
	}
	defer func() { _ = file.Close() }()
	var s saved
	if err := json.NewDecoder(io.LimitReader(file, maxSavedBytes)).Decode(&s); err != nil {
		return saved{}, err
	}
	if s.Format != savedFormat {
		return saved{}, fmt.Errorf("it has format %d, which this Testudo can't read", s.Format)
	}
	return s, nil
}
