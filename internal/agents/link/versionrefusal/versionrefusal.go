// Package versionrefusal tells the operator when agents are refused for being newer than
// the node, and how to admit them (docs/reference/wazuh.md#agents-of-later-releases).
package versionrefusal

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// quietTime is how long the health condition stays raised after the last refusal. A
	// refused agent tries again much sooner.
	quietTime     = 10 * time.Minute
	checkInterval = time.Minute
)

// condition means that an agent of a later release was refused in the last ten minutes
// (docs/reference/wazuh.md#agents-of-later-releases).
var condition = status.Declaration{
	Name:     "agents-too-new",
	Severity: status.Warning,
	Title:    "Agents of a later release are refused",
	Shared:   true,
}

// Refusals logs refused agents, and raises a health condition while the refusals continue.
// It is safe for concurrent use.
type Refusals struct {
	Release *wazuhversion.Current // the release that the node presents
	Health  *status.Board
	Log     *slog.Logger

	lines logging.Recurring

	mu   sync.Mutex
	last time.Time            // time of the latest refusal; zero if the condition isn't raised
	own  wazuhversion.Release // the node's release at that time
}

// Note records that an agent was refused for its version, such as "v4.14.7".
func (r *Refusals) Note(name, version string) {
	own, fix := r.Release.Get(), remedy(version)
	detail := fmt.Sprintf("Agents of a later release than this node's %s are refused. The latest: %.128q with version %.32q.", own, name, version)
	r.lines.Fail(r.Log, slog.LevelWarn, "Refused an agent of a later release than this node's.",
		slog.String("agent", name), slog.String("version", fmt.Sprintf("%.32s", version)), slog.String("own", own.String()), slog.String("remedy", fix))
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last, r.own = time.Now(), own
	r.Health.Raise(condition, detail, fix)
}

// remedy returns the ways to admit agents of a version. It never suggests that version
// itself: a client can claim any version, and raising the node's release can't be undone.
func remedy(version string) string {
	const allow = "Set <agents><allow_higher_versions> to yes in <remote> and <auth> of " + config.ConfPath + ", and restart the node."
	r, err := wazuhversion.Parse(strings.TrimPrefix(version, "v"))
	if err != nil || !r.IsSupported() || r.IsLaterSeries() {
		return allow
	}
	return fmt.Sprintf("%s In a cluster without Wazuh nodes you can instead set 'version: %s' in the master's %s, and restart the master.",
		allow, wazuhversion.Newest, layout.Settings)
}

// Run clears the health condition once no agent has been refused for quietTime, or when the
// node's release changes. It returns nil when ctx ends.
func (r *Refusals) Run(ctx context.Context) error {
	ticks := time.NewTicker(checkInterval)
	defer ticks.Stop()
	for {
		changed := r.Release.Changed()
		r.expire()
		if !wakeup.WaitUntil(ctx, changed, ticks.C) {
			return nil
		}
	}
}

func (r *Refusals) expire() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.last.IsZero() && (time.Since(r.last) >= quietTime || r.own != r.Release.Get()) {
		r.last = time.Time{}
		r.Health.Clear(condition)
	}
}
