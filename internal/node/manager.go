package node

import (
	"context"
	"encoding/json"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/managerapi"
	"testudo/internal/installation/config"
	"testudo/internal/node/preflight"
)

// managerFunctions builds the API functions about this node itself.
func managerFunctions(b *base, state nodeState, calls dapi.Caller) (manager *managerapi.API) {
	cfg := managerapi.Config{
		Dir: b.cfg.Home, Home: b.home, Release: b.releases.presented, Stored: b.releases.stored,
		Alone: b.isAlone(), Embedded: b.plan.Running(), StandIns: b.plan.StandIns(), Starting: state.isStarting,
		ExecServed: b.plan.IsExecServed, Changed: b.changedDaemon, Restart: state.restarter(), Calls: calls, Store: state.storeConf,
		Key: b.cfg.Cluster.Key, HideKey: !b.cfg.Testudo.Local.ShowKey, Log: b.log, Metrics: b.metrics,
		Check:   func(ctx context.Context, text []byte) []config.Problem { return preflight.CheckConf(ctx, b.cfg, text) },
		Section: func(component, name string) (any, bool) { return activeSection(b, manager, component, name) },
	}
	if b.plan.Embeds(config.AnalysisService) {
		cfg.Spool = func() managerapi.Spool { return state.analyser().Spool() }
	}
	return managerapi.New(cfg)
}

// changedDaemon implements managerapi.Daemons.Changed.
func (b *base) changedDaemon(daemon string) string {
	s, ok := config.ServiceOf(daemon)
	if !ok || s != config.EnrolmentService && s != config.ListenerService { // the pid files tell about the others
		return ""
	}
	switch runs := b.currentPlan().Embeds(s); {
	case runs == b.plan.Embeds(s):
		return ""
	case runs:
		return managerapi.Running
	}
	return managerapi.Stopped
}

// activeSection returns a section of the active configuration of wazuh-execd ("com") or
// wazuh-modulesd ("wmodules"). The section is nil if it is unknown; replaced is false if
// the node doesn't do that component's work.
func activeSection(b *base, manager *managerapi.API, component, name string) (section any, replaced bool) {
	switch {
	case component == "com" && manager.ReplacesExecutor():
		return execdSection(b, manager, name), true
	case component == "wmodules" && b.plan.Embeds(config.UpgradeService):
		return modulesSection(b, name), true
	}
	return nil, false
}

type members = map[string]any

func execdSection(b *base, manager *managerapi.API, name string) any {
	set := &b.current().Execd
	switch name {
	case "active-response":
		responses := members{"disabled": yesNo(set.Disabled)}
		if len(set.RepeatedOffenders) > 0 {
			minutes := make([]int, len(set.RepeatedOffenders))
			for i, timeout := range set.RepeatedOffenders {
				minutes[i] = int(timeout.Minutes())
			}
			responses["repeated_offenders"] = minutes
		}
		return members{name: responses}
	case "internal":
		return members{name: members{"execd": members{"request_timeout": set.RequestTimeout, "max_restart_lock": set.MaxRestartLock}}}
	case "logging":
		return members{name: manager.LogFormats()}
	case "cluster":
		if text, err := b.clusterSection().JSON(); err == nil {
			return json.RawMessage(text)
		}
	}
	return nil
}

func modulesSection(b *base, name string) any {
	if name != "wmodules" {
		return nil
	}
	set := &b.cfg.Upgrades
	upgrades := members{"enabled": yesNo(set.Enabled), "max_threads": set.Parallel, "chunk_size": set.ChunkSize}
	if set.Repository != "" {
		upgrades["wpk_repository"] = set.Repository
	}
	modules := []members{{"agent-upgrade": upgrades}, {"task-manager": members{"enabled": "yes"}}}
	return members{name: slices.Concat(modules, scannerModules(b))}
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}
