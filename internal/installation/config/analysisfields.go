package config

import "math"

// analysisFields returns the scalar options of <global>, <alerts> and <rule_test> that
// concern the analysis. List options have their own readers.
func analysisFields() []field {
	flag := func(path string, at func(a *Analysis) any) field {
		return field{path: path, at: func(c *Config) any { return at(&c.Analysis) }}
	}
	number := func(path string, low, high float64, at func(a *Analysis) any) field {
		return field{path: path, min: low, max: high, at: func(c *Config) any { return at(&c.Analysis) }}
	}
	return []field{
		flag("global.jsonout_output", func(a *Analysis) any { return &a.JSONAlerts }),
		flag("global.alerts_log", func(a *Analysis) any { return &a.TextAlerts }),
		flag("global.logall", func(a *Analysis) any { return &a.TextArchives }),
		flag("global.logall_json", func(a *Analysis) any { return &a.JSONArchives }),
		number("global.stats", 0, 255, func(a *Analysis) any { return &a.StatsLevel }),
		number("global.memory_size", 0, 10e6, func(a *Analysis) any { return &a.MemorySize }),
		number("global.rotate_interval", 0, day, func(a *Analysis) any { return &a.RotateInterval }),
		number(maxOutputSize, 0, tebi, func(a *Analysis) any { return &a.MaxOutputSize }),
		{path: "global.custom_alert_output", check: anyText, at: func(c *Config) any { return &c.Analysis.CustomAlertOutput }},
		number(epsMaximum, 0, 100_000, func(a *Analysis) any { return &a.EPS.Maximum }),
		number(epsTimeframe, 1, hour, func(a *Analysis) any { return &a.EPS.Timeframe }),
		flag("global.email_notification", func(a *Analysis) any { return &a.Reported.EmailNotification }),
		number("global.integrity_checking", 0, 255, func(a *Analysis) any { return &a.Reported.IntegrityChecking }),
		number("global.rootkit_detection", 0, 255, func(a *Analysis) any { return &a.Reported.RootkitDetection }),
		number("global.host_information", 0, 255, func(a *Analysis) any { return &a.Reported.HostInformation }),
		flag("global.prelude_output", func(a *Analysis) any { return &a.Reported.PreludeOutput }),
		flag("global.zeromq_output", func(a *Analysis) any { return &a.Reported.ZeroMQOutput }),
		number("alerts.log_alert_level", 0, math.MaxInt32, func(a *Analysis) any { return &a.LogAlertLevel }),
		number("alerts.email_alert_level", 0, math.MaxInt32, func(a *Analysis) any { return &a.EmailAlertLevel }),
		flag("rule_test.enabled", func(a *Analysis) any { return &a.RuleTest.Enabled }),
		number(ruleTestThreads, 0, 65534, func(a *Analysis) any { return &a.RuleTest.Threads }),
		number(ruleTestSessions, 1, 65534, func(a *Analysis) any { return &a.RuleTest.MaxSessions }),
		number(ruleTestTimeout, 1, 100*year, func(a *Analysis) any { return &a.RuleTest.SessionTimeout }),
	}
}

const (
	maxOutputSize    = "global.max_output_size"
	epsMaximum       = "global.limits.eps.maximum"
	epsTimeframe     = "global.limits.eps.timeframe"
	ruleTestThreads  = "rule_test.threads"
	ruleTestSessions = "rule_test.max_sessions"
	ruleTestTimeout  = "rule_test.session_timeout"
)

// analysisOptionFields returns the internal options analysisd.*. Times are in seconds.
func analysisOptionFields() []field {
	option := func(name string, low, high float64, at func(o *AnalysisOptions) any) field {
		return field{path: "analysisd." + name, min: low, max: high, at: func(c *Config) any { return at(&c.Analysis.Options) }}
	}
	queue := func(name string, at func(q *AnalysisQueues) *int) field {
		return option(name+"_queue_size", 128, 2e6, func(o *AnalysisOptions) any { return at(&o.Queues) })
	}
	return []field{
		option("default_timeframe", 60, hour, func(o *AnalysisOptions) any { return &o.DefaultTimeframe }).
			described("The timeframe of rules that have none, in seconds."),
		option("stats_maxdiff", 10, 999_999, func(o *AnalysisOptions) any { return &o.StatsMaxDiff }).
			described("The alert about too many events tolerates at most this many events above the hourly average."),
		option("stats_mindiff", 10, 999_999, func(o *AnalysisOptions) any { return &o.StatsMinDiff }).
			described("The alert about too many events tolerates at least this many events above the hourly average."),
		option("stats_percent_diff", 5, 9999, func(o *AnalysisOptions) any { return &o.StatsPercentDiff }).
			described("The alert about too many events tolerates this many per cent above the hourly average."),
		option("fts_list_size", 12, 512, func(o *AnalysisOptions) any { return &o.FTSListSize }).
			described("For decoders of the type ids: the number of earlier events with which a new one is compared."),
		option("fts_min_size_for_str", 6, 128, func(o *AnalysisOptions) any { return &o.FTSMinSize }).
			described("For decoders of the type ids: the minimum length for similar events to count as known."),
		option("log_fw", 0, 1, func(o *AnalysisOptions) any { return &o.LogFirewall }).
			described("Write logs/firewall/firewall.log."),
		option("decoder_order_size", 32, 1024, func(o *AnalysisOptions) any { return &o.DecoderOrderSize }).
			described("Maximum number of fields in a decoder's <order>, and of <field> conditions in a rule."),
		option("label_cache_maxage", 0, 60, func(o *AnalysisOptions) any { return &o.LabelCacheAge }).
			described("Seconds for which an agent's labels are cached."),
		option("show_hidden_labels", 0, 1, func(o *AnalysisOptions) any { return &o.ShowHiddenLabels }).
			described("Show hidden labels in alerts too."),
		option("rlimit_nofile", 1024, 1<<20, func(o *AnalysisOptions) any { return &o.OpenFiles }),
		option("min_rotate_interval", 10, day, func(o *AnalysisOptions) any { return &o.MinRotate }).
			described("Smallest value of <rotate_interval>, in seconds."),
		option("event_threads", 0, 32, func(o *AnalysisOptions) any { return &o.EventThreads }).
			described("Threads of the analysis; 0 is one for each processor."),
		option("rule_matching_threads", 0, 32, func(o *AnalysisOptions) any { return &o.RuleThreads }).
			described("The same as analysisd.event_threads; the larger number counts."),
		option("state_interval", 0, day, func(o *AnalysisOptions) any { return &o.StateInterval }).
			described("Seconds between updates of var/run/wazuh-analysisd.state; 0 writes no file."),
		option("debug", 0, 2, func(o *AnalysisOptions) any { return &o.Debug }),
		queue("decode_event", func(q *AnalysisQueues) *int { return &q.Event }).
			described("Events that the analysis takes from the spool at a time, but at most 512 for each processor."),
		queue("decode_syscheck", func(q *AnalysisQueues) *int { return &q.Syscheck }),
		queue("decode_syscollector", func(q *AnalysisQueues) *int { return &q.Syscollector }),
		queue("decode_rootcheck", func(q *AnalysisQueues) *int { return &q.Rootcheck }),
		queue("decode_sca", func(q *AnalysisQueues) *int { return &q.SCA }),
		queue("decode_hostinfo", func(q *AnalysisQueues) *int { return &q.Hostinfo }),
		queue("decode_winevt", func(q *AnalysisQueues) *int { return &q.Winevt }),
		queue("decode_output", func(q *AnalysisQueues) *int { return &q.Output }),
		queue("archives", func(q *AnalysisQueues) *int { return &q.Archives }),
		queue("statistical", func(q *AnalysisQueues) *int { return &q.Statistical }),
		queue("alerts", func(q *AnalysisQueues) *int { return &q.Alerts }),
		queue("firewall", func(q *AnalysisQueues) *int { return &q.Firewall }),
		queue("fts", func(q *AnalysisQueues) *int { return &q.FTS }),
		queue("dbsync", func(q *AnalysisQueues) *int { return &q.DBSync }),
		queue("upgrade", func(q *AnalysisQueues) *int { return &q.Upgrade }),
	}
}
