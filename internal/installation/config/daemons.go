package config

import "time"

// Agents holds the options about agents in the section <global> of ossec.conf
// (docs/agents.md#notice-silent-agents).
type Agents struct {
	// DisconnectionTime is how long an agent may be silent before it counts as
	// disconnected. It is also how often the node checks for such agents. It is at
	// least 1 s.
	DisconnectionTime time.Duration
	// DisconnectionAlertTime is how long an agent must stay disconnected before the
	// node generates an event about it.
	DisconnectionAlertTime time.Duration
}

// Backup holds the settings for backups of the agent database, from <wdb><backup
// database="global"> in ossec.conf (docs/reference/databases.md#backups).
type Backup struct {
	Enabled  bool
	Interval time.Duration // time between backups; at least 1 s
	MaxFiles int           // number of backups to keep; at least 1
}

// DatabaseOptions are the internal options wazuh_db.*
// (docs/reference/settings.md#internal-options). Only OpenFiles has an effect; the others
// are merely returned when a client asks the database socket for its configuration.
// Each field's comment gives the option's name.
type DatabaseOptions struct {
	Workers            int           // worker_pool_size
	CommitTimeMin      time.Duration // commit_time_min
	CommitTimeMax      time.Duration // commit_time_max
	OpenFiles          int           // open_db_limit: maximum number of open per-agent databases
	MaxFragmentation   int           // max_fragmentation, percent
	FragmentationLimit int           // fragmentation_threshold, percent
	FragmentationDelta int           // fragmentation_delta, percent
	FreePages          int           // free_pages_percentage
	FragmentationEvery time.Duration // check_fragmentation_interval
}

// SharedOptions are the internal options remoted.* about the groups' shared files
// (docs/reference/agents.md#shared-files).
type SharedOptions struct {
	Reload time.Duration // shared_reload: time between scans of the groups' files
	Merge  bool          // merge_shared: combine each group's files into merged.mg
}

func defaultAgents() Agents { return Agents{DisconnectionTime: 10 * time.Minute} }

func defaultBackup() Backup { return Backup{Enabled: true, Interval: 24 * time.Hour, MaxFiles: 3} }

func defaultDatabase() DatabaseOptions {
	return DatabaseOptions{
		Workers: 8, CommitTimeMin: 10 * time.Second, CommitTimeMax: time.Minute, OpenFiles: 64,
		MaxFragmentation: 90, FragmentationLimit: 75, FragmentationDelta: 5, FreePages: 0,
		FragmentationEvery: 2 * time.Hour,
	}
}

func defaultShared() SharedOptions { return SharedOptions{Reload: 10 * time.Second, Merge: true} }

// agentFields returns the options about agents in <global>.
func agentFields() []field {
	return []field{
		{path: "global.agents_disconnection_time", min: 1, max: 10 * year, at: func(c *Config) any { return &c.Agents.DisconnectionTime }},
		{path: "global.agents_disconnection_alert_time", max: 10 * year, at: func(c *Config) any { return &c.Agents.DisconnectionAlertTime }},
	}
}

// databaseFields returns the options of <wdb>.
func databaseFields() []field {
	return []field{
		{path: "wdb.backup.enabled", at: func(c *Config) any { return &c.Backup.Enabled }},
		{path: "wdb.backup.interval", min: 1, max: 10 * year, at: func(c *Config) any { return &c.Backup.Interval }},
		{path: "wdb.backup.max_files", min: 1, max: 1e6, at: func(c *Config) any { return &c.Backup.MaxFiles }},
	}
}

// optionFields returns the internal options of the database and of shared files. Times
// are in seconds.
func optionFields() []field {
	number := func(path string, low, high float64, at func(c *Config) any) field {
		return field{path: path, min: low, max: high, at: at}
	}
	return []field{
		number("wazuh_db.worker_pool_size", 1, 1024, func(c *Config) any { return &c.Database.Workers }),
		number("wazuh_db.commit_time_min", 1, day, func(c *Config) any { return &c.Database.CommitTimeMin }),
		number("wazuh_db.commit_time_max", 1, day, func(c *Config) any { return &c.Database.CommitTimeMax }),
		number("wazuh_db.open_db_limit", 1, 4096, func(c *Config) any { return &c.Database.OpenFiles }).
			described("Number of agents' databases that stay open."),
		number("wazuh_db.max_fragmentation", 0, 100, func(c *Config) any { return &c.Database.MaxFragmentation }),
		number("wazuh_db.fragmentation_threshold", 0, 100, func(c *Config) any { return &c.Database.FragmentationLimit }),
		number("wazuh_db.fragmentation_delta", 0, 100, func(c *Config) any { return &c.Database.FragmentationDelta }),
		number("wazuh_db.free_pages_percentage", 0, 100, func(c *Config) any { return &c.Database.FreePages }),
		number("wazuh_db.check_fragmentation_interval", 1, year, func(c *Config) any { return &c.Database.FragmentationEvery }),
		number("remoted.shared_reload", 1, day, func(c *Config) any { return &c.Shared.Reload }).
			described("Seconds between checks of the groups' files."),
		number("remoted.merge_shared", 0, 1, func(c *Config) any { return &c.Shared.Merge }).
			described("Generate merged.mg from the files of each group."),
	}
}
