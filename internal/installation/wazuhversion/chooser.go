package wazuhversion

import (
	"bytes"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

// ChooserConfig configures a Chooser.
type ChooserConfig struct {
	Home    string
	Setting string // Auto or a version
	Worker  string // see Choice.Worker
	Log     *slog.Logger
}

// Chooser updates, saves and logs the releases of a running node. It is safe for concurrent
// use.
type Chooser struct {
	Presented *Current // the release shown to other nodes, agents and clients
	Stored    *Current // see Choice.Stored; it never decreases while the node runs

	cfg      ChooserConfig
	failures logging.Recurring

	mu      sync.Mutex
	choice  Choice
	written []byte // the content of layout.SavedVersion; nil if unknown
}

// NewChooser chooses the release with which a node starts, and logs it.
func NewChooser(cfg ChooserConfig) (*Chooser, error) {
	choice, err := Choose(cfg.Home, cfg.Setting)
	if err != nil {
		return nil, err
	}
	choice.Worker = cfg.Worker
	c := &Chooser{Presented: NewCurrent(choice.Presented), Stored: NewCurrent(choice.Stored()), cfg: cfg, choice: choice}
	c.announceLocked("")
	c.choice.damage = nil
	if last, err := statefile.LoadFrom(cfg.Home, savedFile); err == nil {
		c.written, _ = statefile.Encode(savedFile, last) // can't fail: last was just parsed from JSON
		if last.Installed.IsSupported() && choice.Installed == (Release{}) {
			c.keepRemoved(last.Installed)
		}
	}
	c.saveLocked()
	return c, nil
}

// keepRemoved saves the release of a Wazuh installation that is gone in FirstPath.
func (c *Chooser) keepRemoved(r Release) {
	data, _ := statefile.Encode(firstFile, saved{Format: savedFormat, Version: r, Installed: r}) // all its fields can be encoded
	if err := c.write(firstFile, data); err != nil {
		c.cfg.Log.Warn("Can't save the version of the removed Wazuh. If queue/db is ever lost, set version in etc/testudo.yaml.",
			"version", r, "error", err)
	}
}

// Choice returns the current state.
func (c *Chooser) Choice() Choice {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.choice
}

// IsAuto reports whether the version setting is Auto, which makes the node adopt its
// cluster's release. It is false for a nil Chooser.
func (c *Chooser) IsAuto() bool { return c != nil && c.cfg.Setting == Auto }

// Learn records r as the cluster's release. The node presents it from now on, unless its
// version is fixed or r is unsupported.
func (c *Chooser) Learn(r Release, from Source) {
	c.mu.Lock()
	defer c.mu.Unlock()
	old := c.choice.Presented
	c.choice.Master, c.choice.Refused, c.choice.RefusedName = Release{}, false, ""
	if !c.IsAuto() || !r.IsSupported() {
		if r != old {
			c.choice.Master = r
		}
		c.saveLocked()
		return
	}
	c.choice.Presented, c.choice.Source = r, from
	c.saveLocked()
	if r == old {
		return
	}
	c.announceLocked(" instead of " + old.String())
	if stored := c.choice.Stored(); stored.Compare(c.Stored.Get()) > 0 {
		c.Stored.Set(stored)
	}
	c.Presented.Set(r)
}

// RefusedBy records the release of a master that this node can't join, for diagnosis.
func (c *Chooser) RefusedBy(master Release) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.choice.Master, c.choice.Refused = master, true
	c.saveLocked()
}

// NameRefused records that a master refuses the dot in this node's name, for diagnosis.
func (c *Chooser) NameRefused(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.choice.RefusedName = name
	c.saveLocked()
}

// ForgetMaster clears the records about the last master. Call it when this node is the
// master itself.
func (c *Chooser) ForgetMaster() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.choice.Master, c.choice.Refused, c.choice.RefusedName = Release{}, false, ""
	c.saveLocked()
}

// Followers returns the names last passed to SetFollowers, even if that was before a
// restart.
func (c *Chooser) Followers() []string { return slices.Clone(c.Choice().followers) }

// SetFollowers saves the names of the workers that take their version from this master.
func (c *Chooser) SetFollowers(sorted []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Equal(sorted, c.choice.followers) {
		c.choice.followers = sorted
		c.saveLocked()
	}
}

func (c *Chooser) announceLocked(instead string) {
	advice := "It follows its cluster; to pin a version, set version in etc/testudo.yaml."
	if !c.IsAuto() {
		advice = "To follow the cluster, set version in etc/testudo.yaml to auto."
	}
	c.cfg.Log.Info(fmt.Sprintf("This node presents version %s%s, from %s. %s", c.choice.Presented, instead, c.choice.Source.Phrase(), advice))
	for _, m := range c.choice.Misfits() {
		c.cfg.Log.Warn("Check the version: "+m.Text+".", "hint", m.Remedy)
	}
}

// saveLocked writes layout.SavedVersion if its content changes. It logs a failure, after which the
// next start has to learn the release again. A fixed version is saved too, so that the node
// keeps it if the setting is changed to Auto.
func (c *Chooser) saveLocked() {
	s := saved{
		Format: savedFormat, Installed: c.choice.Installed, Followers: c.choice.followers,
		RefusedName: c.choice.RefusedName, Created: c.choice.Created,
	}
	if from := c.choice.Source; from != FromDefault && from != FromInstallation {
		s.Version = c.choice.Presented
	}
	if c.choice.Refused {
		s.RefusedBy = c.choice.Master
	}
	data, err := statefile.Encode(savedFile, s)
	if err == nil && !bytes.Equal(data, c.written) {
		err = c.write(savedFile, data)
	}
	if err != nil {
		c.written = nil
		c.failures.Fail(c.cfg.Log, slog.LevelWarn, "Can't save the node's version; after a restart it may present an earlier one for a while",
			slog.String("file", layout.SavedVersion), slog.Any("error", err))
		return
	}
	c.written = data
	c.failures.Recovered(c.cfg.Log, "The node's version is saved again.")
}

func (c *Chooser) write(file statefile.File[saved], data []byte) error {
	home, err := confine.Open(c.cfg.Home)
	if err != nil {
		return err
	}
	defer func() { _ = home.Close() }()
	return statefile.Write(home, file, data)
}
