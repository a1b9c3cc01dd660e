package config

import (
	"cmp"
	"runtime"
	"strings"
	"time"

	"testudo/internal/installation/ossecxml"
)

// Upgrades holds <agent-upgrade> and <task-manager> (docs/reference/agents.md#settings-of-upgrades).
// They are read only if the node runs UpgradeService.
type Upgrades struct {
	Enabled     bool
	Repository  string // source of the agent packages; "" means Wazuh's repository
	ChunkSize   int    // number of package bytes in one request to an agent
	Parallel    int    // maximum number of agents that receive a package at once
	TaskTimeout time.Duration
	KeepTasks   time.Duration
	Unusable    []Problem // errors in the sections; any error turns upgrades off
}

func defaultUpgrades() Upgrades {
	return Upgrades{Enabled: true, ChunkSize: 512, Parallel: 8, TaskTimeout: 15 * time.Minute, KeepTasks: 7 * 24 * time.Hour}
}

// upgradeOptions lists the valid options. It includes those that only agents use, because
// Wazuh accepts them.
var upgradeOptions = strings.Fields(`ca_verification chunk_size enabled max_threads notification_wait_factor
	notification_wait_max notification_wait_start wpk_repository`)

// upgrades reads <agent-upgrade> and <task-manager>. An invalid option turns upgrades off
// instead of being ignored, so that no package comes from a repository that the operator
// didn't intend.
func (d *daemonReader) upgrades(modules, managers []*ossecxml.Element) {
	u := &d.config.Upgrades
	reader := func(section *ossecxml.Element, known []string) *destinationReader {
		r := &destinationReader{daemonReader: d, section: section, consequence: "the node upgrades no agents", unusable: &u.Unusable}
		r.rejectUnknown(known)
		return r
	}
	for _, section := range modules {
		r := reader(section, upgradeOptions)
		u.Enabled = r.choice("enabled", "yes", "no") == "yes" && u.Enabled
		u.Repository = cmp.Or(r.text("wpk_repository"), u.Repository)
		u.ChunkSize = r.number("chunk_size", u.ChunkSize, 64, 60000)
		u.Parallel = cmp.Or(r.number("max_threads", u.Parallel, 0, 256), runtime.NumCPU())
	}
	for _, section := range managers {
		r := reader(section, []string{"cleanup_time", "task_timeout"})
		u.KeepTasks, u.TaskTimeout = r.duration("cleanup_time", u.KeepTasks), r.duration("task_timeout", u.TaskTimeout)
	}
	u.Enabled = u.Enabled && len(u.Unusable) == 0
}

// duration returns the value of an option such as 15m, or the default (standard) if it is
// missing.
func (r *destinationReader) duration(name string, standard time.Duration) time.Duration {
	if r.section.Child(name) == nil {
		return standard
	}
	seconds, err := parseConfTime(childText(r.section, name))
	if err != nil || seconds == 0 || seconds > 10*year {
		r.reject(name, "must be a time from 1s to ten years, such as 15m or 7d")
		return standard
	}
	return time.Duration(seconds) * time.Second
}
