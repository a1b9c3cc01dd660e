package node

import (
	"context"
	"errors"

	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/feature/filecheck"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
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
func (s *roleRunner) masterSettings(ctx context.Context, r *role, lease ledger.Lease) {
	m := r.master
	m.settings = settings.NewMaster(ctx, s.files.settings, settings.MasterConfig{
		Lease: lease, TakeDecision: s.files.states.TakeSettingsDecision, SetHeld: s.files.states.SetSettingsHeld, Health: r.health,
		CheckRuleset: func(cfg *config.Config, shipped map[string][]byte) error {
			return filecheck.Ruleset(cfg, shipped, m.files.Released)
		},
	})
}

// masterMounted builds the task that takes over mounted files, if the node has any.
func (s *roleRunner) masterMounted(ctx context.Context, r *role) {
	if s.options.Mounted == (mounted.Dirs{}) {
		return
	}
	r.master.mounted = r.tables.Store(mounted.Table)
	_, _ = r.master.mounted.Load(ctx) // it raises a condition
	mirror := mounted.Mirror{Dirs: s.options.Mounted, History: r.master.history, Tables: r.tables, Health: r.health, Log: s.taskLog("Settings")}
	r.group.Add("mounted files", mirror.Run)
}

// masterScale builds the task that forgets the workers that a container platform has removed.
func (s *roleRunner) masterScale(r *role) {
	if s.options.Mounted.Settings == "" {
		return
	}
	scale := mounted.Scale{
		Dirs:   s.options.Mounted,
		Absent: r.master.member.Absent,
		Forget: r.master.reasons.ForgetNode,
		Log:    s.taskLog("Settings"),
	}
	r.group.Add("scale of workers", scale.Run)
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
