package config

import (
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/installation/layout"
)

// The settings that make a node delete old logs.
const (
	AlertDaysSetting    = "retention.alert_days"
	ArchiveDaysSetting  = "retention.archive_days"
	FirewallDaysSetting = "retention.firewall_days"
	MaxSizeSetting      = "retention.max_size"
	ArchiveSizeSetting  = "retention.archive_size"
	KeepLogDaysOption   = "monitord.keep_log_days"
)

// MaxRetentionDays is the highest number of days that a retention can name.
const MaxRetentionDays = 36500

// RetentionSettings is the "retention" section of testudo.yaml. The zero value keeps everything.
type RetentionSettings struct {
	// The past days whose files are kept.
	AlertDays    int `json:"alert_days,omitempty"`
	ArchiveDays  int `json:"archive_days,omitempty"`
	FirewallDays int `json:"firewall_days,omitempty"`

	MaxSize     SizeLimit `json:"max_size,omitempty"`     // limit for all these files on one disk
	ArchiveSize SizeLimit `json:"archive_size,omitempty"` // limit for the archives alone, so that they don't displace alerts
}

// LimitsSize reports whether some files have a limit of size.
func (r RetentionSettings) LimitsSize() bool { return r.MaxSize.IsSet() || r.ArchiveSize.IsSet() }

// SizeOf returns the strictest limit in bytes for the files in a directory of the home, on a disk of the
// given size. 0 means no limit.
func (r RetentionSettings) SizeOf(dir string, diskBytes int64) int64 {
	all := r.MaxSize.On(diskBytes)
	archives := r.ArchiveSize.On(diskBytes)
	if dir == layout.ArchivesDir && archives > 0 && (all == 0 || archives < all) {
		return archives
	}
	return all
}

// SizeLimit is a size such as "50GiB", or a share of a disk such as "70%". "" and "0" are no limit.
type SizeLimit string

const (
	minSizeLimit = 1 << 20 // a smaller number probably lacks its unit
	maxPercent   = 95
)

// Check returns an error that says how to write a valid limit.
func (l SizeLimit) Check() error {
	_, _, err := l.parse()
	return err
}

// IsSet reports whether l is a limit.
func (l SizeLimit) IsSet() bool { return l != "" && l != "0" }

// On returns the limit in bytes on a disk of the given size, or 0 for no limit.
func (l SizeLimit) On(diskBytes int64) int64 {
	size, percent, _ := l.parse() // an invalid limit gives 0
	return int64(size) + int64(float64(diskBytes)*percent/100)
}

func (l SizeLimit) parse() (size ByteSize, percent float64, err error) {
	if !l.IsSet() {
		return 0, 0, nil
	}
	if number, isShare := strings.CutSuffix(string(l), "%"); isShare {
		percent, err = strconv.ParseFloat(strings.TrimRight(number, " "), 64)
		isValid := err == nil && percent >= 1 && percent <= maxPercent
		if !isValid {
			return 0, 0, fmt.Errorf("%.40q is not a share between 1%% and %d%%", l, maxPercent)
		}
		return 0, percent, nil
	}
	size, err = ParseByteSize(string(l))
	if err != nil || size < minSizeLimit {
		return 0, 0, fmt.Errorf("%.40q is not a limit; write a size of at least 1MiB with MiB, GiB or TiB, "+
			"or a share of the disk such as 70%%", l)
	}
	return size, 0, nil
}

// ParseRetention reads limits such as "90d", "50GiB" and "70%". Days apply to all kinds of files.
func ParseRetention(limits []string) (r RetentionSettings, err error) {
	for _, text := range limits {
		number, isDays := strings.CutSuffix(text, "d")
		days, _ := strconv.Atoi(number) // an error gives a number outside the range
		switch {
		case isDays && r.AlertDays > 0, !isDays && r.MaxSize.IsSet():
			return r, fmt.Errorf("%.40q is a second limit of its kind; give at most one number of days and one size", text)
		case isDays && days > 0 && days <= MaxRetentionDays:
			r.AlertDays, r.ArchiveDays, r.FirewallDays = days, days, days
		case SizeLimit(text).IsSet() && SizeLimit(text).Check() == nil:
			r.MaxSize = SizeLimit(text)
		default:
			return r, fmt.Errorf("%.40q is not a limit; give days such as 90d, a size such as 500MiB or 50GiB, "+
				"or a share of the disk from 1%% to %d%%", text, maxPercent)
		}
	}
	return r, nil
}

// Limit is a setting that deletes old logs, with its value.
type Limit struct {
	Setting string `json:"setting"`
	Value   string `json:"value"`
}

// String returns the limit as a line of its file has it.
func (l Limit) String() string { return l.Setting + ": " + l.Value }

// JoinLimits lists limits for a message.
func JoinLimits(limits []Limit) string {
	texts := make([]string, len(limits))
	for i, l := range limits {
		texts[i] = l.String()
	}
	return strings.Join(texts, ", ")
}

// DaysLimit returns the Limit of a setting that counts days.
func DaysLimit(setting string, days int) Limit { return Limit{setting, strconv.Itoa(days)} }

// Limit returns the size limit as the value of retention.max_size.
func (l SizeLimit) Limit() Limit { return Limit{MaxSizeSetting, string(l)} }

// ArchiveLimit returns the Limit of retention.archive_size.
func (r RetentionSettings) ArchiveLimit() Limit {
	return Limit{ArchiveSizeSetting, string(r.ArchiveSize)}
}

// Limits returns the limits that are set.
func (r RetentionSettings) Limits() (set []Limit) {
	all := []Limit{
		DaysLimit(AlertDaysSetting, r.AlertDays),
		DaysLimit(ArchiveDaysSetting, r.ArchiveDays),
		DaysLimit(FirewallDaysSetting, r.FirewallDays),
		r.MaxSize.Limit(),
		r.ArchiveLimit(),
	}
	for _, l := range all {
		if l.Value != "" && l.Value != "0" {
			set = append(set, l)
		}
	}
	return set
}

// RetentionLimits returns all settings by which a node deletes old logs.
func (c *Config) RetentionLimits() []Limit {
	return append(c.Testudo.Retention.Limits(), DaysLimit(KeepLogDaysOption, c.Daily.KeepLogDays))
}

func retentionFields() []field {
	return []field{
		{path: AlertDaysSetting, max: MaxRetentionDays, at: func(c *Config) any { return &c.Testudo.Retention.AlertDays },
			doc: "How many past days of alerts are kept, in logs/alerts. Older files are deleted; 0 keeps all.",
			see: "docs/disk.md#set-a-retention"},
		{path: ArchiveDaysSetting, max: MaxRetentionDays, at: func(c *Config) any { return &c.Testudo.Retention.ArchiveDays },
			doc: "How many past days of archived events are kept, in logs/archives; 0 keeps all."},
		{path: FirewallDaysSetting, max: MaxRetentionDays, at: func(c *Config) any { return &c.Testudo.Retention.FirewallDays },
			doc: "How many past days of firewall logs are kept, in logs/firewall; 0 keeps all."},
		{path: MaxSizeSetting, at: func(c *Config) any { return (*string)(&c.Testudo.Retention.MaxSize) },
			check: func(text string) error { return SizeLimit(text).Check() },
			doc: "Space that alerts, archives and firewall logs may take on a node: a size such as 50GiB, or a share of the disk such as 70%. " +
				"The oldest files are deleted first; empty is no limit.",
			see: "docs/reference/disk.md#the-limit-of-size"},
		{path: ArchiveSizeSetting, at: func(c *Config) any { return (*string)(&c.Testudo.Retention.ArchiveSize) },
			check: func(text string) error { return SizeLimit(text).Check() },
			doc:   "Space that logs/archives alone may take on a node, so that archives don't displace alerts: a size such as 20GiB, or a share of the disk such as 30%. Empty is no limit."},
	}
}

// retentionRelations warns about retention settings that have no effect.
func (c *Config) retentionRelations() []Problem {
	if c.Runs(MonitorService) || c.Testudo.Retention.Limits() == nil {
		return nil
	}
	r, line := c.place(0, AlertDaysSetting, ArchiveDaysSetting, FirewallDaysSetting, MaxSizeSetting, ArchiveSizeSetting)
	r.warnf(line, "retention", "nothing is deleted, because old logs are left to %s; stop it and set %s to embedded",
		MonitorService.Daemon(), MonitorService.Setting())
	return r.problems
}
