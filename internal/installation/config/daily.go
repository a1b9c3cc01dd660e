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
		{path: "monitord.day_wait", max: 600, at: func(c *Config) any { return &c.Daily.DayWait }},
		{path: "monitord.compress", max: 1, at: func(c *Config) any { return &c.Daily.Compress }},
		{path: "monitord.sign", max: 1, at: func(c *Config) any { return &c.Daily.Sign }},
		{path: "monitord.rotate_log", max: 1, at: func(c *Config) any { return &c.Daily.Rotate }},
		{path: KeepLogDaysOption, max: 500, at: func(c *Config) any { return &c.Daily.KeepLogDays }},
		{path: "monitord.size_rotate", max: 4096, at: func(c *Config) any { return &c.Daily.RotateMiB }},
		{path: "monitord.daily_rotations", min: 1, max: 256, at: func(c *Config) any { return &c.Daily.DailyRotations }},
	}
}
