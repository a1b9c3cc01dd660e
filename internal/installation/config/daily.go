package config

import "time"

// DailyOptions are the internal options monitord.* about old logs. They are read only if
// the node runs MonitorService.
type DailyOptions struct {
	DayWait        time.Duration // day_wait: how long after midnight the work begins
	Compress       bool          // compress: compress old logs
	Sign           bool          // sign: write checksum files
	Rotate         bool          // rotate_log: rotate and delete ossec.log and ossec.json
	KeepLogDays    int           // keep_log_days: past days for which ossec.log and ossec.json are kept
	RotateMiB      int           // size_rotate: log size that triggers a rotation; 0 means no limit
	DailyRotations int           // daily_rotations: maximum number of rotated files kept per day
}

// RetentionSettings is the "retention" section of testudo.yaml. Each value is the number
// of past days whose files are kept; 0 keeps all.
type RetentionSettings struct {
	AlertDays, ArchiveDays, FirewallDays int
}

func defaultDaily() DailyOptions {
	return DailyOptions{DayWait: 10 * time.Second, Compress: true, Sign: true, Rotate: true, KeepLogDays: 31, RotateMiB: 512, DailyRotations: 12}
}

func dailyOptionFields() []field {
	return []field{
		{path: "monitord.day_wait", max: 600, at: func(c *Config) any { return &c.Daily.DayWait }},
		{path: "monitord.compress", max: 1, at: func(c *Config) any { return &c.Daily.Compress }},
		{path: "monitord.sign", max: 1, at: func(c *Config) any { return &c.Daily.Sign }},
		{path: "monitord.rotate_log", max: 1, at: func(c *Config) any { return &c.Daily.Rotate }},
		{path: "monitord.keep_log_days", max: 500, at: func(c *Config) any { return &c.Daily.KeepLogDays }},
		{path: "monitord.size_rotate", max: 4096, at: func(c *Config) any { return &c.Daily.RotateMiB }},
		{path: "monitord.daily_rotations", min: 1, max: 256, at: func(c *Config) any { return &c.Daily.DailyRotations }},
	}
}

func retentionFields() []field {
	const maxDays = 36500
	return []field{
		{path: "retention.alert_days", max: maxDays, at: func(c *Config) any { return &c.Testudo.Retention.AlertDays },
			doc: "Past days whose files in logs/alerts are kept. Older ones are deleted; 0 keeps all."},
		{path: "retention.archive_days", max: maxDays, at: func(c *Config) any { return &c.Testudo.Retention.ArchiveDays },
			doc: "The same for logs/archives."},
		{path: "retention.firewall_days", max: maxDays, at: func(c *Config) any { return &c.Testudo.Retention.FirewallDays },
			doc: "The same for logs/firewall."},
	}
}

// dailyRelations warns about retention settings that have no effect.
func (c *Config) dailyRelations() []Problem {
	if c.Runs(MonitorService) || c.Testudo.Retention == (RetentionSettings{}) {
		return nil
	}
	r, line := c.place(0, "retention.alert_days", "retention.archive_days", "retention.firewall_days")
	r.warnf(line, "retention", "nothing is deleted, because old logs are left to %s; stop it and set %s to embedded",
		MonitorService.Daemon(), MonitorService.Setting())
	return r.problems
}
