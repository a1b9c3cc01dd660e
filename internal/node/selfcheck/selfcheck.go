// Package selfcheck has the quick checks with which a node judges itself: its files of settings, its
// disks, its keys and certificates, and its readiness. A running node raises the results as conditions, and
// "testudo doctor" calls the same checks. All are warnings, so that the node stays ready and can
// still be elected.
//
// The checks run every 4 s and before each report. Between reports, unchanged settings and the needs
// of the next start are checked only once a minute.
package selfcheck

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/lastgood"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

const (
	interval = 4 * time.Second
	// rereadInterval is how often unchanged settings are checked again, because they name other files.
	rereadInterval = time.Minute
	// startTime is how long a node may take to become ready.
	startTime = 30 * time.Second
)

// NotReady means that the node hasn't been ready for agents for 30 s, and no critical condition
// says why (docs/monitoring.md#send-agents-only-to-ready-nodes).
var NotReady = status.Declaration{
	Name: "not-ready", Severity: status.Warning, Title: "The node isn't ready for agents",
	CoveredBy: []string{"no-master", "files-behind", "files-not-applied", "keys-not-applied"},
}

// Config configures a Checker. Its functions aren't called until the node runs.
type Config struct {
	Settings    func() *config.Config                 // returns the settings that are in force
	Unread      func() []string                       // returns the files with changes that the node hasn't read
	WhyNotReady func() string                         // returns "" if the node is ready
	Obstacles   func(*config.Config) []config.Problem // see preflight.Obstacles
	Enrolment   func() status.Conditions              // judges open enrolment; may be nil
	Identity    *identity.Holder
	Health      *status.Board
	Notifier    *filewatch.Notifier // avoids polling unchanged files; may be nil
}

// Checker keeps the results of the checks on a node's board. It is safe for concurrent use.
type Checker struct {
	cfg   Config
	board *status.Board // holds only the Checker's conditions

	forecast atomic.Pointer[Forecast] // nil before the first check

	mu        sync.Mutex
	files     lastgood.Files // as they were at readAt
	readAt    time.Time
	disk      onDisk
	problems  []config.Problem
	obstacles []config.Problem
	unread    []string
	loaded    []Certificate // as they were at the start or the last reload
	wasReady  time.Time
	forecasts forecaster
}

// New returns the Checker of a node that has just loaded its settings and certificates.
func New(cfg Config) *Checker {
	return &Checker{
		cfg:      cfg,
		board:    cfg.Health.Scope(),
		loaded:   Certificates(cfg.Settings()),
		wasReady: time.Now(),
		disk:     onDisk{watch: cfg.Notifier.Watch()},
	}
}

// Run repeats the checks until ctx ends.
func (c *Checker) Run(ctx context.Context) error {
	defer c.disk.watch.Close()
	for lifecycle.WaitTick(ctx, interval) {
		c.check(rereadInterval)
	}
	return nil
}

// Check runs all checks now.
func (c *Checker) Check() { c.check(0) }

// Forecast returns the result of the last check of the disks.
func (c *Checker) Forecast() Forecast {
	if f := c.forecast.Load(); f != nil {
		return *f
	}
	return forecastOf(Disks(c.cfg.Settings()))
}

// Reloaded tells the Checker that the node has loaded its certificates again.
func (c *Checker) Reloaded() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.loaded = Certificates(c.cfg.Settings())
}

// check runs the checks. It reuses the result for unchanged settings if that is younger than maxAge.
func (c *Checker) check(maxAge time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	running := c.cfg.Settings()
	now := time.Now()
	raised := c.cfg.Health.All()
	c.disk.refresh(running, maxAge == 0)
	c.readSettings(running, maxAge)

	found := settingsConditions(c.problems, c.unread, raised)
	found = append(found, c.disk.undone...)
	found = append(found, startConditions(c.obstacles, c.cfg.Identity, running.Home)...)
	found = append(found, c.disk.unprotected...)
	if c.cfg.Enrolment != nil {
		found = append(found, c.cfg.Enrolment()...)
	}

	disks := c.forecasts.disks(running, maxAge)
	c.forecast.Store(new(forecastOf(disks)))
	for _, disk := range disks {
		found = append(found, disk.Conditions()...)
	}

	// A renewed file doesn't help until it is loaded.
	for _, certificate := range slices.Concat(c.loaded, c.disk.certificates) {
		found = append(found, certificate.Conditions(now)...)
	}
	found = append(found, identityConditions(c.cfg.Identity, running.Testudo.Limits.CertificateLifetime, now)...)
	found = append(found, c.readiness(now)...)

	for i := range found {
		found[i].Detail = WithoutHome(found[i].Detail, running.Home)
	}
	c.board.Replace(found)
}

// WithoutHome makes the paths in text relative to the home, whose place the API doesn't reveal.
func WithoutHome(text, home string) string {
	prefix := filepath.Clean(home) + "/"
	text = strings.TrimPrefix(text, prefix)
	return strings.NewReplacer(" "+prefix, " ", `"`+prefix, `"`).Replace(text)
}

func (c *Checker) readSettings(running *config.Config, maxAge time.Duration) {
	if running.ConfFile == "" { // the node runs inside another program, without such files
		return
	}
	files := c.disk.settings
	isCurrent := files.Equal(c.files) && time.Since(c.readAt) < maxAge
	if isCurrent && len(c.obstacles) == 0 { // an obstacle may be a key that is just being replaced
		return
	}
	c.files = files
	c.readAt = time.Now()
	_, c.problems = lastgood.Reread(running)
	if isIdentityGone(c.cfg.Identity, running.Home) {
		c.problems = slices.DeleteFunc(c.problems, IsMissingKey)
	}
	c.obstacles = c.cfg.Obstacles(running)
	c.unread = c.cfg.Unread()
}

func (c *Checker) readiness(now time.Time) status.Conditions {
	reason := c.cfg.WhyNotReady()
	if reason == "" {
		c.wasReady = now
	}
	if now.Sub(c.wasReady) < startTime || c.cfg.Health.Worst() == status.Critical {
		return nil
	}
	return status.Conditions{NotReady.With("The node isn't ready for agents, because "+reason+".", "See logs/cluster.log.")}
}
