package node

import (
	"context"
	"errors"
	"slices"

	"testudo/internal/api/functions"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/confighistory"
	"testudo/internal/feature/filecheck"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// newKeeper returns the Keeper of the files that follow the master.
func newKeeper(b *base) *settings.Keeper {
	return settings.NewKeeper(settings.Config{
		Node:     b.cfg,
		Home:     b.home,
		Reload:   b.Reload,
		Notifier: b.notifier,
		Health:   b.health,
		Log:      b.taskLog("Settings"),
	})
}

// masterSettings builds the master's end of the exchange of settings. An elected master has
// adopted the ledger's settings when it returns.
func (s *roleRunner) masterSettings(ctx context.Context, r *role) (rolePart, error) {
	m := r.master
	m.settings = settings.NewMaster(ctx, s.files.settings, settings.MasterConfig{
		Lease: r.tables.Lease(), TakeDecision: s.files.states.TakeSettingsDecision, SetHeld: s.files.states.SetSettingsHeld, Health: r.health,
		CheckRuleset: func(cfg *config.Config, shipped map[string][]byte) error {
			return filecheck.Ruleset(cfg, shipped, m.files.Released)
		},
	})
	return rolePart{}, nil // see masterDistribution
}

// workerSettings makes a worker follow the master's settings.
func (s *roleRunner) workerSettings(_ context.Context, r *role) (rolePart, error) {
	end := settings.NewWorker(s.files.settings, r.health)
	r.worker.settings = end
	return rolePart{exchanges: []member.Exchange{end}, tasks: []task{{"settings", end.Run}}}, nil
}

// masterHistory builds the history of the master's settings and synchronised files.
func (s *roleRunner) masterHistory(_ context.Context, r *role) (rolePart, error) {
	m := r.master
	m.history = confighistory.New(confighistory.Config{
		Home: s.home, Tables: r.tables, Audit: s.audit.trail, Health: r.health, Log: s.taskLog("History"),
		Sources: map[string]confighistory.Source{
			confighistory.SettingsSource: &confighistory.Settings{Master: m.settings},
			confighistory.FilesSource:    &confighistory.Files{Master: m.files, Home: s.home, Config: s.cfg},
		},
		Observe: func() func(context.Context) []string { return m.changes.Observe() }, // a later part builds m.changes
		Limits:  func() (int, int64) { return s.cfg.Testudo.History.Entries, int64(s.cfg.Testudo.History.Bytes) },
	})
	return rolePart{
		tasks:    []task{{"history", m.history.Run}},
		commands: []command{answered(confighistory.Command, m.history.Handle)},
	}, nil
}

func (s *roleRunner) workerHistory(context.Context, *role) (rolePart, error) {
	return rolePart{commands: []command{leftToMaster(confighistory.Command)}}, nil
}

// masterChanges builds the API's functions that read and change settings by their keys.
func (s *roleRunner) masterChanges(_ context.Context, r *role) (rolePart, error) {
	m := r.master
	m.changes = settingsapi.New(settingsapi.Config{
		Files: m.settings, IsMounted: m.isMounted, AwaitNodes: m.restarts.AwaitSettings, Running: s.current,
	})
	return rolePart{functions: []functions.Part{m.changes}}, nil
}

// workerChanges builds functions that only say that they need the master.
func (s *roleRunner) workerChanges(context.Context, *role) (rolePart, error) {
	return rolePart{functions: []functions.Part{settingsapi.New(settingsapi.Config{})}}, nil
}

// isMounted reports whether a file of the home comes from a mount, which would undo any edit.
func (m *masterRole) isMounted(file string) bool {
	return m.mounted != nil && m.mounted.Get(file) != nil
}

// masterMounted builds the task that takes over mounted files, if the node has any.
func (s *roleRunner) masterMounted(ctx context.Context, r *role) (rolePart, error) {
	if s.options.Mounted == (mounted.Dirs{}) {
		return rolePart{}, nil
	}
	r.master.mounted = r.tables.Store(mounted.Table)
	_, _ = r.master.mounted.Load(ctx) // it raises a condition
	mirror := mounted.Mirror{Dirs: s.options.Mounted, History: r.master.history, Tables: r.tables, Health: r.health, Log: s.taskLog("Settings")}
	return rolePart{tasks: []task{{"mounted files", mirror.Run}}}, nil
}

// masterScale builds the task that forgets the workers that a container platform has removed.
func (s *roleRunner) masterScale(_ context.Context, r *role) (rolePart, error) {
	if s.options.Mounted.Settings == "" {
		return rolePart{}, nil
	}
	scale := mounted.Scale{
		Dirs: s.options.Mounted,
		Absent: func() []member.Departure { // an ephemeral worker that couldn't leave must stay a problem
			ephemeral := r.master.authority.Ephemerals()
			isEphemeral := func(d member.Departure) bool { return ephemeral[d.Name].Name != "" }
			return slices.DeleteFunc(r.master.absent(), isEphemeral)
		},
		Forget: r.master.diagnosis.ForgetNode,
		Log:    s.taskLog("Settings"),
	}
	return rolePart{lateTasks: []task{{"scale of workers", scale.Run}}}, nil
}

// storeConf calls write, which stores an uploaded ossec.conf, if the node's role allows that text.
func (n *instance) storeConf(ctx context.Context, text []byte, write func() error) (err error) {
	if r := n.roles.latest(); r.master != nil {
		err = r.master.settings.Upload(ctx, text, write)
	} else {
		err = r.worker.settings.Upload(ctx, text, write)
	}
	if errors.Is(err, settings.ErrRefused) {
		return errcode.Wrap(errcode.InvalidConfig, err.Error(), err)
	}
	return err
}

// heldSettings returns why this node, as the master, holds back the settings on its disk.
func (n *instance) heldSettings() error {
	if r := n.roles.latest(); r != nil && r.master != nil && r.master.settings.Publishes() {
		if review := r.master.settings.Review(); review != nil {
			return review.Held
		}
	}
	return nil
}

// ReloadUnlessHeld handles SIGHUP. It is like Reload, but applies nothing of a change that the master
// holds back.
func (n *instance) ReloadUnlessHeld(ctx context.Context) error {
	defer n.restarts.HangupHandled()
	if r := n.roles.latest(); r != nil && r.master != nil {
		r.master.settings.Rescan(ctx)
	}
	if err := n.heldSettings(); err != nil {
		n.taskLog("Settings").Warn("The node doesn't reload, because the changed settings are held back: " + logging.Quote(err.Error()))
		return err
	}
	return n.Reload(ctx)
}
