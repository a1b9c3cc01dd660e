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

func defaultDaily() DailyOptions {
	return DailyOptions{DayWait: 10 * time.Second, Compress: true, Sign: true, Rotate: true, KeepLogDays: 31, RotateMiB: 512, DailyRotations: 12}
}

func dailyOptionFields() []field {
	return []field{
		{path: "monitord.day_wait", max: 600, at: func(c *Config) any { return &c.Daily.DayWait },
			doc: "Seconds after midnight at which the work on old files begins."},
		{path: "monitord.compress", max: 1, at: func(c *Config) any { return &c.Daily.Compress },
			doc: "Compress old alerts, archives, firewall logs and rotated logs."},
		{path: "monitord.sign", max: 1, at: func(c *Config) any { return &c.Daily.Sign },
			doc: "Write .sum files with the checksums of old files."},
		{path: "monitord.rotate_log", max: 1, at: func(c *Config) any { return &c.Daily.Rotate },
			doc: "Rotate logs/ossec.log and logs/ossec.json."},
		{path: KeepLogDaysOption, max: 500, at: func(c *Config) any { return &c.Daily.KeepLogDays },
			doc: "How many past days of rotated logs are kept. It never applies to alerts."},
		{path: "monitord.size_rotate", max: 4096, at: func(c *Config) any { return &c.Daily.RotateMiB },
			doc: "Largest size of ossec.log and ossec.json, in MiB; 0 is no limit."},
		{path: "monitord.daily_rotations", min: 1, max: 256, at: func(c *Config) any { return &c.Daily.DailyRotations },
			doc: "Number of rotated logs that are kept of one day."},
	}
}
