package node

import (
	"encoding/json"

	"testudo/internal/installation/config"
)

// ownSection returns a section of the active configuration of wazuh-execd ("com") or
// wazuh-modulesd ("wmodules"). The section is nil if it is unknown; replaced is false if
// the node doesn't do that component's work.
func (n *Node) ownSection(component, name string) (section any, replaced bool) {
	switch {
	case component == "com" && n.cfg.Runs(config.ExecService):
		return n.execdSection(name), true
	case component == "wmodules" && n.runsUpgrades():
		return n.modulesSection(name), true
	}
	return nil, false
}

type members = map[string]any

func (n *Node) execdSection(name string) any {
	set := &n.cfg.Execd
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
		return members{name: n.api.manager.LogFormats()}
	case "cluster":
		if text, err := n.clusterSection().JSON(); err == nil {
			return json.RawMessage(text)
		}
	}
	return nil
}

func (n *Node) modulesSection(name string) any {
	if name != "wmodules" {
		return nil
	}
	set := &n.cfg.Upgrades
	upgrades := members{"enabled": yesNo(set.Enabled), "max_threads": set.Parallel, "chunk_size": set.ChunkSize}
	if set.Repository != "" {
		upgrades["wpk_repository"] = set.Repository
	}
	return members{name: []members{{"agent-upgrade": upgrades}, {"task-manager": members{"enabled": "yes"}}}}
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}
