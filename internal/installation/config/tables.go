package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/lazyregexp"
)

// Sizes in bytes, for the ranges of fields.
const (
	mebi = 1 << 20
	gibi = 1 << 30
	tebi = 1 << 40
)

// intervalFields returns the scalar settings of cluster.json.
func intervalFields() []field {
	period := func(path, doc string, at func(c *Config) any) field {
		return field{path: "intervals." + path, doc: doc, at: at, min: 0.01, max: year}
	}
	number := func(path, doc string, low, high float64, at func(c *Config) any) field {
		return field{path: "intervals." + path, doc: doc, at: at, min: low, max: high}
	}
	return []field{
		period("worker.sync_integrity", "Interval between a worker's checks of its files. 1 is fine: a check without changes costs almost nothing.",
			func(c *Config) any { return &c.Intervals.Worker.SyncIntegrity }),
		period("worker.sync_agent_info", "Interval between a worker's reports of its agents' states.",
			func(c *Config) any { return &c.Intervals.Worker.SyncAgentInfo }),
		period("worker.sync_agent_groups", "No effect.",
			func(c *Config) any { return &c.Intervals.Worker.SyncAgentGroups }),
		period("worker.timeout_agent_groups", "Timeout for storing one message of changed groups.",
			func(c *Config) any { return &c.Intervals.Worker.TimeoutAgentGroups }),
		period("worker.keep_alive", "Interval between a worker's keep-alives.",
			func(c *Config) any { return &c.Intervals.Worker.KeepAlive }),
		period("worker.connection_retry", "Longest pause between a worker's attempts to connect.",
			func(c *Config) any { return &c.Intervals.Worker.ConnectionRetry }),
		number("worker.max_failed_keepalive_attempts", "Number of failed keep-alives in a row after which the worker reconnects.",
			1, 1e6, func(c *Config) any { return &c.Intervals.Worker.MaxFailedKeepAlives }),
		number("worker.agent_groups_mismatch_limit", "Number of hash mismatches in a row after which a worker asks a Wazuh master for all groups.",
			1, 1e6, func(c *Config) any { return &c.Intervals.Worker.AgentGroupsMismatchLimit }),

		number("master.process_pool_size", "Number of files that the master hashes at once.",
			1, 1024, func(c *Config) any { return &c.Intervals.Master.ProcessPoolSize }),
		period("master.sync_agent_groups", "Interval between messages of changed groups. Testudo workers get changes at once, and a comparison at this interval.",
			func(c *Config) any { return &c.Intervals.Master.SyncAgentGroups }),
		period("master.timeout_extra_valid", "No effect.",
			func(c *Config) any { return &c.Intervals.Master.TimeoutExtraValid }),
		period("master.recalculate_integrity", "Interval between scans of the master's files.",
			func(c *Config) any { return &c.Intervals.Master.RecalculateIntegrity }),
		period("master.timeout_agent_info", "Timeout for storing one report of agents' states.",
			func(c *Config) any { return &c.Intervals.Master.TimeoutAgentInfo }),
		number("master.agent_group_start_delay", "Delay of the first message of changed groups.",
			0, year, func(c *Config) any { return &c.Intervals.Master.AgentGroupStartDelay }),
		period("master.check_worker_lastkeepalive", "Interval between checks for silent workers.",
			func(c *Config) any { return &c.Intervals.Master.CheckWorkerLastKeepAlive }),
		period("master.max_allowed_time_without_keepalive", "The master disconnects a worker that has sent no keep-alive for this long.",
			func(c *Config) any { return &c.Intervals.Master.MaxAllowedTimeWithoutKeepAlive }),
		period("master.max_locked_integrity_time", "Time after which an unfinished check of files stops blocking the next one.",
			func(c *Config) any { return &c.Intervals.Master.MaxLockedIntegrityTime }),

		period("communication.timeout_cluster_request", "Timeout of a request between nodes.",
			func(c *Config) any { return &c.Intervals.Communication.TimeoutRequest }),
		period("communication.timeout_dapi_request", "Timeout of an API request.",
			func(c *Config) any { return &c.Intervals.Communication.TimeoutDAPIRequest }),
		period("communication.timeout_receiving_file", "Timeout for a bundle of files.",
			func(c *Config) any { return &c.Intervals.Communication.TimeoutReceivingFile }),
		number("communication.max_zip_size", "Highest value of a bundle's size limit, in bytes.",
			1, tebi, func(c *Config) any { return &c.Intervals.Communication.MaxZipSize }),
		number("communication.min_zip_size", "Lowest value of a bundle's size limit, in bytes.",
			1, tebi, func(c *Config) any { return &c.Intervals.Communication.MinZipSize }),
		number("communication.compress_level", "zlib's level of compression, from -1 to 9.",
			-1, 9, func(c *Config) any { return &c.Intervals.Communication.CompressLevel }),
		number("communication.zip_limit_tolerance", "Ratio by which a bundle's size limit changes in one step.",
			0, 0.99, func(c *Config) any { return &c.Intervals.Communication.ZipLimitTolerance }),
		{path: "distributed_api.enabled", at: func(c *Config) any { return &c.DistributedAPI },
			doc: "With false, each node answers API requests by itself."},
	}
}

// settingFields returns the settings of testudo.yaml, in the order in which Reference
// writes them.
func settingFields() []field {
	general := []field{
		{path: "version", check: checkVersion, at: func(c *Config) any { return &c.Testudo.Version },
			doc: "The Wazuh version that the node presents, such as 4.14.7. " +
				"With auto, a worker takes its master's version, and a master the lowest version of its workers.",
			see: "docs/reference/wazuh.md#the-version-that-a-node-presents"},
		{path: "trusted_proxies", at: func(c *Config) any { return &c.Testudo.TrustedProxies },
			doc: "Addresses or networks of your load balancers, such as [192.0.2.1, 10.0.0.0/24]. They may name the real client with the PROXY protocol, and at the API with X-Forwarded-For.",
			see: "docs/haproxy.md#pass-on-the-real-addresses"},
		{path: RefuseKeySetting, at: func(c *Config) any { return &c.Testudo.RefuseSharedKey },
			doc: "On the master: admit only nodes that have joined, and none with the shared <key> of ossec.conf. " +
				"Wazuh nodes can't connect then. The master no longer needs a <key>, but with one it can tell a refused node why."},
		{path: "auto_rebalance", at: func(c *Config) any { return &c.Testudo.AutoRebalance },
			doc: "On the master: after a node's restart or drain, move as many agents back to it as it had, up to its share. With false, only 'testudo ctl rebalance' moves agents.",
			see: "docs/reference/agents.md#a-node-gets-its-agents-back"},
		{path: FollowSetting, check: oneOf(Auto, "true", "false"), at: func(c *Config) any { return &c.Testudo.Follow },
			doc: "Take the settings and ruleset/ from the master: true, false, or auto, which is true on a node that has joined. " +
				"Addresses, ports, services and anything in etc/overrides.yaml stay the node's own.",
			see: "docs/reference/configuration.md#what-follows-the-master"},
		{path: "metrics.address", check: checkListen, at: func(c *Config) any { return &c.Testudo.Metrics.Address },
			doc: "Where /metrics, /healthz and /readyz are served, as HOST:PORT; \"\" turns them off. " +
				"They have no password, so any address but a loopback address gives a warning. Two nodes on one machine need two ports.",
			see: "docs/monitoring.md"},
		{path: "metrics.profiles", at: func(c *Config) any { return &c.Testudo.Metrics.Profiles },
			doc: "Also serve Go's profiles at /debug/pprof/, to clients on this machine only.",
			see: "docs/monitoring.md#profile-a-node"},
		{path: "log.format", check: oneOf("text", "json"), at: func(c *Config) any { return &c.Testudo.Log.Format },
			doc: "Format of logs/cluster.log: \"text\" (as in Wazuh) or \"json\".",
			see: "docs/reference/log-lines.md#form-of-a-line"},
	}
	return slices.Concat(
		general, serviceFields(), componentFields(), historyFields(), sourceFields(),
		notificationFields(), mailFields(), indexerFields(), bucketFields(), backupFields(), heartbeatFields(),
		sigmaFields(), ssoFields(), vulnerabilityFields(), retentionFields(), agentlessFields(), execdFields(), limitFields(),
	)
}

// componentFields returns the settings in those sections of testudo.yaml that configure
// a single component, such as "agentdb" or "executor".
func componentFields() []field {
	return []field{
		{path: "agentdb.sql_writes", at: func(c *Config) any { return &c.Testudo.AgentDB.SQLWrites },
			doc: "Let \"global sql\" on the database socket change data, as Wazuh does."},
		{path: "agentdb.connections", min: 8, max: 1e5, at: func(c *Config) any { return &c.Testudo.AgentDB.Connections },
			doc: "Maximum number of connections to the database socket."},
		{path: "agentdb.message_bytes", min: 64 << 10, max: 64 * mebi, at: func(c *Config) any { return &c.Testudo.AgentDB.MessageBytes },
			doc: "Largest request on the database socket. Wazuh accepts 64KiB; answers never exceed that."},
		{path: "agentdb.message_time", min: 0.1, max: hour, at: func(c *Config) any { return &c.Testudo.AgentDB.MessageTime },
			doc: "Timeout for sending or receiving one message. A connection may be idle between requests for any length of time."},
		{path: "agentdb.query_time", min: 0.1, max: hour, at: func(c *Config) any { return &c.Testudo.AgentDB.QueryTime },
			doc: "Timeout of one request."},
		{path: "agentdb.file_bytes", min: 16 * mebi, max: tebi, at: func(c *Config) any { return &c.Testudo.AgentDB.FileBytes },
			doc: "Size limit of one agent's database, queue/db/NNN.db. Further data is refused.",
			see: "docs/reference/databases.md#limits"},
		{path: "local.connections", min: 8, max: 1e5, at: func(c *Config) any { return &c.Testudo.Local.Connections },
			doc: "Maximum number of connections to the local socket, queue/cluster/c-internal.sock."},
		{path: "local.requests", min: 1, max: 1e4, at: func(c *Config) any { return &c.Testudo.Local.Requests },
			doc: "Maximum number of concurrent requests of one program."},
		{path: "local.message_bytes", min: mebi, max: gibi, at: func(c *Config) any { return &c.Testudo.Local.MessageBytes },
			doc: "Largest request on the local socket. " +
				"It also limits an API request from another node, and a message between a worker and a daemon on the master. " +
				"Answers on the local socket have no limit."},
		{path: "local.message_time", min: 0.1, max: hour, at: func(c *Config) any { return &c.Testudo.Local.MessageTime },
			doc: "Timeout for sending or receiving one frame."},
		{path: "local.idle_time", min: 1, max: day, at: func(c *Config) any { return &c.Testudo.Local.IdleTime },
			doc: "Disconnect a program without pending requests after this much idle time."},
		{path: "local.show_key", at: func(c *Config) any { return &c.Testudo.Local.ShowKey },
			doc: "Include the cluster key and the passwords for HAProxy when a program asks for the configuration, as Wazuh does. " +
				"Every user of the local socket can then read them, and so can API users with cluster:update_config. " +
				"To harden a cluster, set false on every node; no Wazuh program is known to need the key."},
		{path: "users.default_passwords", at: func(c *Config) any { return &c.Testudo.Users.DefaultPasswords },
			doc: "On the master: give the API's users in a new rbac.db Wazuh's well-known passwords instead of random ones. Existing users keep their passwords."},
		{path: "sendsync.parallel", min: 1, max: 1000, at: func(c *Config) any { return &c.Testudo.SendSync.Parallel },
			doc: "On the master: maximum number of concurrent requests from workers to one daemon."},
		{path: "sendsync.waiting", min: 1, max: 1e5, at: func(c *Config) any { return &c.Testudo.SendSync.Waiting },
			doc: "On the master: maximum number of pending requests from one worker to one daemon."},
		{path: "sendsync.answer_time", min: 0.1, max: hour, at: func(c *Config) any { return &c.Testudo.SendSync.AnswerTime },
			doc: "Timeout for the answer of a daemon on the master, including the time in the queue. A worker waits a minute longer."},
		{path: "enrolment.address", check: checkAddress, at: func(c *Config) any { return &c.Testudo.Enrolment.Address },
			doc: "Address of the enrolment port; \"\" means all addresses. The port number and IPv6 are set in ossec.conf, section <auth>."},
		{path: "enrolment.connections", min: 8, max: 1e6, at: func(c *Config) any { return &c.Testudo.Enrolment.Connections },
			doc: "Maximum number of connections to the enrolment port. " +
				"At the limit, the node closes the one that has been idle longest, unless its request is in progress."},
		{path: "enrolment.rate_per_address", max: 1e6, at: func(c *Config) any { return &c.Testudo.Enrolment.RatePerAddress },
			doc: "Average connections a second from one address or IPv6 /64; 0 is no limit. " +
				"All agents behind one load balancer or NAT share one address."},
		{path: "enrolment.burst_per_address", min: 1, max: 1e6, at: func(c *Config) any { return &c.Testudo.Enrolment.BurstPerAddress },
			doc: "Maximum number of connections in a burst from one address."},
		{path: "enrolment.handshake_time", min: 0.1, max: hour, at: func(c *Config) any { return &c.Testudo.Enrolment.HandshakeTime },
			doc: "Timeout of the TLS handshake. The internal option auth.timeout_seconds sets the timeout of the request that follows."},
		{path: "requests.running", max: 1e4, at: func(c *Config) any { return &c.Testudo.Requests.Running },
			doc: "Maximum number of API functions that run at once; 0 is 4 per processor, at least 16. One client may use three quarters of them, and one function half."},
		{path: "requests.open", min: 16, max: 1e6, at: func(c *Config) any { return &c.Testudo.Requests.Open },
			doc: "Limit on open API requests of one client (another node, or all local programs together). All clients may have four times as many. Further requests get a \"busy\" error."},
		{path: "requests.owed", min: 1, max: 1e6, at: func(c *Config) any { return &c.Testudo.Requests.Owed },
			doc: "Maximum number of unanswered API requests to one other node."},
		{path: "requests.answer_bytes", min: mebi, max: 64 * gibi, at: func(c *Config) any { return &c.Testudo.Requests.AnswerBytes },
			doc: "Memory limit for API answers, and so the largest single answer. One client may use half of it."},
		{path: "executor.program", check: checkProgram, at: func(c *Config) any { return &c.Testudo.Executor.Program },
			doc: "Absolute path of a program that runs the API functions that this node lacks, for a node inside a Wazuh installation. \"\" disables it."},
		{path: "executor.processes", min: 1, max: 256, at: func(c *Config) any { return &c.Testudo.Executor.Processes },
			doc: "Maximum number of processes of executor.program. Each answers one request at a time."},
		{path: "executor.idle_time", min: 1, max: day, at: func(c *Config) any { return &c.Testudo.Executor.IdleTime },
			doc: "End a process of the executor after it has been idle for this long."},
		{path: "executor.answer_bytes", min: 64 << 10, max: 4*gibi - 1, at: func(c *Config) any { return &c.Testudo.Executor.AnswerBytes },
			doc: "Largest answer of the executor."},
		{path: "executor.memory_bytes", min: 16 * mebi, max: tebi, at: func(c *Config) any { return &c.Testudo.Executor.MemoryBytes },
			doc: "Memory limit of one process of the executor, where the system supports it."},
		{path: "integrity.hold_broken", at: func(c *Config) any { return &c.Testudo.Integrity.HoldBroken },
			doc: "On the master: workers and agents keep the last good version of a broken client.keys, rule file, decoder file, list or agent.conf.",
			see: "docs/files.md#repair-a-file-that-is-held-back"},
		{path: "integrity.hold_shrink", at: func(c *Config) any { return &c.Testudo.Integrity.HoldShrink },
			doc: "On the master: when many synchronised files vanish at once, or client.keys becomes empty, keep the workers as they are until an operator confirms the loss."},
		{path: "integrity.shrink_ratio", min: 0.01, max: 1, at: func(c *Config) any { return &c.Testudo.Integrity.ShrinkRatio },
			doc: "The share of a directory's files whose loss integrity.hold_shrink holds back: 0.5 means more than half."},
		{path: "integrity.watch", at: func(c *Config) any { return &c.Testudo.Integrity.Watch },
			doc: "Let the system report changed files, so that the node notices them at once and doesn't poll unchanged ones. " +
				"The periodic scan finds them in any case."},
		{path: "integrity.cache_bytes", min: mebi, max: tebi, at: func(c *Config) any { return &c.Testudo.Integrity.CacheBytes },
			doc: "On the master: disk space for files compressed once for all workers."},
		{path: "correlation.memory_bytes", min: 8 * mebi, max: tebi, at: func(c *Config) any { return &c.Testudo.Correlation.MemoryBytes },
			doc: "Memory limit for the events that frequency rules remember, for each processor.",
			see: "docs/reference/rules.md#memory-for-counts"},
		{path: "correlation.cluster", at: func(c *Config) any { return &c.Testudo.Correlation.Cluster },
			doc: "Let frequency rules in the group cluster_frequency count the events of all nodes. Set it on the master, and on every worker that doesn't follow it.",
			see: "docs/writing-rules.md#count-events-over-all-nodes"},
		{path: "correlation.event_time", at: func(c *Config) any { return &c.Testudo.Correlation.EventTime },
			doc: "Let rules count lines that arrive late, as after an outage, by their own timestamps. " +
				"'testudo init' writes true in a new home.",
			see: "docs/reference/rules.md#late-lines"},
		{path: "spool.bytes", min: 4 * mebi, max: 64 << 30, at: func(c *Config) any { return &c.Testudo.Spool.Bytes },
			doc: "Disk space for events that wait for the analysis. It is taken as needed, up to half of the free space.",
			see: "docs/reference/spool.md#space"},
	}
}

func limitFields() []field {
	limit := func(name, doc string, low, high float64, at func(l *Limits) any) field {
		return field{path: "limits." + name, doc: doc, min: low, max: high,
			at: func(c *Config) any { return at(&c.Testudo.Limits) }}
	}
	return []field{
		limit("hello_timeout", "Time that a new connection has to authenticate with its hello message.", 0.1, hour, func(l *Limits) any { return &l.HelloTimeout }),
		limit("hello_bytes", "Largest frame before the hello is accepted.", 512, mebi, func(l *Limits) any { return &l.HelloBytes }),
		limit("frame_timeout", "Timeout for sending or receiving one frame.", 0.1, hour, func(l *Limits) any { return &l.FrameTimeout }),
		limit("connections", "Maximum number of connections to the cluster port.", 1, 1e6, func(l *Limits) any { return &l.Connections }),
		limit("connections_per_address", "Maximum number of connections from one address. Many workers may share an address.", 1, 1e6,
			func(l *Limits) any { return &l.ConnectionsPerAddress }),
		limit("strangers_per_address", "Maximum number of connections from one address that haven't sent a hello yet. At the limit, the oldest silent one is closed.", 1, 1e6,
			func(l *Limits) any { return &l.StrangersPerAddress }),
		limit("divided_messages", "Maximum number of incomplete multi-frame messages of one peer.", 1, 1e4, func(l *Limits) any { return &l.DividedMessages }),
		limit("divided_bytes", "Total size of one peer's incomplete messages.", 8*mebi, 64*gibi, func(l *Limits) any { return &l.DividedBytes }),
		limit("divided_age", "Timeout for completing a multi-frame message.", 0.1, hour, func(l *Limits) any { return &l.DividedAge }),
		limit("uploads", "Maximum number of concurrent uploads of one peer.", 1, 1e4, func(l *Limits) any { return &l.Uploads }),
		limit("upload_bytes", "Largest upload. Keep it at or above the sender's communication.max_zip_size.", mebi, tebi,
			func(l *Limits) any { return &l.UploadBytes }),
		limit("upload_age", "Drop an upload that makes no progress for this long.", 1, day, func(l *Limits) any { return &l.UploadAge }),
		limit("strings", "Maximum number of long strings (chunked payloads) that one peer may be sending.", 1, 1e4, func(l *Limits) any { return &l.Strings }),
		limit("string_bytes", "Total size of one peer's long strings.", mebi, 64*gibi, func(l *Limits) any { return &l.StringBytes }),
		limit("string_age", "Drop a long string that makes no progress for this long.", 1, day, func(l *Limits) any { return &l.StringAge }),
		limit("queue_bytes", "Maximum size of the requests that are queued for one peer, and likewise of the replies. "+
			"A peer that stops reading is disconnected.", 8*mebi, 64*gibi,
			func(l *Limits) any { return &l.QueueBytes }),
		limit("manifest_files", "Maximum number of files in a peer's manifest.", 1000, 1e8, func(l *Limits) any { return &l.ManifestFiles }),
		limit("bundle_bytes", "Largest bundle of files after decompression.", mebi, 64*tebi, func(l *Limits) any { return &l.BundleBytes }),
		limit("probe_timeout", "When a worker reconnects, its old connection must answer within this time to keep the worker's name.",
			0.1, hour, func(l *Limits) any { return &l.ProbeTimeout }),
		limit("election_timeout", "Master-eligible nodes elect another master after one to three times this long without contact. "+
			"The timeout grows by itself while nodes stall. Raise it on all of them if the master changes although none has failed.",
			0.4, 10, func(l *Limits) any { return &l.ElectionTimeout }),
		limit("certificate_lifetime", "How long a joined node's certificate is valid. The master renews it after a third of this time. A worker that stays away until it expires must join again.",
			3, 3650*day, func(l *Limits) any { return &l.CertificateLifetime }),
		limit("token_age", "Refuse messages that are older than this, or replayed. The nodes' clocks must agree. 0s accepts all messages, as Wazuh does.",
			0, day, func(l *Limits) any { return &l.TokenAge }),
	}
}

func historyFields() []field {
	return []field{
		{path: "history.entries", min: 1, max: 10_000, at: func(c *Config) any { return &c.Testudo.History.Entries },
			doc: "On the master: how many changes 'testudo config history' keeps.",
			see: "docs/reference/configuration.md#history"},
		{path: "history.bytes", min: mebi, max: 4 * gibi, at: func(c *Config) any { return &c.Testudo.History.Bytes },
			doc: "On the master: disk space for the history's versions of files. One file may take an eighth of it."},
	}
}

func sourceFields() []field {
	return []field{
		{path: "sources.learn_time", min: 1, max: 365 * day, at: func(c *Config) any { return &c.Testudo.Sources.LearnTime },
			doc: "On the master: how long a source of logs must have been sending before it counts as steady.",
			see: "docs/reference/inputs.md#silent-sources"},
		{path: "sources.silence_time", min: 2, max: 365 * day, at: func(c *Config) any { return &c.Testudo.Sources.SilenceTime },
			doc: "On the master: a steady source must send nothing for at least this long before it raises an alert."},
	}
}

func checkVersion(text string) error {
	if _, err := wazuhversion.Parse(text); err != nil && text != wazuhversion.Auto {
		return fmt.Errorf("%.64q is neither auto nor a version such as 4.7.5", text)
	}
	return nil
}

// checkAddress accepts an IP address or an empty text.
func checkAddress(text string) error {
	if _, err := netip.ParseAddr(text); err != nil && text != "" {
		return fmt.Errorf("%.64q is not an IP address", text)
	}
	return nil
}

// checkProgram accepts an absolute path or an empty text.
func checkProgram(text string) error {
	if text != "" && !filepath.IsAbs(text) {
		return fmt.Errorf("%.64q is not an absolute path", text)
	}
	return nil
}

// checkListen accepts host:port with a numeric port, or an empty text.
func checkListen(text string) error {
	if text == "" {
		return nil
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return fmt.Errorf("%.64q is not an address such as 127.0.0.1:9616", text)
	}
	if number, err := strconv.ParseUint(port, 10, 16); err != nil || port != strconv.FormatUint(number, 10) {
		return fmt.Errorf("%.16q is not a port", port)
	}
	if host != "" && !plausibleHost(host) {
		return errors.New("its host is neither an IP address nor a host name")
	}
	return nil
}

var hostForm = lazyregexp.New(`^[A-Za-z0-9_]([A-Za-z0-9_.-]{0,252}[A-Za-z0-9_.])?$`)

// plausibleHost reports whether host has the form of an IP address or a host name.
func plausibleHost(host string) bool {
	_, err := netip.ParseAddr(host)
	return err == nil || hostForm.MatchString(host)
}
