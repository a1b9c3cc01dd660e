// Code generated from api/openapi.yaml by oapi-codegen. DO NOT EDIT.

package client

import (
	"context"
	"encoding/json"
	"time"
)

// APIConfig The `api.yaml` of a node.
type APIConfig struct {
	NodeAPIConfig map[string]any `json:"node_api_config,omitempty,omitzero"`
	NodeName      string         `json:"node_name,omitempty,omitzero"`
}

// APIToken A long-lived token for a script.
type APIToken struct {
	Created time.Time `json:"created"`
	Expires time.Time `json:"expires"`

	// ID The first 16 hexadecimal digits of the secret's SHA-256 digest.
	ID string `json:"id"`

	// LastUsed Absent if it was never used.
	LastUsed time.Time `json:"last_used,omitempty,omitzero"`

	// Maker The user who has added it, or `local:` and the account of a local command.
	Maker string `json:"maker"`

	// ManagesUsers Its roles let it give out permissions.
	ManagesUsers bool `json:"manages_users"`

	// MayRemove The caller may remove it.
	MayRemove bool   `json:"may_remove"`
	Name      string `json:"name"`

	// Reason Why it doesn't work.
	Reason string   `json:"reason,omitempty,omitzero"`
	Roles  []string `json:"roles"`

	// State `valid` and `expiring` tokens work; `suspended`, `expired`, `ended` and `removed` ones don't.
	State string `json:"state"`

	// Token The secret, only in the answer that adds the token.
	Token string `json:"token,omitempty,omitzero"`

	// Unchanged Set if the token was removed before this request.
	Unchanged bool `json:"unchanged,omitempty,omitzero"`
}

// APITokens A list of API tokens.
type APITokens struct {
	Tokens []APIToken `json:"tokens"`
}

// Acceptance It accepts the findings that match its CVE, package, agent and group.
type Acceptance struct {
	Agent     string    `json:"agent,omitempty,omitzero"`
	AgentName string    `json:"agent_name,omitempty,omitzero"`
	Author    string    `json:"author,omitempty,omitzero"`
	Created   time.Time `json:"created,omitempty,omitzero"`
	Cve       string    `json:"cve,omitempty,omitzero"`
	Expires   time.Time `json:"expires,omitempty,omitzero"`
	Group     string    `json:"group,omitempty,omitzero"`
	ID        string    `json:"id,omitempty,omitzero"`
	Package   string    `json:"package,omitempty,omitzero"`
	Reason    string    `json:"reason,omitempty,omitzero"`
}

// AcceptedKind A kind of events that a group may lack.
type AcceptedKind struct {
	Author  string    `json:"author,omitempty,omitzero"`
	Created time.Time `json:"created,omitempty,omitzero"`
	Group   string    `json:"group,omitempty,omitzero"`
	Kind    string    `json:"kind,omitempty,omitzero"`
	Reason  string    `json:"reason,omitempty,omitzero"`
}

// Action Something that a policy can allow or deny.
type Action struct {
	Description      string         `json:"description,omitempty,omitzero"`
	Example          map[string]any `json:"example,omitempty,omitzero"`
	RelatedEndpoints []string       `json:"related_endpoints,omitempty,omitzero"`
	Resources        []string       `json:"resources,omitempty,omitzero"`
}

// AddAgentBody defines model for AddAgentBody.
type AddAgentBody struct {
	// Force As in `POST /agents/insert`.
	Force any `json:"force,omitempty,omitzero"`

	// IP The address or network that the agent may connect from. The default is `any`.
	IP string `json:"ip,omitempty,omitzero"`

	// Name The name of the agent, with at most 128 characters.
	Name string `json:"name"`
}

// Address An address of a network interface.
type Address struct {
	Address   string `json:"address,omitempty,omitzero"`
	AgentID   string `json:"agent_id,omitempty,omitzero"`
	Broadcast string `json:"broadcast,omitempty,omitzero"`
	Iface     string `json:"iface,omitempty,omitzero"`
	Netmask   string `json:"netmask,omitempty,omitzero"`
	Proto     string `json:"proto,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan Scan `json:"scan,omitempty,omitzero"`
}

// Advice The advice of a rule, as the answering node has it now. The alerts of a list lack it. Each member may be absent.
type Advice struct {
	// Check What to check.
	Check string `json:"check,omitempty,omitzero"`

	// Do What to do.
	Do string `json:"do,omitempty,omitzero"`

	// Means What the alert means.
	Means string `json:"means,omitempty,omitzero"`
}

// Agent An agent. Members without a value are left out, as are those that `select` doesn't name.
type Agent struct {
	// ConfigSum The MD5 checksum of the agent's `agent.conf`.
	ConfigSum string `json:"configSum,omitempty,omitzero"`

	// DateAdd The time of registration.
	DateAdd           time.Time `json:"dateAdd,omitempty,omitzero"`
	DisconnectionTime time.Time `json:"disconnection_time,omitempty,omitzero"`

	// Group The agent's groups. The settings of a later group override those of an earlier one.
	Group []string `json:"group,omitempty,omitzero"`

	// GroupConfigStatus `synced` if the agent has the current files of its groups, else `not synced`.
	GroupConfigStatus string `json:"group_config_status,omitempty,omitzero"`

	// ID The ID, with at least three digits. The manager is `000`.
	ID string `json:"id,omitempty,omitzero"`

	// IP The address that the agent last connected from, or else `registerIP`.
	IP            string    `json:"ip,omitempty,omitzero"`
	LastKeepAlive time.Time `json:"lastKeepAlive,omitempty,omitzero"`

	// Manager The host name of that node.
	Manager string `json:"manager,omitempty,omitzero"`

	// MergedSum The MD5 checksum of the agent's `merged.mg`.
	MergedSum string `json:"mergedSum,omitempty,omitzero"`
	Name      string `json:"name,omitempty,omitzero"`

	// NodeName The node that the agent last reported to.
	NodeName string `json:"node_name,omitempty,omitzero"`

	// Os An operating system.
	Os System `json:"os,omitempty,omitzero"`

	// RegisterIP The address or network that the agent may connect from, or `any`.
	RegisterIP string `json:"registerIP,omitempty,omitzero"`

	// Status The connection state: `active`, `pending`, `disconnected` or `never_connected`.
	Status string `json:"status,omitempty,omitzero"`

	// StatusCode The reason for the state, such as the cause of a disconnection.
	StatusCode int `json:"status_code,omitempty,omitzero"`

	// Version Such as `Wazuh v4.7.5`.
	Version string `json:"version,omitempty,omitzero"`
}

// AgentDaemonStats The counters of one daemon for agents.
type AgentDaemonStats struct {
	Agents []struct {
		ID      int            `json:"id,omitempty,omitzero"`
		Metrics map[string]any `json:"metrics,omitempty,omitzero"`
		Uptime  string         `json:"uptime,omitempty,omitzero"`
	} `json:"agents,omitempty,omitzero"`
	Name      string `json:"name,omitempty,omitzero"`
	Timestamp string `json:"timestamp,omitempty,omitzero"`
}

// AgentKey The credentials of an agent.
type AgentKey struct {
	ID string `json:"id,omitempty,omitzero"`

	// Key The agent's line of `client.keys`, in Base64.
	Key string `json:"key,omitempty,omitzero"`
}

// AgentOverview The numbers of agents by several properties.
type AgentOverview struct {
	AgentOs []struct {
		Count int `json:"count,omitempty,omitzero"`

		// Os An operating system.
		Os System `json:"os,omitempty,omitzero"`
	} `json:"agent_os,omitempty,omitzero"`

	// AgentStatus The numbers of agents by state.
	AgentStatus  AgentSummary `json:"agent_status,omitempty,omitzero"`
	AgentVersion []struct {
		Count   int    `json:"count,omitempty,omitzero"`
		Version string `json:"version,omitempty,omitzero"`
	} `json:"agent_version,omitempty,omitzero"`
	Groups              []Group `json:"groups,omitempty,omitzero"`
	LastRegisteredAgent []Agent `json:"last_registered_agent,omitempty,omitzero"`
	Nodes               []struct {
		Count    int    `json:"count,omitempty,omitzero"`
		NodeName string `json:"node_name,omitempty,omitzero"`
	} `json:"nodes,omitempty,omitzero"`
}

// AgentSummary The numbers of agents by state.
type AgentSummary struct {
	Configuration struct {
		NotSynced int `json:"not_synced,omitempty,omitzero"`
		Synced    int `json:"synced,omitempty,omitzero"`
		Total     int `json:"total,omitempty,omitzero"`
	} `json:"configuration,omitempty,omitzero"`
	Connection struct {
		Active         int `json:"active,omitempty,omitzero"`
		Disconnected   int `json:"disconnected,omitempty,omitzero"`
		NeverConnected int `json:"never_connected,omitempty,omitzero"`
		Pending        int `json:"pending,omitempty,omitzero"`
		Total          int `json:"total,omitempty,omitzero"`
	} `json:"connection,omitempty,omitzero"`
}

// Alert An alert or an archived event, with a summary.
type Alert struct {
	// Advice The advice of a rule, as the answering node has it now. The alerts of a list lack it. Each member may be absent.
	Advice    Advice `json:"advice,omitempty,omitzero"`
	AgentID   string `json:"agent_id"`
	AgentName string `json:"agent_name"`

	// Alert The whole alert, as in `alerts.json`. A line that isn't valid JSON is the text of the only member, `unparsed`.
	Alert json.RawMessage `json:"alert"`

	// Description The rule's description; a long one is shortened.
	Description string `json:"description"`

	// Hint The most informative value, such as a path or an address; a long one is shortened.
	Hint  string `json:"hint"`
	Level int    `json:"level"`

	// Node The node that raised the alert.
	Node string `json:"node"`

	// Reference An opaque text for `GET /alerts/{reference}`. Escape it in the path.
	Reference string `json:"reference"`

	// RuleID 0 for an archived event that no rule matched.
	RuleID int       `json:"rule_id"`
	Time   time.Time `json:"time"`
}

// AlertCounts Counts over time. The first and the last interval count only their part of the period.
type AlertCounts struct {
	// Complete The search is done, and has no gaps.
	Complete bool `json:"complete"`

	// Done False only with the parameter `progress`. The results are absent until it is true.
	Done            bool            `json:"done"`
	Gaps            []AlertGap      `json:"gaps"`
	IntervalSeconds int             `json:"interval_seconds,omitempty,omitzero"`
	Intervals       []AlertInterval `json:"intervals,omitempty,omitzero"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`

	// Now The value for the parameter `now`.
	Now string `json:"now"`

	// Oldest The day from which the nodes have files; absent if they have none.
	Oldest time.Time `json:"oldest,omitempty,omitzero"`

	// Progress How far the slowest node is, from 0 to 1.
	Progress float64 `json:"progress"`

	// Since The start of the period; absent if it has none.
	Since time.Time `json:"since,omitempty,omitzero"`

	// Totals The numbers of matching alerts.
	Totals AlertTotals `json:"totals,omitempty,omitzero"`

	// Until The first time after the period; absent if it has no end.
	Until time.Time `json:"until,omitempty,omitzero"`
}

// AlertCoverage What an answer about alerts covers.
type AlertCoverage struct {
	// Complete The search is done, and has no gaps.
	Complete bool       `json:"complete"`
	Gaps     []AlertGap `json:"gaps"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`
}

// AlertDetails One alert. If it was found by its `id` and there are gaps, a missing alert may have the same `id`.
type AlertDetails struct {
	// Complete The search is done, and has no gaps.
	Complete bool       `json:"complete"`
	Gaps     []AlertGap `json:"gaps"`

	// Item An alert or an archived event, with a summary.
	Item Alert `json:"item"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`
}

// AlertFeed New alerts.
type AlertFeed struct {
	// Complete The search is done, and has no gaps.
	Complete bool `json:"complete"`

	// Cursor Continues after these alerts.
	Cursor string     `json:"cursor"`
	Gaps   []AlertGap `json:"gaps"`
	Items  []Alert    `json:"items"`

	// More Further alerts are waiting already.
	More bool `json:"more,omitempty,omitzero"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`
}

// AlertField The most frequent values of a field.
type AlertField struct {
	Field string `json:"field"`

	// Missing The number of matching alerts without this field.
	Missing int `json:"missing"`

	// More The field has further values.
	More bool `json:"more"`

	// Uncertain 0 if the list is exact. Otherwise the field has too many different values: a count may be too low by this much, and a value with up to this many alerts may be absent.
	Uncertain int          `json:"uncertain"`
	Values    []AlertValue `json:"values"`
}

// AlertGap Alerts that are missing from an answer.
type AlertGap struct {
	// Node The node that has them. If it is absent, all other nodes are missing.
	Node string `json:"node,omitempty,omitzero"`

	// Partial Only some of the node's alerts are missing.
	Partial bool   `json:"partial,omitempty,omitzero"`
	Reason  string `json:"reason"`
}

// AlertGroup The matching alerts of one rule on one agent.
type AlertGroup struct {
	AgentID   string `json:"agent_id"`
	AgentName string `json:"agent_name,omitempty,omitzero"`
	Count     int    `json:"count"`

	// Description The words that the descriptions of all its alerts share. `…` stands for values that may differ.
	Description string    `json:"description,omitempty,omitzero"`
	First       time.Time `json:"first"`

	// Inbox How far a group has been dealt with. It is absent if the inbox is unavailable, and a note then says why.
	Inbox InboxStanding `json:"inbox,omitempty,omitzero"`
	Last  time.Time     `json:"last"`

	// Latest The `reference` of its newest alert.
	Latest string `json:"latest"`

	// Level The highest level.
	Level int `json:"level"`

	// New The group began in the period's last week, and had no alert in the 30 days before that week.
	New bool `json:"new"`

	// Rare The rule has at most 10 of the matching alerts, and under 1 %.
	Rare   bool `json:"rare"`
	RuleID int  `json:"rule_id"`

	// Title The description of its latest alert, with a remark if the others may differ.
	Title string `json:"title,omitempty,omitzero"`
}

// AlertGroups Groups of alerts.
type AlertGroups struct {
	// Complete The search is done, and has no gaps.
	Complete bool `json:"complete"`

	// Done False only with the parameter `progress`. The results are absent until it is true.
	Done   bool         `json:"done"`
	Gaps   []AlertGap   `json:"gaps"`
	Groups []AlertGroup `json:"groups,omitempty,omitzero"`

	// More There are further groups.
	More bool `json:"more,omitempty,omitzero"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`

	// Now The value for the parameter `now`.
	Now string `json:"now"`

	// Oldest The day from which the nodes have files; absent if they have none.
	Oldest time.Time `json:"oldest,omitempty,omitzero"`

	// Progress How far the slowest node is, from 0 to 1.
	Progress float64 `json:"progress"`

	// Since The start of the period; absent if it has none.
	Since time.Time `json:"since,omitempty,omitzero"`

	// Totals The numbers of matching alerts.
	Totals AlertTotals `json:"totals,omitempty,omitzero"`

	// Until The first time after the period; absent if it has no end.
	Until time.Time `json:"until,omitempty,omitzero"`
}

// AlertInterval The numbers of matching alerts in one interval.
type AlertInterval struct {
	All int `json:"all"`

	// High Level 12 and above.
	High  int       `json:"high"`
	Start time.Time `json:"start"`
}

// AlertList A page of alerts.
type AlertList struct {
	// Complete The search is done, and has no gaps.
	Complete bool `json:"complete"`

	// Cursor Leads to the next page; absent on the last one.
	Cursor string `json:"cursor,omitempty,omitzero"`

	// Done False only with the parameter `progress`. The results are absent until it is true.
	Done  bool       `json:"done"`
	Gaps  []AlertGap `json:"gaps"`
	Items []Alert    `json:"items,omitempty,omitzero"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`

	// Now The value for the parameter `now`.
	Now string `json:"now"`

	// Oldest The day from which the nodes have files; absent if they have none.
	Oldest time.Time `json:"oldest,omitempty,omitzero"`

	// Progress How far the slowest node is, from 0 to 1.
	Progress float64 `json:"progress"`

	// Since The start of the period; absent if it has none.
	Since time.Time `json:"since,omitempty,omitzero"`

	// Until The first time after the period; absent if it has no end.
	Until time.Time `json:"until,omitempty,omitzero"`
}

// AlertSearch The state and the period of a search.
type AlertSearch struct {
	// Complete The search is done, and has no gaps.
	Complete bool `json:"complete"`

	// Done False only with the parameter `progress`. The results are absent until it is true.
	Done bool       `json:"done"`
	Gaps []AlertGap `json:"gaps"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`

	// Now The value for the parameter `now`.
	Now string `json:"now"`

	// Oldest The day from which the nodes have files; absent if they have none.
	Oldest time.Time `json:"oldest,omitempty,omitzero"`

	// Progress How far the slowest node is, from 0 to 1.
	Progress float64 `json:"progress"`

	// Since The start of the period; absent if it has none.
	Since time.Time `json:"since,omitempty,omitzero"`

	// Until The first time after the period; absent if it has no end.
	Until time.Time `json:"until,omitempty,omitzero"`
}

// AlertTop The most frequent values of each requested field.
type AlertTop struct {
	// Complete The search is done, and has no gaps.
	Complete bool `json:"complete"`

	// Done False only with the parameter `progress`. The results are absent until it is true.
	Done   bool         `json:"done"`
	Fields []AlertField `json:"fields,omitempty,omitzero"`
	Gaps   []AlertGap   `json:"gaps"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`

	// Now The value for the parameter `now`.
	Now string `json:"now"`

	// Oldest The day from which the nodes have files; absent if they have none.
	Oldest time.Time `json:"oldest,omitempty,omitzero"`

	// Progress How far the slowest node is, from 0 to 1.
	Progress float64 `json:"progress"`

	// Since The start of the period; absent if it has none.
	Since time.Time `json:"since,omitempty,omitzero"`

	// Totals The numbers of matching alerts.
	Totals AlertTotals `json:"totals,omitempty,omitzero"`

	// Until The first time after the period; absent if it has no end.
	Until time.Time `json:"until,omitempty,omitzero"`
}

// AlertTotals The numbers of matching alerts.
type AlertTotals struct {
	All int `json:"all"`

	// High Level 12 and above.
	High int `json:"high"`

	// Low Below level 7.
	Low int `json:"low"`

	// Medium Levels 7 to 11.
	Medium int `json:"medium"`
}

// AlertValue A value of a field, and the number of matching alerts that have it.
type AlertValue struct {
	Count int `json:"count"`

	// Cut The text has over 1,024 bytes, so `value` is its start and a checksum.
	Cut bool `json:"cut,omitempty,omitzero"`

	// Label For an agent, its name. For a rule, its description, with `…` for values that may differ between the counted alerts.
	Label string `json:"label,omitempty,omitzero"`
	Value string `json:"value"`
}

// Block An address that agents block for a time.
type Block struct {
	Agents []BlockOutcome `json:"agents,omitempty,omitzero"`

	// All Set for a block on all agents.
	All    bool   `json:"all,omitempty,omitzero"`
	Author string `json:"author"`

	// Counts The number of agents with each outcome.
	Counts  map[string]int `json:"counts"`
	Created time.Time      `json:"created"`

	// Group Set for a block on a group. It is hidden like the reason.
	Group string `json:"group,omitempty,omitzero"`
	ID    string `json:"id"`
	IP    string `json:"ip"`

	// LiftedBecause Set if the address has become protected.
	LiftedBecause string `json:"lifted_because,omitempty,omitzero"`
	LiftedBy      string `json:"lifted_by,omitempty,omitzero"`

	// MayLift The block is active, and the user may lift it.
	MayLift bool `json:"may_lift"`

	// Reason Hidden from a user who may read only some of the block's agents.
	Reason string `json:"reason,omitempty,omitzero"`

	// State `active`, `expired` or `lifted`.
	State string `json:"state"`

	// Total The user's agents that the block is for.
	Total int `json:"total"`

	// Until When the block ends, or has ended.
	Until time.Time `json:"until"`
}

// BlockOutcome The state of a block on one agent.
type BlockOutcome struct {
	// Detail The cause, and what to do.
	Detail string `json:"detail,omitempty,omitzero"`
	ID     string `json:"id"`
	Name   string `json:"name"`

	// Outcome Of an active block: `confirmed`, `waiting`, `failed`, `no_answer`, `disconnected` or `skipped`. Of an ended one: `removed`, `lifting`, `may_remain`, `timer_ended` or `other_block`.
	Outcome string `json:"outcome"`

	// Since When the agent confirmed the block, or its end.
	Since time.Time `json:"since,omitempty,omitzero"`
}

// Blocks One page of blocks, without their lists of agents.
type Blocks struct {
	Blocks []Block `json:"blocks"`

	// Total The blocks on all pages.
	Total int `json:"total"`
}

// ChangeOwnPasswordBody defines model for ChangeOwnPasswordBody.
type ChangeOwnPasswordBody struct {
	// CurrentPassword The password that is in force.
	CurrentPassword string `json:"current_password"`

	// Password The new password: 15 to 1,000 characters, or at least 8 with a lower-case letter, an upper-case letter, a digit and a symbol.
	Password string `json:"password"`
}

// Checklist The steps of a cluster's setup.
type Checklist struct {
	Items []ChecklistItem `json:"items"`

	// Note Why the dismissals are unknown.
	Note string `json:"note,omitempty,omitzero"`
}

// ChecklistItem One step of the setup.
type ChecklistItem struct {
	// Detail Explains the state.
	Detail string `json:"detail,omitempty,omitzero"`

	// Dismissed Present if a user has dismissed the item.
	Dismissed struct {
		Author  string    `json:"author,omitempty,omitzero"`
		Created time.Time `json:"created,omitempty,omitzero"`
	} `json:"dismissed,omitempty,omitzero"`
	Name string `json:"name"`

	// State `todo`, `waiting` for its first run, `failing` or `done`.
	State string `json:"state"`
	Title string `json:"title"`

	// Why Why the step matters.
	Why string `json:"why"`
}

// CiscatResult The totals of a CIS-CAT scan.
type CiscatResult struct {
	AgentID    string `json:"agent_id,omitempty,omitzero"`
	Benchmark  string `json:"benchmark,omitempty,omitzero"`
	Error      int    `json:"error,omitempty,omitzero"`
	Fail       int    `json:"fail,omitempty,omitzero"`
	Notchecked int    `json:"notchecked,omitempty,omitzero"`
	Pass       int    `json:"pass,omitempty,omitzero"`
	Profile    string `json:"profile,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan    Scan `json:"scan,omitempty,omitzero"`
	Score   int  `json:"score,omitempty,omitzero"`
	Unknown int  `json:"unknown,omitempty,omitzero"`
}

// ClusterConfig The `<cluster>` section of `ossec.conf`.
type ClusterConfig struct {
	BindAddr string   `json:"bind_addr,omitempty,omitzero"`
	Disabled bool     `json:"disabled,omitempty,omitzero"`
	Hidden   string   `json:"hidden,omitempty,omitzero"`
	Key      string   `json:"key,omitempty,omitzero"`
	Name     string   `json:"name,omitempty,omitzero"`
	NodeName string   `json:"node_name,omitempty,omitzero"`
	NodeType string   `json:"node_type,omitempty,omitzero"`
	Nodes    []string `json:"nodes,omitempty,omitzero"`
	Port     int      `json:"port,omitempty,omitzero"`
}

// ClusterStatus Both members are `yes` or `no`.
type ClusterStatus struct {
	Enabled string `json:"enabled,omitempty,omitzero"`
	Running string `json:"running,omitempty,omitzero"`
}

// CoverageCounts The number of hosts, by state.
type CoverageCounts map[string]int

// CoverageFinding A sentence about several hosts, with a step for each cause.
type CoverageFinding struct {
	Causes []struct {
		Step string `json:"step,omitempty,omitzero"`
		Text string `json:"text,omitempty,omitzero"`
	} `json:"causes,omitempty,omitzero"`
	Text string `json:"text,omitempty,omitzero"`
}

// CoverageGap A node whose knowledge the answer lacks.
type CoverageGap struct {
	Node   string `json:"node,omitempty,omitzero"`
	Reason string `json:"reason,omitempty,omitzero"`
}

// CoverageRules The rules that need the kinds of events.
type CoverageRules struct {
	// Complete True without gaps.
	Complete bool          `json:"complete"`
	Gaps     []CoverageGap `json:"gaps"`
	Rules    []struct {
		// CanFire Only for an agent whose coverage is known.
		CanFire     bool     `json:"can_fire,omitempty,omitzero"`
		Description string   `json:"description,omitempty,omitzero"`
		File        string   `json:"file,omitempty,omitzero"`
		ID          int      `json:"id,omitempty,omitzero"`
		Kind        string   `json:"kind,omitempty,omitzero"`
		Level       int      `json:"level,omitempty,omitzero"`
		Platforms   []string `json:"platforms,omitempty,omitzero"`

		// Reads The types of events that it can match.
		Reads []string `json:"reads,omitempty,omitzero"`
	} `json:"rules"`
}

// CreateGroupBody defines model for CreateGroupBody.
type CreateGroupBody struct {
	// GroupID The name of the group.
	GroupID string `json:"group_id"`
}

// CreatePolicyBody defines model for CreatePolicyBody.
type CreatePolicyBody struct {
	// Name A unique name.
	Name string `json:"name"`

	// Policy What the policy allows or denies.
	Policy struct {
		// Actions Actions from `GET /security/actions`, such as `agent:read`.
		Actions []string `json:"actions"`

		// Effect `allow` or `deny`.
		Effect string `json:"effect"`

		// Resources Resources such as `agent:id:001`, `agent:group:web` or `agent:id:*`.
		Resources []string `json:"resources"`
	} `json:"policy"`
}

// CreateRoleBody defines model for CreateRoleBody.
type CreateRoleBody struct {
	// Name A unique name.
	Name string `json:"name"`
}

// CreateSecurityRuleBody defines model for CreateSecurityRuleBody.
type CreateSecurityRuleBody struct {
	// Name A unique name.
	Name string `json:"name"`

	// Rule A condition made of `MATCH`, `FIND`, `AND`, `OR` and `NOT`, such as `{"FIND": {"username": "ada"}}`.
	Rule map[string]any `json:"rule"`
}

// CreateUserBody defines model for CreateUserBody.
type CreateUserBody struct {
	// Password 15 to 1,000 characters, or at least 8 with a lower-case letter, an upper-case letter, a digit and a symbol.
	Password string `json:"password"`

	// Username The name to log in with.
	Username string `json:"username"`
}

// CurrentUser The user of a token.
type CurrentUser struct {
	AllowRunAs bool `json:"allow_run_as,omitempty,omitzero"`
	ID         int  `json:"id,omitempty,omitzero"`

	// Roles The token's roles, each with its policies and security rules.
	Roles    []map[string]any `json:"roles,omitempty,omitzero"`
	Username string           `json:"username,omitempty,omitzero"`
}

// DaemonStats The counters of one daemon.
type DaemonStats struct {
	Metrics   map[string]any `json:"metrics,omitempty,omitzero"`
	Name      string         `json:"name,omitempty,omitzero"`
	Timestamp string         `json:"timestamp,omitempty,omitzero"`

	// Uptime The time of the daemon's start.
	Uptime string `json:"uptime,omitempty,omitzero"`
}

// DataAge The member of `data` that says how old the reports of agents are.
type DataAge struct {
	// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
	AsOf map[string]time.Time `json:"as_of,omitempty,omitzero"`
}

// Decoder A decoder of the analysis engine.
type Decoder struct {
	// Details The decoder's patterns and options, by element name.
	Details  map[string]any `json:"details,omitempty,omitzero"`
	Filename string         `json:"filename,omitempty,omitzero"`
	Name     string         `json:"name,omitempty,omitzero"`

	// Position The decoder's place in its file, counted from 0.
	Position        int    `json:"position,omitempty,omitzero"`
	RelativeDirname string `json:"relative_dirname,omitempty,omitzero"`
	Status          string `json:"status,omitempty,omitzero"`
}

// Destination A destination of alerts.
type Destination struct {
	// Filters It gets the alerts that pass any of them.
	Filters    []DestinationFilter `json:"filters"`
	FoldsNoise bool                `json:"folds_noise"`

	// ID Its name in logs and metrics, such as `integration ops`.
	ID    string              `json:"id"`
	Name  string              `json:"name"`
	Nodes []DestinationOnNode `json:"nodes"`

	// Tested The time of the latest test, if that has succeeded with the present settings.
	Tested time.Time `json:"tested,omitempty,omitzero"`

	// Type A type of `NewDestination`, or `splunk`, `shuffle` or `program`.
	Type string `json:"type"`

	// Via The mail server, or the protocol of syslog.
	Via      string   `json:"via,omitempty,omitzero"`
	Warnings []string `json:"warnings,omitempty,omitzero"`
}

// DestinationChange The result of adding, editing or removing a destination.
type DestinationChange struct {
	// Changed False if the destination had these settings already.
	Changed bool `json:"changed"`

	// Discarded The alerts that were queued for a removed destination, on all nodes.
	Discarded DiscardedQueue `json:"discarded,omitempty,omitzero"`

	// Files The files that have changed.
	Files []string         `json:"files,omitempty,omitzero"`
	Name  string           `json:"name"`
	Nodes []SettingsOfNode `json:"nodes"`

	// Warnings The warnings that the change has caused.
	Warnings []string `json:"warnings,omitempty,omitzero"`
}

// DestinationFilter It selects the alerts that meet all of its conditions.
type DestinationFilter struct {
	// Groups Groups of agents.
	Groups     []string `json:"groups,omitempty,omitzero"`
	Level      int      `json:"level"`
	Location   string   `json:"location,omitempty,omitzero"`
	RuleGroups string   `json:"rule_groups,omitempty,omitzero"`
	Rules      []int    `json:"rules,omitempty,omitzero"`
}

// DestinationGap A node that has given no answer.
type DestinationGap struct {
	Detail string `json:"detail"`
	Node   string `json:"node"`

	// Reason `absent`, `too_old`, `wazuh`, `timed_out`, `malformed` or `failed`.
	Reason string `json:"reason"`
}

// DestinationOnNode The state of a destination on one node. The counts begin at the node's start.
type DestinationOnNode struct {
	Delivered int `json:"delivered"`

	// Detail What to look into, if anything.
	Detail string `json:"detail,omitempty,omitzero"`
	Lost   int    `json:"lost"`
	Node   string `json:"node"`

	// NoiseWaiting Bots' alerts that wait for their hourly message.
	NoiseWaiting int `json:"noise_waiting"`

	// State `idle`, `working`, `behind`, `failing` or `absent`.
	State string `json:"state"`
}

// DestinationTest How a destination has taken the samples.
type DestinationTest struct {
	MissingNodes []DestinationGap `json:"missing_nodes,omitempty,omitzero"`
	Name         string           `json:"name"`

	// Note Why the test isn't remembered, if so.
	Note string `json:"note,omitempty,omitzero"`

	// Ok There is a trial, and none has failed.
	Ok     bool               `json:"ok"`
	Trials []DestinationTrial `json:"trials"`
}

// DestinationToTest A destination to test.
type DestinationToTest struct {
	// Name Its name or id.
	Name string `json:"name"`

	// Node Send the sample only from this node.
	Node string `json:"node,omitempty,omitzero"`
}

// DestinationTrial The result of one node's sample.
type DestinationTrial struct {
	// Detail The destination's answer, or the error.
	Detail string `json:"detail"`
	Node   string `json:"node"`
	Ok     bool   `json:"ok"`
}

// DestinationUpdate The settings of a destination to change. The others stay. A member that its type doesn't take is refused.
type DestinationUpdate struct {
	// Ca The certificates that may sign the server's, in PEM format. Not for `mail`.
	Ca string `json:"ca,omitempty,omitzero"`

	// Format For `syslog`: `default`, `json`, `cef` or `splunk`.
	Format string `json:"format,omitempty,omitzero"`

	// From The sender of all mails.
	From string `json:"from,omitempty,omitzero"`

	// Groups Send only the alerts of agents in these groups.
	Groups []string `json:"groups,omitempty,omitzero"`

	// Key The integration key for `pagerduty`, or a bearer token for `webhook`.
	Key string `json:"key,omitempty,omitzero"`

	// Level The lowest level of its alerts.
	Level int `json:"level,omitempty,omitzero"`

	// Name The destination's name or id.
	Name string `json:"name"`

	// Noise For chats: `fold` or `send`.
	Noise string `json:"noise,omitempty,omitzero"`

	// Password Its password.
	Password string `json:"password,omitempty,omitzero"`

	// Protocol For `syslog`: `udp`, `tcp` or `tls`.
	Protocol string `json:"protocol,omitempty,omitzero"`

	// Server `HOST` or `HOST:PORT` of the syslog server, or of the server of all mails.
	Server string `json:"server,omitempty,omitzero"`

	// To The new recipient of `mail`.
	To string `json:"to,omitempty,omitzero"`

	// Unset The settings to remove: `groups`, `key`, `ca` or `username`.
	Unset []string `json:"unset,omitempty,omitzero"`

	// URL The webhook's URL.
	URL string `json:"url,omitempty,omitzero"`

	// Username The login at the mail server.
	Username string `json:"username,omitempty,omitzero"`
}

// Destinations The destinations of all nodes.
type Destinations struct {
	Items        []Destination    `json:"items"`
	MissingNodes []DestinationGap `json:"missing_nodes,omitempty,omitzero"`

	// Problems The sections that are off, and what else the list lacks.
	Problems []string `json:"problems,omitempty,omitzero"`
}

// DiscardedQueue The alerts that were queued for a removed destination, on all nodes.
type DiscardedQueue struct {
	Alerts int `json:"alerts"`

	// MissingNodes The nodes whose queues aren't counted.
	MissingNodes []DestinationGap `json:"missing_nodes,omitempty,omitzero"`

	// Partial The count has stopped early, so there may have been more.
	Partial bool `json:"partial,omitempty,omitzero"`
}

// Envelope The members that all JSON answers with status 200 have. An answer that changes a file's text or a silence can also have `history`, the number of its entry in `testudo config history`.
type Envelope struct {
	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// EventCoverage The coverage of some agents.
type EventCoverage struct {
	Acceptances []AcceptedKind `json:"acceptances"`
	Agents      int            `json:"agents"`

	// Blind The hosts with a kind that is missing, not seen yet, partial or unjudged.
	Blind int `json:"blind"`

	// Complete True without gaps.
	Complete bool `json:"complete"`

	// Covered The hosts on which every kind that applies is reported or quiet.
	Covered int             `json:"covered"`
	Gaps    []CoverageGap   `json:"gaps"`
	Groups  []GroupCoverage `json:"groups"`

	// Hosts One page of hosts. Those with the most blind kinds come first.
	Hosts []HostCoverage `json:"hosts"`
	Kinds []KindCoverage `json:"kinds"`

	// Notes Why hosts are unknown.
	Notes []string `json:"notes"`

	// Total The hosts on all pages.
	Total int `json:"total"`

	// Unjudged The events that arrive while no rule can judge them.
	Unjudged []CoverageFinding `json:"unjudged"`
	Unknown  int               `json:"unknown"`
}

// FailedItem The objects that failed with the same error.
type FailedItem struct {
	Error struct {
		Code        int    `json:"code"`
		Message     string `json:"message"`
		Remediation string `json:"remediation,omitzero"`
	} `json:"error"`

	// ID Their IDs or names, as strings or numbers.
	ID []any `json:"id"`
}

// File A file of the ruleset.
type File struct {
	Filename string `json:"filename,omitempty,omitzero"`

	// RelativeDirname The directory, relative to the home directory.
	RelativeDirname string `json:"relative_dirname,omitempty,omitzero"`

	// Status `enabled` or `disabled`. Lists have none.
	Status string `json:"status,omitempty,omitzero"`
}

// FileText A file for editing.
type FileText struct {
	Exists    bool   `json:"exists"`
	MayDelete bool   `json:"may_delete"`
	Path      string `json:"path"`

	// ReadOnly Why the user can't change the file, if so.
	ReadOnly string `json:"read_only,omitempty,omitzero"`
	Text     string `json:"text"`

	// Version Absent if the text isn't the whole file as it is stored.
	Version string `json:"version,omitempty,omitzero"`
}

// Finding A finding of rootcheck.
type Finding struct {
	Cis       string `json:"cis,omitempty,omitzero"`
	DateFirst string `json:"date_first,omitempty,omitzero"`
	DateLast  string `json:"date_last,omitempty,omitzero"`
	Log       string `json:"log,omitempty,omitzero"`
	PciDss    string `json:"pci_dss,omitempty,omitzero"`
	Status    string `json:"status,omitempty,omitzero"`
}

// FindingCounts The selected findings by their status, regardless of the parameter `status`.
type FindingCounts struct {
	Accepted    int `json:"accepted,omitempty,omitzero"`
	Fixable     int `json:"fixable,omitempty,omitzero"`
	Unfixed     int `json:"unfixed,omitempty,omitzero"`
	Unimportant int `json:"unimportant,omitempty,omitzero"`
}

// FleetAgent An agent's ID and name.
type FleetAgent struct {
	Agent     string `json:"agent,omitempty,omitzero"`
	AgentName string `json:"agent_name,omitempty,omitzero"`
}

// FleetAgentCheck A check that fails on one agent.
type FleetAgentCheck struct {
	Agent     string `json:"agent,omitempty,omitzero"`
	AgentName string `json:"agent_name,omitempty,omitzero"`
	Check     int    `json:"check,omitempty,omitzero"`
	Policy    string `json:"policy,omitempty,omitzero"`
	Title     string `json:"title,omitempty,omitzero"`
}

// FleetAgentPackage A package on one agent.
type FleetAgentPackage struct {
	Agent        string `json:"agent,omitempty,omitzero"`
	AgentName    string `json:"agent_name,omitempty,omitzero"`
	Architecture string `json:"architecture,omitempty,omitzero"`
	Format       string `json:"format,omitempty,omitzero"`
	Package      string `json:"package,omitempty,omitzero"`
	Vendor       string `json:"vendor,omitempty,omitzero"`
	Version      string `json:"version,omitempty,omitzero"`
}

// FleetAgentPort A listening socket of one agent.
type FleetAgentPort struct {
	Address   string `json:"address,omitempty,omitzero"`
	Agent     string `json:"agent,omitempty,omitzero"`
	AgentName string `json:"agent_name,omitempty,omitzero"`
	Port      int    `json:"port,omitempty,omitzero"`
	Process   string `json:"process,omitempty,omitzero"`
	Protocol  string `json:"protocol,omitempty,omitzero"`
}

// FleetAgentSystem The system of one agent.
type FleetAgentSystem struct {
	Agent        string `json:"agent,omitempty,omitzero"`
	AgentName    string `json:"agent_name,omitempty,omitzero"`
	Architecture string `json:"architecture,omitempty,omitzero"`
	Kernel       string `json:"kernel,omitempty,omitzero"`
	System       string `json:"system,omitempty,omitzero"`
	Version      string `json:"version,omitempty,omitzero"`
}

// FleetAgentUncovered A package that no feed covers, on one agent.
type FleetAgentUncovered struct {
	Advice    string `json:"advice,omitempty,omitzero"`
	Agent     string `json:"agent,omitempty,omitzero"`
	AgentName string `json:"agent_name,omitempty,omitzero"`

	// Kernel It is the running kernel.
	Kernel   bool   `json:"kernel,omitempty,omitzero"`
	Leftover bool   `json:"leftover,omitempty,omitzero"`
	Origin   string `json:"origin,omitempty,omitzero"`
	Package  string `json:"package,omitempty,omitzero"`
	System   string `json:"system,omitempty,omitzero"`
	Version  string `json:"version,omitempty,omitzero"`
}

// FleetCVE A CVE with its number of agents.
type FleetCVE struct {
	Agents    int       `json:"agents,omitempty,omitzero"`
	Cve       string    `json:"cve,omitempty,omitzero"`
	Exploited bool      `json:"exploited,omitempty,omitzero"`
	Published time.Time `json:"published,omitempty,omitzero"`
	Reference string    `json:"reference,omitempty,omitzero"`
	Score     float64   `json:"score,omitempty,omitzero"`
	Severity  string    `json:"severity,omitempty,omitzero"`
	Title     string    `json:"title,omitempty,omitzero"`
	Updates   []string  `json:"updates,omitempty,omitzero"`
}

// FleetCheck A check with its numbers of agents.
type FleetCheck struct {
	Check  int    `json:"check,omitempty,omitzero"`
	Failed int    `json:"failed,omitempty,omitzero"`
	Passed int    `json:"passed,omitempty,omitzero"`
	Policy string `json:"policy,omitempty,omitzero"`
	Title  string `json:"title,omitempty,omitzero"`
}

// FleetExposure The sum of one agent's findings.
type FleetExposure struct {
	Accepted  int       `json:"accepted,omitempty,omitzero"`
	Agent     string    `json:"agent,omitempty,omitzero"`
	AgentName string    `json:"agent_name,omitempty,omitzero"`
	AsOf      time.Time `json:"as_of,omitempty,omitzero"`
	Critical  int       `json:"critical,omitempty,omitzero"`

	// Cves The distinct CVEs. The next three members count some of them.
	Cves      int `json:"cves,omitempty,omitzero"`
	Exploited int `json:"exploited,omitempty,omitzero"`
	Fixable   int `json:"fixable,omitempty,omitzero"`
	High      int `json:"high,omitempty,omitzero"`

	// NotScanned The reason. The row then has no counts.
	NotScanned string   `json:"not_scanned,omitempty,omitzero"`
	Notes      []string `json:"notes,omitempty,omitzero"`

	// Severity The highest.
	Severity string `json:"severity,omitempty,omitzero"`
	System   string `json:"system,omitempty,omitzero"`

	// Uncovered The packages that no feed covers. Absent if the agent isn't scanned, or the master runs 0.4.
	Uncovered   *int     `json:"uncovered,omitempty"`
	Unfixed     int      `json:"unfixed,omitempty,omitzero"`
	Unimportant int      `json:"unimportant,omitempty,omitzero"`
	Versions    []string `json:"versions,omitempty,omitzero"`
}

// FleetFeed A feed that an answer rests on.
type FleetFeed struct {
	AgeDays   int       `json:"age_days,omitempty,omitzero"`
	Name      string    `json:"name,omitempty,omitzero"`
	Old       bool      `json:"old,omitempty,omitzero"`
	Published time.Time `json:"published,omitempty,omitzero"`
}

// FleetFinding One CVE of one package on one agent.
type FleetFinding struct {
	// Acceptance It accepts the findings that match its CVE, package, agent and group.
	Acceptance    Acceptance `json:"acceptance,omitempty,omitzero"`
	Agent         string     `json:"agent,omitempty,omitzero"`
	AgentName     string     `json:"agent_name,omitempty,omitzero"`
	Architecture  string     `json:"architecture,omitempty,omitzero"`
	Cve           string     `json:"cve,omitempty,omitzero"`
	Exploited     bool       `json:"exploited,omitempty,omitzero"`
	FeedPublished time.Time  `json:"feed_published,omitempty,omitzero"`

	// Fixed The version with the fix; empty without a fix. With an origin, advice in words.
	Fixed string `json:"fixed,omitempty,omitzero"`
	Kb    string `json:"kb,omitempty,omitzero"`

	// Leftover The release has no upgrade, so remove it.
	Leftover    bool `json:"leftover,omitempty,omitzero"`
	NeedsPro    bool `json:"needs_pro,omitempty,omitzero"`
	NeedsReboot bool `json:"needs_reboot,omitempty,omitzero"`

	// Origin The builder of a rebuild or backport, or the earlier release of a leftover. Absent for the release's own builds.
	Origin   string  `json:"origin,omitempty,omitzero"`
	Package  string  `json:"package,omitempty,omitzero"`
	Record   string  `json:"record,omitempty,omitzero"`
	Score    float64 `json:"score,omitempty,omitzero"`
	Severity string  `json:"severity,omitempty,omitzero"`
	Status   string  `json:"status,omitempty,omitzero"`
	System   string  `json:"system,omitempty,omitzero"`
	Title    string  `json:"title,omitempty,omitzero"`
	Update   string  `json:"update,omitempty,omitzero"`
	Vendor   string  `json:"vendor,omitempty,omitzero"`
	Version  string  `json:"version,omitempty,omitzero"`
}

// FleetLack Agents that an answer lacks for one reason.
type FleetLack struct {
	Agents []FleetAgent `json:"agents,omitempty,omitzero"`

	// Count It exceeds the length of `agents` if that list is cut.
	Count int `json:"count,omitempty,omitzero"`

	// Partial The agents are covered, but with incomplete or outdated facts.
	Partial bool   `json:"partial,omitempty,omitzero"`
	Reason  string `json:"reason,omitempty,omitzero"`
}

// FleetPackage One version of a package.
type FleetPackage struct {
	Agents  int    `json:"agents,omitempty,omitzero"`
	Format  string `json:"format,omitempty,omitzero"`
	Package string `json:"package,omitempty,omitzero"`
	Version string `json:"version,omitempty,omitzero"`
}

// FleetPage The place of a page in its list, and the limits of the answer.
type FleetPage struct {
	// Agents The selected agents that the user may see.
	Agents int `json:"agents"`

	// Counts The selected findings by their status, regardless of the parameter `status`.
	Counts FindingCounts `json:"counts,omitempty,omitzero"`

	// Covered The agents whose facts are in the answer.
	Covered int         `json:"covered"`
	Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

	// Impaired Some lacks come from an absent node or an unreadable database.
	Impaired bool        `json:"impaired,omitempty,omitzero"`
	Lacks    []FleetLack `json:"lacks"`

	// Next The value of `after` for the next page; absent on the last.
	Next  string   `json:"next,omitempty,omitzero"`
	Notes []string `json:"notes,omitempty,omitzero"`

	// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
	Pending bool `json:"pending,omitempty,omitzero"`

	// Total The rows of all pages.
	Total int `json:"total"`

	// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
	Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

	// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
	UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
}

// FleetPort A port with the program that listens there.
type FleetPort struct {
	Agents int `json:"agents,omitempty,omitzero"`

	// Exposed The agents that listen on an address other than loopback.
	Exposed  int    `json:"exposed,omitempty,omitzero"`
	Port     int    `json:"port,omitempty,omitzero"`
	Process  string `json:"process,omitempty,omitzero"`
	Protocol string `json:"protocol,omitempty,omitzero"`
}

// FleetSystem One release of an operating system.
type FleetSystem struct {
	Agents int    `json:"agents,omitempty,omitzero"`
	System string `json:"system,omitempty,omitzero"`
}

// FleetUncovered A package that no feed covers.
type FleetUncovered struct {
	Advice string `json:"advice,omitempty,omitzero"`

	// AgentNames The first five.
	AgentNames []string `json:"agent_names,omitempty,omitzero"`
	Agents     int      `json:"agents,omitempty,omitzero"`

	// Kernel It is the running kernel.
	Kernel   bool `json:"kernel,omitempty,omitzero"`
	Leftover bool `json:"leftover,omitempty,omitzero"`

	// Origin Its builder, or the earlier release of a leftover.
	Origin string `json:"origin,omitempty,omitzero"`

	// OriginAgents The agents with any selected package of the origin.
	OriginAgents int    `json:"origin_agents,omitempty,omitzero"`
	Package      string `json:"package,omitempty,omitzero"`
	VersionCount int    `json:"version_count,omitempty,omitzero"`

	// Versions The lowest ten.
	Versions []string `json:"versions,omitempty,omitzero"`
}

// FleetUpdate One thing to upgrade on one system, from one origin.
type FleetUpdate struct {
	Agents   int `json:"agents,omitempty,omitzero"`
	Critical int `json:"critical,omitempty,omitzero"`

	// Cves The distinct CVEs. The next three members count some of them.
	Cves      int `json:"cves,omitempty,omitzero"`
	Exploited int `json:"exploited,omitempty,omitzero"`

	// Fixed The lowest version that has all fixes. With an origin, advice in words.
	Fixed  string `json:"fixed,omitempty,omitzero"`
	High   int    `json:"high,omitempty,omitzero"`
	Kb     string `json:"kb,omitempty,omitzero"`
	Kernel bool   `json:"kernel,omitempty,omitzero"`

	// Leftover The release has no upgrade, so remove the `packages`.
	Leftover bool `json:"leftover,omitempty,omitzero"`
	NeedsPro bool `json:"needs_pro,omitempty,omitzero"`

	// Origin The builder of a rebuild or backport, or the earlier release of a leftover. Absent for the release's own builds.
	Origin   string   `json:"origin,omitempty,omitzero"`
	Packages []string `json:"packages,omitempty,omitzero"`

	// Reboots The agents that only need a reboot.
	Reboots int `json:"reboots,omitempty,omitzero"`

	// Severity The highest.
	Severity string `json:"severity,omitempty,omitzero"`
	System   string `json:"system,omitempty,omitzero"`
	Update   string `json:"update,omitempty,omitzero"`
}

// Group A group of agents that share a configuration.
type Group struct {
	// ConfigSum The checksum of `agent.conf`.
	ConfigSum string `json:"configSum,omitempty,omitzero"`

	// Count The number of agents.
	Count int `json:"count,omitempty,omitzero"`

	// Ephemeral Only for an ephemeral group: after which time a disconnected agent is removed, such as `1h`. Every `select` includes it.
	Ephemeral string `json:"ephemeral,omitempty,omitzero"`

	// MergedSum The checksum of `merged.mg`, which packs the group's files for its agents.
	MergedSum string `json:"mergedSum,omitempty,omitzero"`
	Name      string `json:"name,omitempty,omitzero"`
}

// GroupConfig The blocks of an `agent.conf`.
type GroupConfig struct {
	AffectedItems []struct {
		Config  map[string]any `json:"config,omitempty,omitzero"`
		Filters map[string]any `json:"filters,omitempty,omitzero"`
	} `json:"affected_items,omitempty,omitzero"`
	TotalAffectedItems int `json:"total_affected_items,omitempty,omitzero"`
}

// GroupCoverage The coverage of one group.
type GroupCoverage struct {
	Agents int `json:"agents,omitempty,omitzero"`

	// Blind The hosts with a kind that is missing, not seen yet, partial or unjudged.
	Blind int `json:"blind,omitempty,omitzero"`

	// Covered The hosts on which every kind that applies is reported or quiet.
	Covered int                       `json:"covered,omitempty,omitzero"`
	Kinds   map[string]CoverageCounts `json:"kinds,omitempty,omitzero"`
	Name    string                    `json:"name,omitempty,omitzero"`
	Unknown int                       `json:"unknown,omitempty,omitzero"`
}

// GroupFile A file that a group's agents receive.
type GroupFile struct {
	Filename string `json:"filename,omitempty,omitzero"`
	Hash     string `json:"hash,omitempty,omitzero"`
}

// GroupSync Whether an agent has the current files of its groups.
type GroupSync struct {
	ID     string `json:"id,omitempty,omitzero"`
	Synced bool   `json:"synced,omitempty,omitzero"`
}

// Hardware The hardware of an agent. Memory is in KiB, and its usage in per cent.
type Hardware struct {
	AgentID     string `json:"agent_id,omitempty,omitzero"`
	BoardSerial string `json:"board_serial,omitempty,omitzero"`
	CPU         struct {
		Cores int     `json:"cores,omitempty,omitzero"`
		Mhz   float64 `json:"mhz,omitempty,omitzero"`
		Name  string  `json:"name,omitempty,omitzero"`
	} `json:"cpu,omitempty,omitzero"`
	RAM struct {
		Free  int `json:"free,omitempty,omitzero"`
		Total int `json:"total,omitempty,omitzero"`
		Usage int `json:"usage,omitempty,omitzero"`
	} `json:"ram,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan Scan `json:"scan,omitempty,omitzero"`
}

// HostCoverage The coverage of one agent.
type HostCoverage struct {
	Groups []string `json:"groups,omitempty,omitzero"`
	ID     string   `json:"id,omitempty,omitzero"`
	Kinds  []struct {
		// CanFire Those of them whose events arrive.
		CanFire int `json:"can_fire,omitempty,omitzero"`

		// Detail Only with the parameter `agent`.
		Detail    string    `json:"detail,omitempty,omitzero"`
		Kind      string    `json:"kind,omitempty,omitzero"`
		LastEvent time.Time `json:"last_event,omitempty,omitzero"`

		// Rules The rules that need the kind on the host's platform.
		Rules int `json:"rules,omitempty,omitzero"`

		// State `reported`, `quiet`, `partial`, `unjudged`, `missing`, `not-seen-yet`, `accepted`, `unknown` or `not-applicable`.
		State string `json:"state,omitempty,omitzero"`

		// Step Only with the parameter `agent`.
		Step string `json:"step,omitempty,omitzero"`
	} `json:"kinds,omitempty,omitzero"`
	Name string `json:"name,omitempty,omitzero"`

	// Platform `linux`, `windows`, `macos` or `unix`.
	Platform string `json:"platform,omitempty,omitzero"`

	// Unknown Why its kinds are unknown.
	Unknown      string    `json:"unknown,omitempty,omitzero"`
	WatchedSince time.Time `json:"watched_since,omitempty,omitzero"`
}

// Hotfix An installed Windows update.
type Hotfix struct {
	AgentID  string `json:"agent_id,omitempty,omitzero"`
	Hotfix   string `json:"hotfix,omitempty,omitzero"`
	ScanID   int    `json:"scan_id,omitempty,omitzero"`
	ScanTime string `json:"scan_time,omitempty,omitzero"`
}

// HourTotals The events and alerts of one hour.
type HourTotals struct {
	Alerts []struct {
		Level int `json:"level,omitempty,omitzero"`
		Sigid int `json:"sigid,omitempty,omitzero"`
		Times int `json:"times,omitempty,omitzero"`
	} `json:"alerts,omitempty,omitzero"`
	Events      int `json:"events,omitempty,omitzero"`
	Firewall    int `json:"firewall,omitempty,omitzero"`
	Hour        int `json:"hour,omitempty,omitzero"`
	Syscheck    int `json:"syscheck,omitempty,omitzero"`
	TotalAlerts int `json:"totalAlerts,omitempty,omitzero"`
}

// HourlyAverages The average number of events for each hour of the day.
type HourlyAverages struct {
	Averages []int `json:"averages,omitempty,omitzero"`

	// Interactions The number of days in the averages.
	Interactions int `json:"interactions,omitempty,omitzero"`
}

// InboxEntry One action of a user on one group of alerts.
type InboxEntry struct {
	// Action `take`, `release`, `close`, `reopen` or `note`.
	Action    string `json:"action"`
	AgentID   string `json:"agent_id"`
	AgentName string `json:"agent_name"`

	// Count The number of alerts that were closed or reopened, or else seen.
	Count       int    `json:"count"`
	Description string `json:"description"`

	// First The time of the first alert that the user saw.
	First time.Time `json:"first"`

	// Last The time of the last one.
	Last   time.Time `json:"last"`
	Level  int       `json:"level"`
	RuleID int       `json:"rule_id"`

	// Text The reason or the note.
	Text string    `json:"text"`
	Time time.Time `json:"time"`
	User string    `json:"user"`
}

// InboxGap A period whose entries may be missing.
type InboxGap struct {
	// Cause `full`, `retention`, `restore`, or `promotion` of a worker by hand.
	Cause string `json:"cause"`

	// From Absent if the gap has no start.
	From  time.Time `json:"from,omitempty,omitzero"`
	Until time.Time `json:"until"`
}

// InboxHistory Entries of the inbox.
type InboxHistory struct {
	Gaps  []InboxGap   `json:"gaps,omitempty,omitzero"`
	Items []InboxEntry `json:"items"`

	// Total The number of entries on all pages.
	Total int `json:"total"`
}

// InboxOutcome The outcome of an action.
type InboxOutcome struct {
	Changed []InboxEntry `json:"changed"`

	// Skipped A sentence for each group whose state rules out the action, as when another user has just taken it. The request's text becomes a note of these groups.
	Skipped []string `json:"skipped"`
}

// InboxOutlier A value that only one host of a row has, such as a changed file.
type InboxOutlier struct {
	Host  string `json:"host"`
	Value string `json:"value"`
}

// InboxRequest An action on groups of alerts.
type InboxRequest struct {
	// Action `release` gives a taken group back.
	Action string `json:"action"`

	// KeepOwner Skip the groups that another user has taken, even if the list showed that.
	KeepOwner bool `json:"keep_owner,omitempty,omitzero"`

	// Text The reason for `close`, or else a note; at most 4,000 characters.
	Text string `json:"text,omitempty,omitzero"`

	// Tickets The `ticket` of each group; at most 1,000.
	Tickets []string `json:"tickets"`
}

// InboxRow An incident, or a rule or a family of rules on all their hosts.
type InboxRow struct {
	// Accounts The accounts of an incident or of high alerts. Built-in ones such as `root` appear only for a high login.
	Accounts []string `json:"accounts"`

	// Addresses The source addresses of its high alerts.
	Addresses []string `json:"addresses"`
	Count     int      `json:"count"`

	// Digest Changes when the row gets or loses an alert.
	Digest string    `json:"digest"`
	First  time.Time `json:"first"`
	Hosts  []string  `json:"hosts"`

	// Inbox How far a group has been dealt with. It is absent if the inbox is unavailable, and a note then says why.
	Inbox InboxStanding `json:"inbox,omitempty,omitzero"`

	// Key Names the row within its list, such as `rule-550`.
	Key string `json:"key"`

	// Kind `incident`, `rule`, or `topic` for a family of rules.
	Kind string    `json:"kind"`
	Last time.Time `json:"last"`

	// Lead The `reference` of its newest alert, or of the one after which an incident is named.
	Lead string `json:"lead"`

	// Level The highest level.
	Level int `json:"level"`

	// Outliers Up to 200 values that only one of its hosts has.
	Outliers []InboxOutlier `json:"outliers"`

	// Steps An incident's are in the order of time.
	Steps []InboxStep `json:"steps"`

	// Tickets Together they stand for exactly the alerts that the row has counted.
	Tickets []string `json:"tickets"`
	Title   string   `json:"title"`

	// Uncompared The number of alerts whose values `outliers` may lack.
	Uncompared int `json:"uncompared"`

	// WholeGroup The row holds exactly one whole group.
	WholeGroup bool `json:"whole_group"`
}

// InboxRows The rows of the inbox.
type InboxRows struct {
	// Complete The search is done, and has no gaps.
	Complete bool `json:"complete"`

	// Done False only with the parameter `progress`. The results are absent until it is true.
	Done bool       `json:"done"`
	Gaps []AlertGap `json:"gaps"`

	// More There are further rows. None of them has a high alert.
	More bool `json:"more,omitempty,omitzero"`

	// Notes Sentences to show with the answer.
	Notes []string `json:"notes"`

	// Now The value for the parameter `now`.
	Now string `json:"now"`

	// Oldest The day from which the nodes have files; absent if they have none.
	Oldest time.Time `json:"oldest,omitempty,omitzero"`

	// Progress How far the slowest node is, from 0 to 1.
	Progress float64    `json:"progress"`
	Rows     []InboxRow `json:"rows,omitempty,omitzero"`

	// Settled The open alerts that need no action. They count in `totals`, but are in no row.
	Settled InboxSettled `json:"settled,omitempty,omitzero"`

	// Since The start of the period; absent if it has none.
	Since time.Time `json:"since,omitempty,omitzero"`

	// Totals The numbers of matching alerts.
	Totals AlertTotals `json:"totals,omitempty,omitzero"`

	// Until The first time after the period; absent if it has no end.
	Until time.Time `json:"until,omitempty,omitzero"`
}

// InboxSettled The open alerts that need no action. They count in `totals`, but are in no row.
type InboxSettled struct {
	// Ended Beginnings and ends of the cluster's problems that are over.
	Ended int `json:"ended"`

	// FirstScans Scores of policies, and checks that fail without having passed before.
	FirstScans int `json:"first_scans"`
}

// InboxStanding How far a group has been dealt with. It is absent if the inbox is unavailable, and a note then says why.
type InboxStanding struct {
	// LastClose One action of a user on one group of alerts.
	LastClose InboxEntry `json:"last_close,omitempty,omitzero"`

	// LastNote One action of a user on one group of alerts.
	LastNote InboxEntry `json:"last_note,omitempty,omitzero"`

	// Notes The number of notes.
	Notes int `json:"notes"`

	// Open How many of the matching alerts aren't closed.
	Open int `json:"open"`

	// Reopened A user, or an alert after a closing, has reopened it.
	Reopened bool `json:"reopened"`

	// State `open`, `taken`, or `closed` if all matching alerts are.
	State   string `json:"state"`
	TakenBy string `json:"taken_by,omitempty,omitzero"`

	// Ticket Stands for exactly the alerts that this answer has counted.
	Ticket string `json:"ticket,omitempty,omitzero"`
}

// InboxStep The alerts of one rule on one host within a row.
type InboxStep struct {
	AgentID   string    `json:"agent_id"`
	AgentName string    `json:"agent_name"`
	Count     int       `json:"count"`
	First     time.Time `json:"first"`
	Last      time.Time `json:"last"`

	// Latest The `reference` of its newest alert.
	Latest string `json:"latest"`

	// Level The highest level.
	Level  int    `json:"level"`
	RuleID int    `json:"rule_id"`
	Title  string `json:"title"`
}

// Info The API and the node that answers.
type Info struct {
	APIVersion  string `json:"api_version,omitempty,omitzero"`
	Hostname    string `json:"hostname,omitempty,omitzero"`
	LicenseName string `json:"license_name,omitempty,omitzero"`
	LicenseURL  string `json:"license_url,omitempty,omitzero"`

	// Revision A number such as 40720, or from version 4.12.0 on a string such as `rc1`.
	Revision  Revision `json:"revision,omitempty,omitzero"`
	Timestamp string   `json:"timestamp,omitempty,omitzero"`
	Title     string   `json:"title,omitempty,omitzero"`
}

// IngestEventsBody defines model for IngestEventsBody.
type IngestEventsBody struct {
	// Events The texts of at most 100 events.
	Events []string `json:"events"`
}

// InsertAgentBody defines model for InsertAgentBody.
type InsertAgentBody struct {
	// AgentID Another name for `id`.
	AgentID any `json:"agent_id,omitempty,omitzero"`

	// Force When the agent may replace an existing one.
	Force struct {
		// AfterRegistrationTime Replace only an agent that was registered at least this long ago.
		AfterRegistrationTime string `json:"after_registration_time,omitempty,omitzero"`

		// DisconnectedTime Replace only a disconnected agent.
		DisconnectedTime struct {
			// Enabled Whether this condition applies.
			Enabled *bool `json:"enabled,omitempty"`

			// Value How long the agent must have been disconnected.
			Value string `json:"value,omitempty,omitzero"`
		} `json:"disconnected_time,omitempty,omitzero"`

		// Enabled Whether it may replace one at all.
		Enabled bool `json:"enabled,omitempty,omitzero"`
	} `json:"force,omitempty,omitzero"`

	// ID The ID for the agent.
	ID string `json:"id,omitempty,omitzero"`

	// IP The address or network that the agent may connect from. The default is `any`.
	IP string `json:"ip,omitempty,omitzero"`

	// Key The secret that the agent already has.
	Key string `json:"key,omitempty,omitzero"`

	// Name The name of the agent, with at most 128 characters.
	Name string `json:"name"`
}

// Interface A network interface.
type Interface struct {
	Adapter string `json:"adapter,omitempty,omitzero"`
	AgentID string `json:"agent_id,omitempty,omitzero"`
	Mac     string `json:"mac,omitempty,omitzero"`
	MTU     int    `json:"mtu,omitempty,omitzero"`
	Name    string `json:"name,omitempty,omitzero"`

	// Rx The counters of a network interface in one direction.
	Rx Traffic `json:"rx,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan  Scan   `json:"scan,omitempty,omitzero"`
	State string `json:"state,omitempty,omitzero"`

	// Tx The counters of a network interface in one direction.
	Tx   Traffic `json:"tx,omitempty,omitzero"`
	Type string  `json:"type,omitempty,omitzero"`
}

// KindCoverage The coverage of one kind of events.
type KindCoverage struct {
	Findings []CoverageFinding `json:"findings,omitempty,omitzero"`

	// Hosts The number of hosts, by state.
	Hosts CoverageCounts `json:"hosts,omitempty,omitzero"`
	Kind  string         `json:"kind,omitempty,omitzero"`

	// Rules The number of rules that need the kind, by platform.
	Rules map[string]int `json:"rules,omitempty,omitzero"`
}

// List A CDB list.
type List struct {
	Filename string `json:"filename,omitempty,omitzero"`
	Items    []struct {
		Key   string `json:"key,omitempty,omitzero"`
		Value string `json:"value,omitempty,omitzero"`
	} `json:"items,omitempty,omitzero"`
	RelativeDirname string `json:"relative_dirname,omitempty,omitzero"`
}

// LocalNode The node that answers.
type LocalNode struct {
	Cluster string `json:"cluster,omitempty,omitzero"`
	Node    string `json:"node,omitempty,omitzero"`
	Type    string `json:"type,omitempty,omitzero"`
}

// LogEntry A line of a node's log.
type LogEntry struct {
	Description string `json:"description,omitempty,omitzero"`
	Level       string `json:"level,omitempty,omitzero"`
	Tag         string `json:"tag,omitempty,omitzero"`
	Timestamp   string `json:"timestamp,omitempty,omitzero"`
}

// LogSource A source of logs, with the sums of all nodes.
type LogSource struct {
	// Address Of a device: its address, or the node's file that has its lines. For a host or a log behind an HTTP sender: that sender.
	Address   string `json:"address,omitempty,omitzero"`
	AgentID   string `json:"agent_id,omitempty,omitzero"`
	AgentName string `json:"agent_name,omitempty,omitzero"`

	// Cut How many of the events the HTTP input has shortened.
	Cut int `json:"cut,omitempty,omitzero"`

	// Events The lines since the nodes have started.
	Events int    `json:"events,omitempty,omitzero"`
	ID     string `json:"id,omitempty,omitzero"`

	// Kind `device`, `http`, `file`, `channel` or `module`.
	Kind string `json:"kind,omitempty,omitzero"`

	// LastEvent In the format of RFC 3339. If `events` is 0, the last event may be later.
	LastEvent string `json:"last_event,omitempty,omitzero"`

	// LocalTo The node on whose machine the source is.
	LocalTo string `json:"local_to,omitempty,omitzero"`

	// Log The file, journal or container that a shipper has read.
	Log string `json:"log,omitempty,omitzero"`

	// MissedLogins How many of the recent lines read like failed logins, but are known to no rule.
	MissedLogins int    `json:"missed_logins,omitempty,omitzero"`
	Name         string `json:"name,omitempty,omitzero"`

	// Node The node that has received the last event.
	Node string `json:"node,omitempty,omitzero"`

	// PerMinute The rate within the last hour.
	PerMinute float64 `json:"per_minute,omitempty,omitzero"`

	// Recent The lines of about the last two hours.
	Recent int `json:"recent,omitempty,omitzero"`

	// Shapes The commonest shapes of the other lines.
	Shapes []struct {
		// Cut The sample is only the start of a line.
		Cut bool `json:"cut,omitempty,omitzero"`

		// Lines An estimate.
		Lines  int    `json:"lines,omitempty,omitzero"`
		Sample string `json:"sample,omitempty,omitzero"`
		Shape  string `json:"shape,omitempty,omitzero"`
	} `json:"shapes,omitempty,omitzero"`

	// State `silent`, `not-understood`, `accepted`, `steady` or `unwatched`.
	State string `json:"state,omitempty,omitzero"`

	// Understood How many of the recent lines were understood.
	Understood int `json:"understood,omitempty,omitzero"`

	// Unreadable How many of the events were records that couldn't be read.
	Unreadable int `json:"unreadable,omitempty,omitzero"`
}

// LogSources One page of sources, and the reasons why others may be missing.
type LogSources struct {
	// Complete True without gaps.
	Complete bool `json:"complete"`
	Gaps     []struct {
		Node   string `json:"node,omitempty,omitzero"`
		Reason string `json:"reason,omitempty,omitzero"`
	} `json:"gaps"`
	Sources []LogSource `json:"sources"`

	// Total The sources on all pages.
	Total int `json:"total"`
}

// Logtest The result of a test event.
type Logtest struct {
	// Advice The advice of a rule, as the answering node has it now. The alerts of a list lack it. Each member may be absent.
	Advice Advice `json:"advice,omitempty,omitzero"`

	// Alert Whether the event would raise an alert, of an XML rule or a Sigma rule.
	Alert   bool `json:"alert,omitempty,omitzero"`
	Codemsg int  `json:"codemsg,omitempty,omitzero"`

	// Messages Warnings and errors from loading the ruleset.
	Messages []string `json:"messages,omitempty,omitzero"`

	// Output The decoded event with the rule that matched, in the form of an alert.
	Output map[string]any `json:"output,omitempty,omitzero"`

	// Sigma The Sigma rules that match, each with `id`, `level`, `title`, `uuid`, `author`, `file`, `line`, `advice`, `alert`, `alert_reason` and, if it raises one, the alert as `output`.
	Sigma []map[string]any `json:"sigma,omitempty,omitzero"`

	// Token Continues the session in a later request.
	Token string `json:"token,omitempty,omitzero"`
}

// Mistake A mistake in a text.
type Mistake struct {
	// Line 0 if the mistake isn't in one line of this text.
	Line int `json:"line"`

	// Refuses The master would refuse the text.
	Refuses bool   `json:"refuses"`
	Text    string `json:"text"`
}

// MitreObject An object of MITRE ATT&CK. Related objects appear as lists of IDs, such as `techniques`.
type MitreObject struct {
	Description string `json:"description,omitempty,omitzero"`

	// ExternalID The public ID, such as `T1110`.
	ExternalID string `json:"external_id,omitempty,omitzero"`
	ID         string `json:"id,omitempty,omitzero"`
	Name       string `json:"name,omitempty,omitzero"`
	Source     string `json:"source,omitempty,omitzero"`
	URL        string `json:"url,omitempty,omitzero"`
}

// MonitoredFile A file, registry key or registry value that an agent monitors.
type MonitoredFile struct {
	Arch       string `json:"arch,omitempty,omitzero"`
	Attributes string `json:"attributes,omitempty,omitzero"`

	// Changes How often the entry has changed.
	Changes int `json:"changes,omitempty,omitzero"`

	// Date The time of the agent's latest report about the entry.
	Date  string `json:"date,omitempty,omitzero"`
	File  string `json:"file,omitempty,omitzero"`
	GID   string `json:"gid,omitempty,omitzero"`
	Gname string `json:"gname,omitempty,omitzero"`
	Inode int    `json:"inode,omitempty,omitzero"`
	MD5   string `json:"md5,omitempty,omitzero"`

	// Mtime The time of modification.
	Mtime string `json:"mtime,omitempty,omitzero"`

	// Perm The permissions: a string, or an object for a Windows access control list.
	Perm   any    `json:"perm,omitempty,omitzero"`
	Sha1   string `json:"sha1,omitempty,omitzero"`
	Sha256 string `json:"sha256,omitempty,omitzero"`
	Size   int    `json:"size,omitempty,omitzero"`
	Type   string `json:"type,omitempty,omitzero"`
	UID    string `json:"uid,omitempty,omitzero"`
	Uname  string `json:"uname,omitempty,omitzero"`
	Value  struct {
		Name string `json:"name,omitempty,omitzero"`
		Type string `json:"type,omitempty,omitzero"`
	} `json:"value,omitempty,omitzero"`
}

// NewAPIToken An API token to add.
type NewAPIToken struct {
	// Name Up to 64 letters, digits and `_ . -`, beginning with a letter or digit.
	Name string `json:"name"`

	// Replace Remove a token of this name, even if it still works.
	Replace bool `json:"replace,omitempty,omitzero"`

	// Roles The names of its roles, in the order in which they apply.
	Roles []string `json:"roles"`

	// Until When it expires, within ten years: a duration such as `90d` or `1y`, a last day as `YYYY-MM-DD` in UTC, or a time in RFC 3339. The default is `1y`.
	Until string `json:"until,omitempty,omitzero"`
}

// NewAcceptance An absent member matches anything, but `cve` or `package` must be given.
type NewAcceptance struct {
	// Agent An agent's ID.
	Agent string `json:"agent,omitempty,omitzero"`
	Cve   string `json:"cve,omitempty,omitzero"`

	// Expires A time such as `2030-01-31T00:00:00Z`.
	Expires string `json:"expires"`
	Group   string `json:"group,omitempty,omitzero"`

	// Package The name of a package or of an update.
	Package string `json:"package,omitempty,omitzero"`
	Reason  string `json:"reason"`
}

// NewAcceptedKind Why a group can do without a kind of events.
type NewAcceptedKind struct {
	Reason string `json:"reason"`
}

// NewBlock A request to block an address. Give exactly one of `agents`, `group` and `all`. A group or all agents include later members, if the user may block on any of them; otherwise they stand for the user's present agents.
type NewBlock struct {
	// Agents The ids or names of agents.
	Agents []string `json:"agents,omitempty,omitzero"`

	// All All agents.
	All bool `json:"all,omitempty,omitzero"`

	// Duration From `1m` to `30d`, such as `90m`. The default is `4h`.
	Duration string `json:"duration,omitempty,omitzero"`

	// Group A group of agents.
	Group string `json:"group,omitempty,omitzero"`

	// IP One IPv4 or IPv6 address.
	IP string `json:"ip"`

	// Reason One line of at most 500 characters.
	Reason string `json:"reason"`
}

// NewDestination A destination to add. A member that its type doesn't take is refused.
type NewDestination struct {
	// Ca The certificates that may sign the server's, in PEM format. Not for `mail`.
	Ca string `json:"ca,omitempty,omitzero"`

	// Format For `syslog`: `default`, `json`, `cef` or `splunk`.
	Format string `json:"format,omitempty,omitzero"`

	// From The sender of all mails.
	From string `json:"from,omitempty,omitzero"`

	// Groups Send only the alerts of agents in these groups.
	Groups []string `json:"groups,omitempty,omitzero"`

	// Key The integration key for `pagerduty`, or a bearer token for `webhook`.
	Key string `json:"key,omitempty,omitzero"`

	// Level The lowest level of its alerts. The default is 10; for `pagerduty` 12; for `syslog` 1.
	Level int `json:"level,omitempty,omitzero"`

	// Name Not for `mail` and `syslog`. The default is the type.
	Name string `json:"name,omitempty,omitzero"`

	// Noise For chats: `fold`, the default, or `send`.
	Noise string `json:"noise,omitempty,omitzero"`

	// Password Its password.
	Password string `json:"password,omitempty,omitzero"`

	// Protocol For `syslog`: `udp`, the default, `tcp` or `tls`.
	Protocol string `json:"protocol,omitempty,omitzero"`

	// Server `HOST` or `HOST:PORT` of the syslog server, or of the server of all mails.
	Server string `json:"server,omitempty,omitzero"`

	// To The recipient of `mail`.
	To string `json:"to,omitempty,omitzero"`

	// Type `slack`, `teams`, `discord`, `pagerduty`, `mail`, `webhook` or `syslog`.
	Type string `json:"type"`

	// URL The webhook's URL. Optional for `pagerduty`.
	URL string `json:"url,omitempty,omitzero"`

	// Username The login at the mail server.
	Username string `json:"username,omitempty,omitzero"`
}

// NewSilence The alert to silence, and how.
type NewSilence struct {
	// Alert The alert's reference or its own id.
	Alert string `json:"alert"`

	// Expires A time in RFC 3339, a last day as `YYYY-MM-DD` in UTC, a duration such as `7d`, or `never`.
	Expires string `json:"expires,omitempty,omitzero"`

	// Fields Such as `agent` and `data.srcip`. The default is the alert's origin, and its users or files.
	Fields []string `json:"fields,omitempty,omitzero"`
	Reason string   `json:"reason"`
}

// NewTrustedAddress An address to trust, and why.
type NewTrustedAddress struct {
	// IP An address, or a network in CIDR notation. A public network must be /16 or narrower, or /32 for IPv6.
	IP string `json:"ip"`

	// Reason One line of at most 200 characters.
	Reason string `json:"reason"`
}

// Node A node of the cluster.
type Node struct {
	IP   string `json:"ip,omitempty,omitzero"`
	Name string `json:"name,omitempty,omitzero"`

	// Type `master` or `worker`.
	Type    string `json:"type,omitempty,omitzero"`
	Version string `json:"version,omitempty,omitzero"`
}

// NodeHealth The health of a node.
type NodeHealth struct {
	Info struct {
		IP            string `json:"ip,omitempty,omitzero"`
		NActiveAgents int    `json:"n_active_agents,omitempty,omitzero"`
		Name          string `json:"name,omitempty,omitzero"`
		Type          string `json:"type,omitempty,omitzero"`
		Version       string `json:"version,omitempty,omitzero"`
	} `json:"info,omitempty,omitzero"`

	// Status For a worker, `last_keep_alive` and the start, end and size of its latest synchronisations. A time that isn't known is `n/a`.
	Status map[string]any `json:"status,omitempty,omitzero"`
}

// NodeInfo The installation of a node.
type NodeInfo struct {
	// CompilationDate Only before version 4.8.0.
	CompilationDate string `json:"compilation_date,omitempty,omitzero"`
	MaxAgents       string `json:"max_agents,omitempty,omitzero"`
	OpensslSupport  string `json:"openssl_support,omitempty,omitzero"`
	Path            string `json:"path,omitempty,omitzero"`
	Type            string `json:"type,omitempty,omitzero"`
	TzName          string `json:"tz_name,omitempty,omitzero"`
	TzOffset        string `json:"tz_offset,omitempty,omitzero"`

	// UUID From version 4.13.0 on; null for a worker that is named in the path.
	UUID    string `json:"uuid,omitzero"`
	Version string `json:"version,omitempty,omitzero"`
}

// NodeSync Whether a node has a change. Answers have these only with `wait_for_sync`.
type NodeSync struct {
	Name string `json:"name"`

	// Reason Why the node doesn't have the change.
	Reason string `json:"reason,omitempty,omitzero"`
	Status string `json:"status"`
}

// OperatingSystem The operating system of an agent.
type OperatingSystem struct {
	AgentID      string `json:"agent_id,omitempty,omitzero"`
	Architecture string `json:"architecture,omitempty,omitzero"`
	Hostname     string `json:"hostname,omitempty,omitzero"`

	// Os An operating system.
	Os        System `json:"os,omitempty,omitzero"`
	OsRelease string `json:"os_release,omitempty,omitzero"`
	Release   string `json:"release,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan    Scan   `json:"scan,omitempty,omitzero"`
	Sysname string `json:"sysname,omitempty,omitzero"`
	Version string `json:"version,omitempty,omitzero"`
}

// Package An installed package.
type Package struct {
	AgentID      string `json:"agent_id,omitempty,omitzero"`
	Architecture string `json:"architecture,omitempty,omitzero"`
	Description  string `json:"description,omitempty,omitzero"`
	Format       string `json:"format,omitempty,omitzero"`
	InstallTime  string `json:"install_time,omitempty,omitzero"`
	Location     string `json:"location,omitempty,omitzero"`
	Multiarch    string `json:"multiarch,omitempty,omitzero"`
	Name         string `json:"name,omitempty,omitzero"`
	Priority     string `json:"priority,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan    Scan   `json:"scan,omitempty,omitzero"`
	Section string `json:"section,omitempty,omitzero"`
	Size    int    `json:"size,omitempty,omitzero"`
	Source  string `json:"source,omitempty,omitzero"`
	Vendor  string `json:"vendor,omitempty,omitzero"`
	Version string `json:"version,omitempty,omitzero"`
}

// Policy Allows or denies actions on resources.
type Policy struct {
	ID     int    `json:"id,omitempty,omitzero"`
	Name   string `json:"name,omitempty,omitzero"`
	Policy struct {
		Actions   []string `json:"actions,omitempty,omitzero"`
		Effect    string   `json:"effect,omitempty,omitzero"`
		Resources []string `json:"resources,omitempty,omitzero"`
	} `json:"policy,omitempty,omitzero"`
	Roles []int `json:"roles,omitempty,omitzero"`
}

// Port An open socket.
type Port struct {
	AgentID string `json:"agent_id,omitempty,omitzero"`
	Inode   int    `json:"inode,omitempty,omitzero"`
	Local   struct {
		IP   string `json:"ip,omitempty,omitzero"`
		Port int    `json:"port,omitempty,omitzero"`
	} `json:"local,omitempty,omitzero"`
	PID      int    `json:"pid,omitempty,omitzero"`
	Process  string `json:"process,omitempty,omitzero"`
	Protocol string `json:"protocol,omitempty,omitzero"`
	Remote   struct {
		IP   string `json:"ip,omitempty,omitzero"`
		Port int    `json:"port,omitempty,omitzero"`
	} `json:"remote,omitempty,omitzero"`
	RxQueue int `json:"rx_queue,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan    Scan   `json:"scan,omitempty,omitzero"`
	State   string `json:"state,omitempty,omitzero"`
	TxQueue int    `json:"tx_queue,omitempty,omitzero"`
}

// Posture The figures of the overview.
type Posture struct {
	// Checks The failing checks of policies, once for each host.
	Checks struct {
		// Denied The user lacks the permission for this figure.
		Denied bool `json:"denied,omitempty,omitzero"`

		// Failure Why the value is unknown.
		Failure string `json:"failure,omitempty,omitzero"`

		// First Up to five hosts, the worst first.
		First []struct {
			AgentID string `json:"agent_id,omitempty,omitzero"`
			Count   int    `json:"count,omitempty,omitzero"`
			Name    string `json:"name,omitempty,omitzero"`
			Reason  string `json:"reason,omitempty,omitzero"`
		} `json:"first,omitempty,omitzero"`

		// Gaps Why the value may be too low.
		Gaps []string `json:"gaps,omitempty,omitzero"`

		// Hosts The hosts on which a check fails.
		Hosts  int `json:"hosts,omitempty,omitzero"`
		Passed int `json:"passed,omitempty,omitzero"`

		// Trend The days that have a record, the oldest first.
		Trend []struct {
			DaysAgo int `json:"days_ago,omitempty,omitzero"`

			// Partial The true value may be higher.
			Partial bool `json:"partial,omitempty,omitzero"`
			Value   int  `json:"value,omitempty,omitzero"`
		} `json:"trend,omitempty,omitzero"`

		// Unchecked Hosts without results.
		Unchecked int `json:"unchecked,omitempty,omitzero"`
		Value     int `json:"value,omitempty,omitzero"`
	} `json:"checks,omitempty,omitzero"`

	// Exploited The distinct known exploited CVEs that nobody has accepted.
	Exploited struct {
		// Denied The user lacks the permission for this figure.
		Denied bool `json:"denied,omitempty,omitzero"`

		// Failure Why the value is unknown.
		Failure string `json:"failure,omitempty,omitzero"`

		// First Up to five hosts, the worst first.
		First []struct {
			AgentID string `json:"agent_id,omitempty,omitzero"`
			Count   int    `json:"count,omitempty,omitzero"`
			Name    string `json:"name,omitempty,omitzero"`
			Reason  string `json:"reason,omitempty,omitzero"`
		} `json:"first,omitempty,omitzero"`

		// Gaps Why the value may be too low.
		Gaps []string `json:"gaps,omitempty,omitzero"`

		// Hosts The hosts that have such a CVE.
		Hosts int `json:"hosts,omitempty,omitzero"`

		// PartlyScanned Hosts with outdated facts or uncovered packages, unless that is accepted.
		PartlyScanned int `json:"partly_scanned,omitempty,omitzero"`

		// Trend The days that have a record, the oldest first.
		Trend []struct {
			DaysAgo int `json:"days_ago,omitempty,omitzero"`

			// Partial The true value may be higher.
			Partial bool `json:"partial,omitempty,omitzero"`
			Value   int  `json:"value,omitempty,omitzero"`
		} `json:"trend,omitempty,omitzero"`

		// Unscanned Hosts that aren't scanned, unless that is accepted.
		Unscanned int `json:"unscanned,omitempty,omitzero"`

		// Updates The updates that the most hosts need.
		Updates []struct {
			Hosts int    `json:"hosts,omitempty,omitzero"`
			Name  string `json:"name,omitempty,omitzero"`
		} `json:"updates,omitempty,omitzero"`
		Value int `json:"value,omitempty,omitzero"`
	} `json:"exploited,omitempty,omitzero"`

	// Sight The hosts that are silent, half blind or unknown.
	Sight struct {
		// Blind Hosts of which a kind of events or a log is missing, or isn't understood.
		Blind int `json:"blind,omitempty,omitzero"`

		// Denied The user lacks the permission for this figure.
		Denied bool `json:"denied,omitempty,omitzero"`

		// Disconnected Agents that aren't active, unless they are ephemeral.
		Disconnected int `json:"disconnected,omitempty,omitzero"`

		// Failure Why the value is unknown.
		Failure string `json:"failure,omitempty,omitzero"`

		// First Up to five hosts, the worst first.
		First []struct {
			AgentID string `json:"agent_id,omitempty,omitzero"`
			Count   int    `json:"count,omitempty,omitzero"`
			Name    string `json:"name,omitempty,omitzero"`
			Reason  string `json:"reason,omitempty,omitzero"`
		} `json:"first,omitempty,omitzero"`

		// Gaps Why the value may be too low.
		Gaps []string `json:"gaps,omitempty,omitzero"`

		// Silent Devices whose logs have stopped.
		Silent int `json:"silent,omitempty,omitzero"`

		// Trend The days that have a record, the oldest first.
		Trend []struct {
			DaysAgo int `json:"days_ago,omitempty,omitzero"`

			// Partial The true value may be higher.
			Partial bool `json:"partial,omitempty,omitzero"`
			Value   int  `json:"value,omitempty,omitzero"`
		} `json:"trend,omitempty,omitzero"`

		// Unknown Hosts of which no node can say what they send.
		Unknown int `json:"unknown,omitempty,omitzero"`
		Value   int `json:"value,omitempty,omitzero"`
	} `json:"sight,omitempty,omitzero"`

	// Watched Agents, and devices without an agent.
	Watched int `json:"watched,omitempty,omitzero"`
}

// PostureFigure A number with its limits and its past.
type PostureFigure struct {
	// Denied The user lacks the permission for this figure.
	Denied bool `json:"denied,omitempty,omitzero"`

	// Failure Why the value is unknown.
	Failure string `json:"failure,omitempty,omitzero"`

	// First Up to five hosts, the worst first.
	First []struct {
		AgentID string `json:"agent_id,omitempty,omitzero"`
		Count   int    `json:"count,omitempty,omitzero"`
		Name    string `json:"name,omitempty,omitzero"`
		Reason  string `json:"reason,omitempty,omitzero"`
	} `json:"first,omitempty,omitzero"`

	// Gaps Why the value may be too low.
	Gaps []string `json:"gaps,omitempty,omitzero"`

	// Trend The days that have a record, the oldest first.
	Trend []struct {
		DaysAgo int `json:"days_ago,omitempty,omitzero"`

		// Partial The true value may be higher.
		Partial bool `json:"partial,omitempty,omitzero"`
		Value   int  `json:"value,omitempty,omitzero"`
	} `json:"trend,omitempty,omitzero"`
	Value int `json:"value,omitempty,omitzero"`
}

// Problem Why a request failed as a whole.
type Problem struct {
	// DapiErrors The error on each node, by node name.
	DapiErrors map[string]struct {
		Error   string `json:"error,omitempty,omitzero"`
		Logfile string `json:"logfile,omitempty,omitzero"`
	} `json:"dapi_errors,omitempty,omitzero"`

	// Detail What went wrong.
	Detail string `json:"detail,omitempty,omitzero"`

	// Error The error number. Violations of this contract and failed logins have none.
	Error int `json:"error,omitempty,omitzero"`

	// Mistake The place of a mistake in the parameter `query`.
	Mistake QueryMistake `json:"mistake,omitempty,omitzero"`

	// Remediation What to do about it.
	Remediation string `json:"remediation,omitempty,omitzero"`

	// Title The class of the error, such as `Bad Request`.
	Title string `json:"title"`
}

// Process A running process.
type Process struct {
	AgentID   string `json:"agent_id,omitempty,omitzero"`
	Argvs     string `json:"argvs,omitempty,omitzero"`
	Cmd       string `json:"cmd,omitempty,omitzero"`
	Egroup    string `json:"egroup,omitempty,omitzero"`
	Euser     string `json:"euser,omitempty,omitzero"`
	Fgroup    string `json:"fgroup,omitempty,omitzero"`
	Name      string `json:"name,omitempty,omitzero"`
	Nice      int    `json:"nice,omitempty,omitzero"`
	Nlwp      int    `json:"nlwp,omitempty,omitzero"`
	Pgrp      int    `json:"pgrp,omitempty,omitzero"`
	PID       string `json:"pid,omitempty,omitzero"`
	Ppid      int    `json:"ppid,omitempty,omitzero"`
	Priority  int    `json:"priority,omitempty,omitzero"`
	Processor int    `json:"processor,omitempty,omitzero"`
	Resident  int    `json:"resident,omitempty,omitzero"`
	Rgroup    string `json:"rgroup,omitempty,omitzero"`
	Ruser     string `json:"ruser,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan      Scan   `json:"scan,omitempty,omitzero"`
	Session   int    `json:"session,omitempty,omitzero"`
	Sgroup    string `json:"sgroup,omitempty,omitzero"`
	Share     int    `json:"share,omitempty,omitzero"`
	Size      int    `json:"size,omitempty,omitzero"`
	StartTime int    `json:"start_time,omitempty,omitzero"`
	State     string `json:"state,omitempty,omitzero"`
	Stime     int    `json:"stime,omitempty,omitzero"`
	Suser     string `json:"suser,omitempty,omitzero"`
	Tgid      int    `json:"tgid,omitempty,omitzero"`
	Tty       int    `json:"tty,omitempty,omitzero"`
	Utime     int    `json:"utime,omitempty,omitzero"`
	VMSize    int    `json:"vm_size,omitempty,omitzero"`
}

// QueryMistake The place of a mistake in the parameter `query`.
type QueryMistake struct {
	// Column The number of the first wrong character, from 1.
	Column int `json:"column"`

	// Length The number of wrong characters; 0 if something is missing there.
	Length int `json:"length"`

	// Reason What is wrong, and what to do.
	Reason string `json:"reason"`
}

// Reload A node that has reloaded its ruleset.
type Reload struct {
	// Msg The warnings, or a confirmation.
	Msg  string `json:"msg,omitempty,omitzero"`
	Name string `json:"name,omitempty,omitzero"`
}

// Resource A type of object that a policy can name.
type Resource struct {
	Description string `json:"description,omitempty,omitzero"`
}

// Role A set of policies that users can have.
type Role struct {
	ID   int    `json:"id,omitempty,omitzero"`
	Name string `json:"name,omitempty,omitzero"`

	// Policies The IDs of the role's policies, in order.
	Policies []int `json:"policies,omitempty,omitzero"`
	Rules    []int `json:"rules,omitempty,omitzero"`
	Users    []int `json:"users,omitempty,omitzero"`
}

// Route The gateway of a network interface for one protocol.
type Route struct {
	AgentID string `json:"agent_id,omitempty,omitzero"`
	DHCP    string `json:"dhcp,omitempty,omitzero"`
	Gateway string `json:"gateway,omitempty,omitzero"`
	Iface   string `json:"iface,omitempty,omitzero"`

	// Scan The scan that reported an item.
	Scan Scan   `json:"scan,omitempty,omitzero"`
	Type string `json:"type,omitempty,omitzero"`
}

// Rule A rule of the analysis engine.
type Rule struct {
	Description string `json:"description,omitempty,omitzero"`

	// Details The rule's conditions and options, by element name. A Sigma rule has `sigma`, with the members of an alert's `rule.sigma`, and `line`. It may have `advice`, `name`, `logsource`, `counts` (the rules of a correlation) and `left_out` (why it isn't in use).
	Details         map[string]any `json:"details,omitempty,omitzero"`
	Filename        string         `json:"filename,omitempty,omitzero"`
	Gdpr            []string       `json:"gdpr,omitempty,omitzero"`
	Gpg13           []string       `json:"gpg13,omitempty,omitzero"`
	Groups          []string       `json:"groups,omitempty,omitzero"`
	Hipaa           []string       `json:"hipaa,omitempty,omitzero"`
	ID              int            `json:"id,omitempty,omitzero"`
	Level           int            `json:"level,omitempty,omitzero"`
	Mitre           []string       `json:"mitre,omitempty,omitzero"`
	Nist80053       []string       `json:"nist_800_53,omitempty,omitzero"`
	PciDss          []string       `json:"pci_dss,omitempty,omitzero"`
	RelativeDirname string         `json:"relative_dirname,omitempty,omitzero"`
	Status          string         `json:"status,omitempty,omitzero"`
	Tsc             []string       `json:"tsc,omitempty,omitzero"`
}

// RulesetSync Whether a node has the master's rules, decoders and lists.
type RulesetSync struct {
	Name   string `json:"name,omitempty,omitzero"`
	Synced bool   `json:"synced,omitempty,omitzero"`
}

// RunActiveResponseBody defines model for RunActiveResponseBody.
type RunActiveResponseBody struct {
	// Alert The alert to pass to the command.
	Alert struct {
		// Data The alert's fields, such as `srcip`.
		Data map[string]any `json:"data,omitempty,omitzero"`
	} `json:"alert,omitempty,omitzero"`

	// Arguments Arguments for the command.
	Arguments []string `json:"arguments,omitempty,omitzero"`

	// Command The name of a configured command, or `!` and the name of a script.
	Command string `json:"command"`

	// Custom Send the command without checking that it is configured.
	Custom bool `json:"custom,omitempty,omitzero"`
}

// RunCommandBody defines model for RunCommandBody.
type RunCommandBody struct {
	// Secret The member of the request that no log may show, such as a key, as the text of a JSON value.
	Secret string `json:"secret,omitempty,omitzero"`
}

// RunLogtestBody defines model for RunLogtestBody.
type RunLogtestBody struct {
	// Event The text of the event.
	Event string `json:"event"`

	// Location Where the event comes from, such as the path of a log file.
	Location string `json:"location"`

	// LogFormat The format of the event, such as `syslog` or `json`.
	LogFormat string `json:"log_format"`

	// Token The token of a session to continue. Without it, a new session starts.
	Token string `json:"token,omitempty,omitzero"`
}

// SCACheck A check of an assessment policy.
type SCACheck struct {
	Command    string `json:"command,omitempty,omitzero"`
	Compliance []struct {
		Key   string `json:"key,omitempty,omitzero"`
		Value string `json:"value,omitempty,omitzero"`
	} `json:"compliance,omitempty,omitzero"`
	Condition   string `json:"condition,omitempty,omitzero"`
	Description string `json:"description,omitempty,omitzero"`
	Directory   string `json:"directory,omitempty,omitzero"`
	File        string `json:"file,omitempty,omitzero"`
	ID          int    `json:"id,omitempty,omitzero"`
	PolicyID    string `json:"policy_id,omitempty,omitzero"`
	Process     string `json:"process,omitempty,omitzero"`
	Rationale   string `json:"rationale,omitempty,omitzero"`
	Reason      string `json:"reason,omitempty,omitzero"`
	References  string `json:"references,omitempty,omitzero"`
	Registry    string `json:"registry,omitempty,omitzero"`
	Remediation string `json:"remediation,omitempty,omitzero"`
	Result      string `json:"result,omitempty,omitzero"`
	Rules       []struct {
		Rule string `json:"rule,omitempty,omitzero"`
		Type string `json:"type,omitempty,omitzero"`
	} `json:"rules,omitempty,omitzero"`
	Title string `json:"title,omitempty,omitzero"`
}

// SCAPolicy A policy of the security configuration assessment, with the totals of its latest scan.
type SCAPolicy struct {
	Description string `json:"description,omitzero"`
	EndScan     string `json:"end_scan,omitzero"`
	Fail        int    `json:"fail,omitempty,omitzero"`
	HashFile    string `json:"hash_file,omitzero"`
	Invalid     int    `json:"invalid,omitempty,omitzero"`
	Name        string `json:"name,omitzero"`
	Pass        int    `json:"pass,omitempty,omitzero"`
	PolicyID    string `json:"policy_id,omitempty,omitzero"`
	References  string `json:"references,omitzero"`
	Score       int    `json:"score,omitempty,omitzero"`
	StartScan   string `json:"start_scan,omitzero"`
	TotalChecks int    `json:"total_checks,omitempty,omitzero"`
}

// Scan The scan that reported an item.
type Scan struct {
	ID   int    `json:"id,omitempty,omitzero"`
	Time string `json:"time,omitempty,omitzero"`
}

// ScanTimes The start and end of a scan.
type ScanTimes struct {
	End   string `json:"end,omitzero"`
	Start string `json:"start,omitzero"`
}

// SecurityConfig The security settings of the cluster.
type SecurityConfig struct {
	// AuthTokenExpTimeout The lifetime of a token, in seconds.
	AuthTokenExpTimeout int `json:"auth_token_exp_timeout,omitempty,omitzero"`

	// RbacMode `white` denies everything that no policy allows; `black` allows everything that no policy denies.
	RbacMode string `json:"rbac_mode,omitempty,omitzero"`
}

// SecurityRule A condition on the authorization context of a run-as login.
type SecurityRule struct {
	ID    int            `json:"id,omitempty,omitzero"`
	Name  string         `json:"name,omitempty,omitzero"`
	Roles []int          `json:"roles,omitempty,omitzero"`
	Rule  map[string]any `json:"rule,omitempty,omitzero"`
}

// Setting A setting with its declaration.
type Setting struct {
	// Choices The keywords, if it takes no other texts.
	Choices     []string `json:"choices,omitempty,omitzero"`
	Default     []string `json:"default,omitempty,omitzero"`
	Description string   `json:"description"`

	// File The file that holds or names it.
	File string `json:"file"`

	// IsSet A file sets it.
	IsSet bool   `json:"is_set"`
	Key   string `json:"key"`

	// Kind `text`, `flag`, `number`, `size`, `duration`, `list`, `url`, `secret` or `certificate`.
	Kind string `json:"kind"`

	// Note Why the value may not be the one in force, if so.
	Note string `json:"note,omitempty,omitzero"`

	// Own Each node has its own value.
	Own bool `json:"own,omitempty,omitzero"`

	// ReadOnly Why the API can't change it, if so.
	ReadOnly string `json:"read_only,omitempty,omitzero"`

	// Takes The valid values, in words. It is empty for a free text.
	Takes string `json:"takes"`

	// Values The items of a list, or else at most one text. A secret has none, and a URL only its server.
	Values []string `json:"values"`

	// Version It changes with the value.
	Version string `json:"version"`
}

// SettingChange A new value for a key, or its return to the default.
type SettingChange struct {
	Key string `json:"key"`

	// Unset Return to the default.
	Unset bool `json:"unset,omitempty,omitzero"`

	// Values The items of a list, or else one text.
	Values []string `json:"values,omitempty,omitzero"`

	// Version Refuse the change unless the setting still has this version, or already has the values.
	Version string `json:"version,omitempty,omitzero"`
}

// SettingChanges Changes that are made together.
type SettingChanges struct {
	Changes []SettingChange `json:"changes"`
}

// Settings Settings, by sections.
type Settings struct {
	Items []Setting `json:"items"`

	// Problems The errors of the files. The nodes then run with their last good settings, which may differ.
	Problems []string `json:"problems,omitempty,omitzero"`
}

// SettingsOfNode Whether a change of settings is in force on a node.
type SettingsOfNode struct {
	// Detail The settings that need the restart, or else the reason.
	Detail string `json:"detail,omitempty,omitzero"`
	Node   string `json:"node"`

	// State `in_force`, `restart`, `pending`, `own`, `failed` or `unknown`.
	State string `json:"state"`
}

// SettingsOutcome The result of a change of settings.
type SettingsOutcome struct {
	// Changed False if the files were as wanted already.
	Changed bool `json:"changed"`

	// Files The files that have changed.
	Files []string         `json:"files,omitempty,omitzero"`
	Nodes []SettingsOfNode `json:"nodes"`

	// Warnings The warnings that the change has caused.
	Warnings []string `json:"warnings,omitempty,omitzero"`
}

// Silence A silence keeps a rule from alerting on events that meet all its conditions.
type Silence struct {
	Author     string `json:"author"`
	Conditions []struct {
		Field     string `json:"field"`
		IsPattern bool   `json:"is_pattern,omitempty,omitzero"`
		Value     string `json:"value"`
	} `json:"conditions"`
	Created time.Time `json:"created"`
	Expired bool      `json:"expired"`

	// Expires Absent if it lasts until it is undone.
	Expires time.Time `json:"expires,omitempty,omitzero"`
	ID      string    `json:"id"`

	// OrEarlier `created` is only the time of the file, which an earlier release has saved.
	OrEarlier bool   `json:"or_earlier,omitempty,omitzero"`
	Path      string `json:"path"`

	// Problem Why the file isn't fully understood, if so.
	Problem string `json:"problem,omitempty,omitzero"`

	// ReadOnly Why it can't be changed here, if so.
	ReadOnly string `json:"read_only,omitempty,omitzero"`
	Reason   string `json:"reason"`

	// Rule The silenced rule; 0 if unknown.
	Rule    int    `json:"rule"`
	Version string `json:"version,omitempty,omitzero"`
}

// SilenceExpiry The new expiry of a silence.
type SilenceExpiry struct {
	// Expires A time in RFC 3339, a last day as `YYYY-MM-DD` in UTC, a duration such as `7d`, or `never`.
	Expires string `json:"expires"`
}

// Silences The silences that the user may see.
type Silences struct {
	Items []Silence `json:"items"`

	// Note Why the list is this node's copy and may be outdated, if so.
	Note string `json:"note,omitempty,omitzero"`
}

// System An operating system.
type System struct {
	Arch           string `json:"arch,omitempty,omitzero"`
	Build          string `json:"build,omitempty,omitzero"`
	Codename       string `json:"codename,omitempty,omitzero"`
	DisplayVersion string `json:"display_version,omitempty,omitzero"`
	Major          string `json:"major,omitempty,omitzero"`
	Minor          string `json:"minor,omitempty,omitzero"`
	Name           string `json:"name,omitempty,omitzero"`
	Platform       string `json:"platform,omitempty,omitzero"`
	Uname          string `json:"uname,omitempty,omitzero"`
	Version        string `json:"version,omitempty,omitzero"`
}

// Task A task of the upgrade module.
type Task struct {
	AgentID        string `json:"agent_id,omitempty,omitzero"`
	Command        string `json:"command,omitempty,omitzero"`
	CreateTime     string `json:"create_time,omitempty,omitzero"`
	ErrorMessage   string `json:"error_message,omitempty,omitzero"`
	LastUpdateTime string `json:"last_update_time,omitempty,omitzero"`
	Module         string `json:"module,omitempty,omitzero"`
	Node           string `json:"node,omitempty,omitzero"`
	Status         string `json:"status,omitempty,omitzero"`
	TaskID         int    `json:"task_id,omitempty,omitzero"`
}

// Totals The members of `data` that accompany `affected_items`.
type Totals struct {
	FailedItems []FailedItem `json:"failed_items"`

	// TotalAffectedItems The number of items before `offset` and `limit` apply.
	TotalAffectedItems int `json:"total_affected_items"`
	TotalFailedItems   int `json:"total_failed_items"`
}

// Traffic The counters of a network interface in one direction.
type Traffic struct {
	Bytes   int `json:"bytes,omitempty,omitzero"`
	Dropped int `json:"dropped,omitempty,omitzero"`
	Errors  int `json:"errors,omitempty,omitzero"`
	Packets int `json:"packets,omitempty,omitzero"`
}

// TrustedAddress A trusted address or network. A line that was written by hand may have only `ip`.
type TrustedAddress struct {
	Author  string    `json:"author,omitempty,omitzero"`
	Created time.Time `json:"created,omitempty,omitzero"`
	IP      string    `json:"ip"`
	Reason  string    `json:"reason,omitempty,omitzero"`
}

// TrustedAddresses The trusted addresses, the newest first.
type TrustedAddresses struct {
	Items []TrustedAddress `json:"items"`

	// Note Why the list may be outdated.
	Note string `json:"note,omitempty,omitzero"`

	// Problems The lines of the list's file that trust nothing, and the number of nodes that ignore the list.
	Problems []string `json:"problems,omitempty,omitzero"`

	// ReadOnly Why the list can't be changed.
	ReadOnly string `json:"read_only,omitempty,omitzero"`
}

// UncoveredExample An uncovered package. Texts are cut at 40 characters.
type UncoveredExample struct {
	Origin  string `json:"origin,omitempty,omitzero"`
	Package string `json:"package,omitempty,omitzero"`
}

// UncoveredSummary A sum of packages that no feed covers.
type UncoveredSummary struct {
	Agents int `json:"agents,omitempty,omitzero"`

	// Examples Up to four.
	Examples []UncoveredExample `json:"examples,omitempty,omitzero"`

	// Packages Distinct by origin and name.
	Packages int `json:"packages,omitempty,omitzero"`
}

// UpdatePolicyBody defines model for UpdatePolicyBody.
type UpdatePolicyBody struct {
	// Name A unique name.
	Name string `json:"name,omitempty,omitzero"`

	// Policy What the policy allows or denies.
	Policy struct {
		// Actions Actions from `GET /security/actions`, such as `agent:read`.
		Actions []string `json:"actions"`

		// Effect `allow` or `deny`.
		Effect string `json:"effect"`

		// Resources Resources such as `agent:id:001`, `agent:group:web` or `agent:id:*`.
		Resources []string `json:"resources"`
	} `json:"policy,omitempty,omitzero"`
}

// UpdateRoleBody defines model for UpdateRoleBody.
type UpdateRoleBody struct {
	// Name A unique name.
	Name string `json:"name,omitempty,omitzero"`
}

// UpdateSecurityConfigBody defines model for UpdateSecurityConfigBody.
type UpdateSecurityConfigBody struct {
	// AuthTokenExpTimeout The lifetime of a token, in seconds.
	AuthTokenExpTimeout int `json:"auth_token_exp_timeout,omitempty,omitzero"`

	// RbacMode `white` denies everything that no policy allows; `black` allows everything that no policy denies.
	RbacMode string `json:"rbac_mode,omitempty,omitzero"`
}

// UpdateSecurityRuleBody defines model for UpdateSecurityRuleBody.
type UpdateSecurityRuleBody struct {
	// Name A unique name.
	Name string `json:"name,omitempty,omitzero"`

	// Rule A condition made of `MATCH`, `FIND`, `AND`, `OR` and `NOT`, such as `{"FIND": {"username": "ada"}}`.
	Rule map[string]any `json:"rule,omitempty,omitzero"`
}

// UpdateUserBody defines model for UpdateUserBody.
type UpdateUserBody struct {
	// Password 15 to 1,000 characters, or at least 8 with a lower-case letter, an upper-case letter, a digit and a symbol.
	Password string `json:"password,omitempty,omitzero"`
}

// UpgradeResult The state of an agent's latest upgrade.
type UpgradeResult struct {
	Agent      string `json:"agent,omitempty,omitzero"`
	Command    string `json:"command,omitempty,omitzero"`
	CreateTime string `json:"create_time,omitempty,omitzero"`
	ErrorMsg   string `json:"error_msg,omitempty,omitzero"`
	Message    string `json:"message,omitempty,omitzero"`
	Module     string `json:"module,omitempty,omitzero"`
	Node       string `json:"node,omitempty,omitzero"`
	Status     string `json:"status,omitempty,omitzero"`
	TaskID     int    `json:"task_id,omitempty,omitzero"`
	UpdateTime string `json:"update_time,omitempty,omitzero"`
}

// UpgradeTask A started upgrade.
type UpgradeTask struct {
	Agent  string `json:"agent,omitempty,omitzero"`
	TaskID int    `json:"task_id,omitempty,omitzero"`
}

// User A user of the API.
type User struct {
	AllowRunAs bool `json:"allow_run_as,omitempty,omitzero"`
	ID         int  `json:"id,omitempty,omitzero"`

	// Locked Present if a restore has locked the user. A new password unlocks the user. Wazuh lacks this field.
	Locked bool `json:"locked,omitempty,omitzero"`

	// Roles The IDs of the user's roles, in order.
	Roles    []int  `json:"roles,omitempty,omitzero"`
	Username string `json:"username,omitempty,omitzero"`
}

// Validation A node whose configuration is valid.
type Validation struct {
	Name   string `json:"name,omitempty,omitzero"`
	Status string `json:"status,omitempty,omitzero"`
}

// APIConfigsAnswer defines model for APIConfigsAnswer.
type APIConfigsAnswer struct {
	Data struct {
		AffectedItems []APIConfig  `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// APITokenAnswer defines model for APITokenAnswer.
type APITokenAnswer struct {
	// Data A long-lived token for a script.
	Data APIToken `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// APITokensAnswer defines model for APITokensAnswer.
type APITokensAnswer struct {
	// Data A list of API tokens.
	Data APITokens `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AcceptanceAnswer defines model for AcceptanceAnswer.
type AcceptanceAnswer struct {
	// Data It accepts the findings that match its CVE, package, agent and group.
	Data Acceptance `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AcceptancesAnswer defines model for AcceptancesAnswer.
type AcceptancesAnswer struct {
	Data []Acceptance `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AcceptedKindAnswer defines model for AcceptedKindAnswer.
type AcceptedKindAnswer struct {
	// Data A kind of events that a group may lack.
	Data AcceptedKind `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AcceptedKindsAnswer defines model for AcceptedKindsAnswer.
type AcceptedKindsAnswer struct {
	Data []AcceptedKind `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AcceptedSourcesAnswer defines model for AcceptedSourcesAnswer.
type AcceptedSourcesAnswer struct {
	Data struct {
		AffectedItems []LogSource  `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ActionsAnswer defines model for ActionsAnswer.
type ActionsAnswer struct {
	Data map[string]Action `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AddressesAnswer defines model for AddressesAnswer.
type AddressesAnswer struct {
	Data struct {
		AffectedItems []Address `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AgentDaemonStatsAnswer defines model for AgentDaemonStatsAnswer.
type AgentDaemonStatsAnswer struct {
	Data struct {
		AffectedItems []AgentDaemonStats `json:"affected_items"`
		FailedItems   []FailedItem       `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AgentKeysAnswer defines model for AgentKeysAnswer.
type AgentKeysAnswer struct {
	Data struct {
		AffectedItems []AgentKey   `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AgentSummaryAnswer defines model for AgentSummaryAnswer.
type AgentSummaryAnswer struct {
	// Data The numbers of agents by state.
	Data AgentSummary `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AgentsAnswer defines model for AgentsAnswer.
type AgentsAnswer struct {
	Data struct {
		AffectedItems []Agent      `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AlertAnswer defines model for AlertAnswer.
type AlertAnswer struct {
	// Data One alert. If it was found by its `id` and there are gaps, a missing alert may have the same `id`.
	Data AlertDetails `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AlertCountsAnswer defines model for AlertCountsAnswer.
type AlertCountsAnswer struct {
	// Data Counts over time. The first and the last interval count only their part of the period.
	Data AlertCounts `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AlertFeedAnswer defines model for AlertFeedAnswer.
type AlertFeedAnswer struct {
	// Data New alerts.
	Data AlertFeed `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AlertGroupsAnswer defines model for AlertGroupsAnswer.
type AlertGroupsAnswer struct {
	// Data Groups of alerts.
	Data AlertGroups `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AlertListAnswer defines model for AlertListAnswer.
type AlertListAnswer struct {
	// Data A page of alerts.
	Data AlertList `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// AlertTopAnswer defines model for AlertTopAnswer.
type AlertTopAnswer struct {
	// Data The most frequent values of each requested field.
	Data AlertTop `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// BlockAnswer defines model for BlockAnswer.
type BlockAnswer struct {
	// Data An address that agents block for a time.
	Data Block `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// BlocksAnswer defines model for BlocksAnswer.
type BlocksAnswer struct {
	// Data One page of blocks, without their lists of agents.
	Data Blocks `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ChangeAnswer defines model for ChangeAnswer.
type ChangeAnswer struct {
	Data struct {
		Nodes []NodeSync `json:"nodes,omitempty,omitzero"`
	} `json:"data,omitempty,omitzero"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ChangesAnswer defines model for ChangesAnswer.
type ChangesAnswer struct {
	Data struct {
		AffectedItems []string     `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`
		Nodes         []NodeSync   `json:"nodes,omitempty,omitzero"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ChecklistAnswer defines model for ChecklistAnswer.
type ChecklistAnswer struct {
	// Data The steps of a cluster's setup.
	Data Checklist `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// CiscatResultsAnswer defines model for CiscatResultsAnswer.
type CiscatResultsAnswer struct {
	Data struct {
		AffectedItems []CiscatResult `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ClusterConfigAnswer defines model for ClusterConfigAnswer.
type ClusterConfigAnswer struct {
	Data struct {
		AffectedItems []ClusterConfig `json:"affected_items"`
		FailedItems   []FailedItem    `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ClusterStatusAnswer defines model for ClusterStatusAnswer.
type ClusterStatusAnswer struct {
	// Data Both members are `yes` or `no`.
	Data ClusterStatus `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// CommandAnswer defines model for CommandAnswer.
type CommandAnswer struct {
	// Data The answer, as the text of a JSON value.
	Data string `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// CountersAnswer defines model for CountersAnswer.
type CountersAnswer struct {
	Data struct {
		AffectedItems []map[string]float64 `json:"affected_items"`
		FailedItems   []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// CoverageAnswer defines model for CoverageAnswer.
type CoverageAnswer struct {
	// Data The coverage of some agents.
	Data EventCoverage `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// CoverageRulesAnswer defines model for CoverageRulesAnswer.
type CoverageRulesAnswer struct {
	// Data The rules that need the kinds of events.
	Data CoverageRules `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// CurrentUserAnswer defines model for CurrentUserAnswer.
type CurrentUserAnswer struct {
	Data struct {
		AffectedItems []CurrentUser `json:"affected_items"`
		FailedItems   []FailedItem  `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// DaemonStatesAnswer defines model for DaemonStatesAnswer.
type DaemonStatesAnswer struct {
	Data struct {
		AffectedItems []map[string]string `json:"affected_items"`
		FailedItems   []FailedItem        `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// DaemonStatsAnswer defines model for DaemonStatsAnswer.
type DaemonStatsAnswer struct {
	Data struct {
		AffectedItems []DaemonStats `json:"affected_items"`
		FailedItems   []FailedItem  `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// DecodersAnswer defines model for DecodersAnswer.
type DecodersAnswer struct {
	Data struct {
		AffectedItems []Decoder    `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// DestinationChangeAnswer defines model for DestinationChangeAnswer.
type DestinationChangeAnswer struct {
	// Data The result of adding, editing or removing a destination.
	Data DestinationChange `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// DestinationTestAnswer defines model for DestinationTestAnswer.
type DestinationTestAnswer struct {
	// Data How a destination has taken the samples.
	Data DestinationTest `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// DestinationsAnswer defines model for DestinationsAnswer.
type DestinationsAnswer struct {
	// Data The destinations of all nodes.
	Data Destinations `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FileTextAnswer defines model for FileTextAnswer.
type FileTextAnswer struct {
	// Data A file for editing.
	Data FileText `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FilesAnswer defines model for FilesAnswer.
type FilesAnswer struct {
	Data struct {
		AffectedItems []File       `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FindingsAnswer defines model for FindingsAnswer.
type FindingsAnswer struct {
	Data struct {
		AffectedItems []Finding `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetAgentCheckAnswer defines model for FleetAgentCheckAnswer.
type FleetAgentCheckAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool              `json:"impaired,omitempty,omitzero"`
		Items    []FleetAgentCheck `json:"items"`
		Lacks    []FleetLack       `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetAgentPackageAnswer defines model for FleetAgentPackageAnswer.
type FleetAgentPackageAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool                `json:"impaired,omitempty,omitzero"`
		Items    []FleetAgentPackage `json:"items"`
		Lacks    []FleetLack         `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetAgentPortAnswer defines model for FleetAgentPortAnswer.
type FleetAgentPortAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool             `json:"impaired,omitempty,omitzero"`
		Items    []FleetAgentPort `json:"items"`
		Lacks    []FleetLack      `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetAgentSystemAnswer defines model for FleetAgentSystemAnswer.
type FleetAgentSystemAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool               `json:"impaired,omitempty,omitzero"`
		Items    []FleetAgentSystem `json:"items"`
		Lacks    []FleetLack        `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetAgentUncoveredAnswer defines model for FleetAgentUncoveredAnswer.
type FleetAgentUncoveredAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool                  `json:"impaired,omitempty,omitzero"`
		Items    []FleetAgentUncovered `json:"items"`
		Lacks    []FleetLack           `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetCVEAnswer defines model for FleetCVEAnswer.
type FleetCVEAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool        `json:"impaired,omitempty,omitzero"`
		Items    []FleetCVE  `json:"items"`
		Lacks    []FleetLack `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetCheckAnswer defines model for FleetCheckAnswer.
type FleetCheckAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool         `json:"impaired,omitempty,omitzero"`
		Items    []FleetCheck `json:"items"`
		Lacks    []FleetLack  `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetExposureAnswer defines model for FleetExposureAnswer.
type FleetExposureAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool            `json:"impaired,omitempty,omitzero"`
		Items    []FleetExposure `json:"items"`
		Lacks    []FleetLack     `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetFindingAnswer defines model for FleetFindingAnswer.
type FleetFindingAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool           `json:"impaired,omitempty,omitzero"`
		Items    []FleetFinding `json:"items"`
		Lacks    []FleetLack    `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetPackageAnswer defines model for FleetPackageAnswer.
type FleetPackageAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool           `json:"impaired,omitempty,omitzero"`
		Items    []FleetPackage `json:"items"`
		Lacks    []FleetLack    `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetPortAnswer defines model for FleetPortAnswer.
type FleetPortAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool        `json:"impaired,omitempty,omitzero"`
		Items    []FleetPort `json:"items"`
		Lacks    []FleetLack `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetSystemAnswer defines model for FleetSystemAnswer.
type FleetSystemAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool          `json:"impaired,omitempty,omitzero"`
		Items    []FleetSystem `json:"items"`
		Lacks    []FleetLack   `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetUncoveredAnswer defines model for FleetUncoveredAnswer.
type FleetUncoveredAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool             `json:"impaired,omitempty,omitzero"`
		Items    []FleetUncovered `json:"items"`
		Lacks    []FleetLack      `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// FleetUpdateAnswer defines model for FleetUpdateAnswer.
type FleetUpdateAnswer struct {
	Data struct {
		// Agents The selected agents that the user may see.
		Agents int `json:"agents"`

		// Counts The selected findings by their status, regardless of the parameter `status`.
		Counts FindingCounts `json:"counts,omitempty,omitzero"`

		// Covered The agents whose facts are in the answer.
		Covered int         `json:"covered"`
		Feeds   []FleetFeed `json:"feeds,omitempty,omitzero"`

		// Impaired Some lacks come from an absent node or an unreadable database.
		Impaired bool          `json:"impaired,omitempty,omitzero"`
		Items    []FleetUpdate `json:"items"`
		Lacks    []FleetLack   `json:"lacks"`

		// Next The value of `after` for the next page; absent on the last.
		Next  string   `json:"next,omitempty,omitzero"`
		Notes []string `json:"notes,omitempty,omitzero"`

		// Pending Nodes are still reading facts, so a later answer will lack fewer agents.
		Pending bool `json:"pending,omitempty,omitzero"`

		// Total The rows of all pages.
		Total int `json:"total"`

		// Uncovered The covered agents' packages that no feed covers, whatever the other filters select. Answers about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
		Uncovered *UncoveredSummary `json:"uncovered,omitempty"`

		// UncoveredMatches Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
		UncoveredMatches *UncoveredSummary `json:"uncovered_matches,omitempty"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// GroupConfigAnswer defines model for GroupConfigAnswer.
type GroupConfigAnswer struct {
	// Data The blocks of an `agent.conf`.
	Data GroupConfig `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// GroupFileAnswer defines model for GroupFileAnswer.
type GroupFileAnswer struct {
	Data any `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// GroupFilesAnswer defines model for GroupFilesAnswer.
type GroupFilesAnswer struct {
	Data struct {
		AffectedItems []GroupFile  `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// GroupSyncAnswer defines model for GroupSyncAnswer.
type GroupSyncAnswer struct {
	Data struct {
		AffectedItems []GroupSync  `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// GroupsAnswer defines model for GroupsAnswer.
type GroupsAnswer struct {
	Data struct {
		AffectedItems []Group      `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// HardwareAnswer defines model for HardwareAnswer.
type HardwareAnswer struct {
	Data struct {
		AffectedItems []Hardware `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// HealthAnswer defines model for HealthAnswer.
type HealthAnswer struct {
	Data struct {
		AffectedItems []NodeHealth `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// HotfixesAnswer defines model for HotfixesAnswer.
type HotfixesAnswer struct {
	Data struct {
		AffectedItems []Hotfix `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// HourTotalsAnswer defines model for HourTotalsAnswer.
type HourTotalsAnswer struct {
	Data struct {
		AffectedItems []HourTotals `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// HourlyAveragesAnswer defines model for HourlyAveragesAnswer.
type HourlyAveragesAnswer struct {
	Data struct {
		AffectedItems []HourlyAverages `json:"affected_items"`
		FailedItems   []FailedItem     `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// InboxHistoryAnswer defines model for InboxHistoryAnswer.
type InboxHistoryAnswer struct {
	// Data Entries of the inbox.
	Data InboxHistory `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// InboxOutcomeAnswer defines model for InboxOutcomeAnswer.
type InboxOutcomeAnswer struct {
	// Data The outcome of an action.
	Data InboxOutcome `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// InboxRowsAnswer defines model for InboxRowsAnswer.
type InboxRowsAnswer struct {
	// Data The rows of the inbox.
	Data InboxRows `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// InfoAnswer defines model for InfoAnswer.
type InfoAnswer struct {
	// Data The API and the node that answers.
	Data Info `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// InterfacesAnswer defines model for InterfacesAnswer.
type InterfacesAnswer struct {
	Data struct {
		AffectedItems []Interface `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ListFileAnswer defines model for ListFileAnswer.
type ListFileAnswer struct {
	Data struct {
		AffectedItems []map[string]any `json:"affected_items"`
		FailedItems   []FailedItem     `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ListsAnswer defines model for ListsAnswer.
type ListsAnswer struct {
	Data struct {
		AffectedItems []List       `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// LocalNodeAnswer defines model for LocalNodeAnswer.
type LocalNodeAnswer struct {
	Data struct {
		AffectedItems []LocalNode  `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// LogEntriesAnswer defines model for LogEntriesAnswer.
type LogEntriesAnswer struct {
	Data struct {
		AffectedItems []LogEntry   `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// LogtestAnswer defines model for LogtestAnswer.
type LogtestAnswer struct {
	// Data The result of a test event.
	Data Logtest `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// MessageAnswer The members that all JSON answers with status 200 have. An answer that changes a file's text or a silence can also have `history`, the number of its entry in `testudo config history`.
type MessageAnswer = Envelope

// MistakesAnswer defines model for MistakesAnswer.
type MistakesAnswer struct {
	Data []Mistake `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// MitreObjectsAnswer defines model for MitreObjectsAnswer.
type MitreObjectsAnswer struct {
	Data struct {
		AffectedItems []MitreObject `json:"affected_items"`
		FailedItems   []FailedItem  `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// MonitoredFilesAnswer defines model for MonitoredFilesAnswer.
type MonitoredFilesAnswer struct {
	Data struct {
		AffectedItems []MonitoredFile `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// NamesAnswer defines model for NamesAnswer.
type NamesAnswer struct {
	Data struct {
		AffectedItems []string     `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// NewAgentAnswer defines model for NewAgentAnswer.
type NewAgentAnswer struct {
	// Data The credentials of an agent.
	Data AgentKey `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// NodeInfoAnswer defines model for NodeInfoAnswer.
type NodeInfoAnswer struct {
	Data struct {
		AffectedItems []NodeInfo   `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// NodesAnswer defines model for NodesAnswer.
type NodesAnswer struct {
	Data struct {
		AffectedItems []Node       `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ObjectAnswer defines model for ObjectAnswer.
type ObjectAnswer struct {
	Data map[string]any `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ObjectsAnswer defines model for ObjectsAnswer.
type ObjectsAnswer struct {
	Data struct {
		AffectedItems []map[string]any `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// OperatingSystemsAnswer defines model for OperatingSystemsAnswer.
type OperatingSystemsAnswer struct {
	Data struct {
		AffectedItems []OperatingSystem `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// OverviewAnswer defines model for OverviewAnswer.
type OverviewAnswer struct {
	// Data The numbers of agents by several properties.
	Data AgentOverview `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// PackagesAnswer defines model for PackagesAnswer.
type PackagesAnswer struct {
	Data struct {
		AffectedItems []Package `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// PoliciesAnswer defines model for PoliciesAnswer.
type PoliciesAnswer struct {
	Data struct {
		AffectedItems []Policy     `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// PortsAnswer defines model for PortsAnswer.
type PortsAnswer struct {
	Data struct {
		AffectedItems []Port `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// PostureAnswer defines model for PostureAnswer.
type PostureAnswer struct {
	// Data The figures of the overview.
	Data Posture `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ProcessesAnswer defines model for ProcessesAnswer.
type ProcessesAnswer struct {
	Data struct {
		AffectedItems []Process `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ReloadsAnswer defines model for ReloadsAnswer.
type ReloadsAnswer struct {
	Data struct {
		AffectedItems []Reload     `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ResourcesAnswer defines model for ResourcesAnswer.
type ResourcesAnswer struct {
	Data map[string]Resource `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// RolesAnswer defines model for RolesAnswer.
type RolesAnswer struct {
	Data struct {
		AffectedItems []Role       `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// RoutesAnswer defines model for RoutesAnswer.
type RoutesAnswer struct {
	Data struct {
		AffectedItems []Route `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// RulesAnswer defines model for RulesAnswer.
type RulesAnswer struct {
	Data struct {
		AffectedItems []Rule       `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// RulesetSyncAnswer defines model for RulesetSyncAnswer.
type RulesetSyncAnswer struct {
	Data struct {
		AffectedItems []RulesetSync `json:"affected_items"`
		FailedItems   []FailedItem  `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SCAChecksAnswer defines model for SCAChecksAnswer.
type SCAChecksAnswer struct {
	Data struct {
		AffectedItems []SCACheck `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SCAPoliciesAnswer defines model for SCAPoliciesAnswer.
type SCAPoliciesAnswer struct {
	Data struct {
		AffectedItems []SCAPolicy `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ScanTimesAnswer defines model for ScanTimesAnswer.
type ScanTimesAnswer struct {
	Data struct {
		AffectedItems []ScanTimes `json:"affected_items"`

		// AsOf When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
		AsOf        map[string]time.Time `json:"as_of,omitempty,omitzero"`
		FailedItems []FailedItem         `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SecurityConfigAnswer defines model for SecurityConfigAnswer.
type SecurityConfigAnswer struct {
	// Data The security settings of the cluster.
	Data SecurityConfig `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SecurityRulesAnswer defines model for SecurityRulesAnswer.
type SecurityRulesAnswer struct {
	Data struct {
		AffectedItems []SecurityRule `json:"affected_items"`
		FailedItems   []FailedItem   `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SettingsAnswer defines model for SettingsAnswer.
type SettingsAnswer struct {
	// Data Settings, by sections.
	Data Settings `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SettingsOutcomeAnswer defines model for SettingsOutcomeAnswer.
type SettingsOutcomeAnswer struct {
	// Data The result of a change of settings.
	Data SettingsOutcome `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SilenceAnswer defines model for SilenceAnswer.
type SilenceAnswer struct {
	// Data A silence keeps a rule from alerting on events that meet all its conditions.
	Data Silence `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SilencesAnswer defines model for SilencesAnswer.
type SilencesAnswer struct {
	// Data The silences that the user may see.
	Data Silences `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// SourcesAnswer defines model for SourcesAnswer.
type SourcesAnswer struct {
	// Data One page of sources, and the reasons why others may be missing.
	Data LogSources `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// TasksAnswer defines model for TasksAnswer.
type TasksAnswer struct {
	Data struct {
		AffectedItems []Task       `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// TrustedAddressAnswer defines model for TrustedAddressAnswer.
type TrustedAddressAnswer struct {
	// Data A trusted address or network. A line that was written by hand may have only `ip`.
	Data TrustedAddress `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// TrustedAddressesAnswer defines model for TrustedAddressesAnswer.
type TrustedAddressesAnswer struct {
	// Data The trusted addresses, the newest first.
	Data TrustedAddresses `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// UpgradeResultsAnswer defines model for UpgradeResultsAnswer.
type UpgradeResultsAnswer struct {
	Data struct {
		AffectedItems []UpgradeResult `json:"affected_items"`
		FailedItems   []FailedItem    `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// UpgradeTasksAnswer defines model for UpgradeTasksAnswer.
type UpgradeTasksAnswer struct {
	Data struct {
		AffectedItems []UpgradeTask `json:"affected_items"`
		FailedItems   []FailedItem  `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// UsersAnswer defines model for UsersAnswer.
type UsersAnswer struct {
	Data struct {
		AffectedItems []User       `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ValidationsAnswer defines model for ValidationsAnswer.
type ValidationsAnswer struct {
	Data struct {
		AffectedItems []Validation `json:"affected_items"`
		FailedItems   []FailedItem `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// ValueAnswer defines model for ValueAnswer.
type ValueAnswer struct {
	Data any `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// XMLFileAnswer defines model for XMLFileAnswer.
type XMLFileAnswer struct {
	Data struct {
		AffectedItems []map[string]any `json:"affected_items"`
		FailedItems   []FailedItem     `json:"failed_items"`

		// TotalAffectedItems The number of items before `offset` and `limit` apply.
		TotalAffectedItems int `json:"total_affected_items"`
		TotalFailedItems   int `json:"total_failed_items"`
	} `json:"data"`

	// Error 0 if nothing failed, 1 if all items failed, 2 if some did.
	Error int `json:"error"`

	// Message A summary for people.
	Message string `json:"message,omitempty,omitzero"`
}

// RunActiveResponseParams holds the query of [Client.RunActiveResponse].
type RunActiveResponseParams struct {
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// DeleteAgentsParams holds the query of [Client.DeleteAgents].
type DeleteAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The IDs of the agents, or `all`.
	AgentsList []string `query:"agents_list"`
	// Delete the agents' lines from `client.keys`, instead of marking them as removed.
	Purge bool `query:"purge"`
	// Required. Only agents in these connection states, or `all`.
	Status []string `query:"status"`
	// The minimum time for which an agent has been silent, such as `7d`. For agents that never connected, the time of registration counts. `0s` selects all.
	OlderThan string `query:"older_than"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Only agents on this platform, such as `ubuntu` or `windows`.
	OsPlatform string `query:"os.platform"`
	// Only agents with this version of the operating system.
	OsVersion string `query:"os.version"`
	// Only agents with this operating system, such as `Ubuntu`.
	OsName string `query:"os.name"`
	// Only agents that report to the manager with this host name.
	Manager string `query:"manager"`
	// Only agents of this version, such as `4.7.5`.
	Version string `query:"version"`
	// Only agents in this group.
	Group string `query:"group"`
	// Only agents that report to this node.
	NodeName string `query:"node_name"`
	// Only the agent with this name.
	Name string `query:"name"`
	// Only agents that last connected from this address.
	IP string `query:"ip"`
	// Only agents that were registered with this address, or with `any`.
	RegisterIP string `query:"registerIP"`
}

// ListAgentsParams holds the query of [Client.ListAgents].
type ListAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only agents in these connection states.
	Status []string `query:"status"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// The minimum time for which an agent has been silent, such as `7d`. For agents that never connected, the time of registration counts. `0s` selects all.
	OlderThan string `query:"older_than"`
	// Only agents on this platform, such as `ubuntu` or `windows`.
	OsPlatform string `query:"os.platform"`
	// Only agents with this version of the operating system.
	OsVersion string `query:"os.version"`
	// Only agents with this operating system, such as `Ubuntu`.
	OsName string `query:"os.name"`
	// Only agents that report to the manager with this host name.
	Manager string `query:"manager"`
	// Only agents of this version, such as `4.7.5`.
	Version string `query:"version"`
	// Only agents in this group.
	Group string `query:"group"`
	// Only agents that report to this node.
	NodeName string `query:"node_name"`
	// Only the agent with this name.
	Name string `query:"name"`
	// Only agents that last connected from this address.
	IP string `query:"ip"`
	// Only agents that were registered with this address, or with `any`.
	RegisterIP string `query:"registerIP"`
	// Only agents that have, or don't have, the current files of their groups.
	GroupConfigStatus string `query:"group_config_status"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// AddAgentParams holds the query of [Client.AddAgent].
type AddAgentParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RemoveAgentsFromGroupParams holds the query of [Client.RemoveAgentsFromGroup].
type RemoveAgentsFromGroupParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The IDs of the agents, or `all`.
	AgentsList []string `query:"agents_list"`
	// Required. The name of the group.
	GroupID string `query:"group_id"`
}

// AddAgentsToGroupParams holds the query of [Client.AddAgentsToGroup].
type AddAgentsToGroupParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Required. The name of the group.
	GroupID string `query:"group_id"`
	// Also remove the agents from all other groups.
	ForceSingleGroup bool `query:"force_single_group"`
}

// RestartGroupAgentsParams holds the query of [Client.RestartGroupAgents].
type RestartGroupAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// InsertAgentParams holds the query of [Client.InsertAgent].
type InsertAgentParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// QuickAddAgentParams holds the query of [Client.QuickAddAgent].
type QuickAddAgentParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The name of the new agent.
	AgentName string `query:"agent_name"`
}

// ListUngroupedAgentsParams holds the query of [Client.ListUngroupedAgents].
type ListUngroupedAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
}

// RestartNodeAgentsParams holds the query of [Client.RestartNodeAgents].
type RestartNodeAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListOutdatedAgentsParams holds the query of [Client.ListOutdatedAgents].
type ListOutdatedAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
}

// ReconnectAgentsParams holds the query of [Client.ReconnectAgents].
type ReconnectAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
}

// RestartAgentsParams holds the query of [Client.RestartAgents].
type RestartAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
}

// ListDistinctAgentFieldsParams holds the query of [Client.ListDistinctAgentFields].
type ListDistinctAgentFieldsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The fields to count by. The default is all fields.
	Fields []string `query:"fields"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
}

// CountAgentsParams holds the query of [Client.CountAgents].
type CountAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
}

// ListAgentPlatformsParams holds the query of [Client.ListAgentPlatforms].
type ListAgentPlatformsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetAgentSummaryParams holds the query of [Client.GetAgentSummary].
type GetAgentSummaryParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// CheckUninstallParams holds the query of [Client.CheckUninstall].
type CheckUninstallParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// UpgradeAgentsParams holds the query of [Client.UpgradeAgents].
type UpgradeAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The IDs of the agents, or `all`.
	AgentsList []string `query:"agents_list"`
	// The repository to download the packages from, as a host name and path.
	WpkRepo string `query:"wpk_repo"`
	// The version to install. The default is the manager's.
	UpgradeVersion string `query:"upgrade_version"`
	// Download the packages over HTTP instead of HTTPS.
	UseHTTP bool `query:"use_http"`
	// Also upgrade agents that have this version or a newer one.
	Force bool `query:"force"`
	// The kind of package for Linux agents whose distribution doesn't tell it, or for all with `force`.
	PackageType string `query:"package_type"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Only agents on this platform, such as `ubuntu` or `windows`.
	OsPlatform string `query:"os.platform"`
	// Only agents with this version of the operating system.
	OsVersion string `query:"os.version"`
	// Only agents with this operating system, such as `Ubuntu`.
	OsName string `query:"os.name"`
	// Only agents that report to the manager with this host name.
	Manager string `query:"manager"`
	// Only agents of this version, such as `4.7.5`.
	Version string `query:"version"`
	// Only agents in this group.
	Group string `query:"group"`
	// Only agents that report to this node.
	NodeName string `query:"node_name"`
	// Only the agent with this name.
	Name string `query:"name"`
	// Only agents that last connected from this address.
	IP string `query:"ip"`
	// Only agents that were registered with this address, or with `any`.
	RegisterIP string `query:"registerIP"`
}

// UpgradeAgentsCustomParams holds the query of [Client.UpgradeAgentsCustom].
type UpgradeAgentsCustomParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The IDs of the agents, or `all`.
	AgentsList []string `query:"agents_list"`
	// Required. The absolute path of the WPK package, below the node's home directory.
	FilePath string `query:"file_path"`
	// The script in the package that installs it. The default is `upgrade.sh`, or `upgrade.bat` on Windows.
	Installer string `query:"installer"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Only agents on this platform, such as `ubuntu` or `windows`.
	OsPlatform string `query:"os.platform"`
	// Only agents with this version of the operating system.
	OsVersion string `query:"os.version"`
	// Only agents with this operating system, such as `Ubuntu`.
	OsName string `query:"os.name"`
	// Only agents that report to the manager with this host name.
	Manager string `query:"manager"`
	// Only agents of this version, such as `4.7.5`.
	Version string `query:"version"`
	// Only agents in this group.
	Group string `query:"group"`
	// Only agents that report to this node.
	NodeName string `query:"node_name"`
	// Only the agent with this name.
	Name string `query:"name"`
	// Only agents that last connected from this address.
	IP string `query:"ip"`
	// Only agents that were registered with this address, or with `any`.
	RegisterIP string `query:"registerIP"`
}

// ListUpgradeResultsParams holds the query of [Client.ListUpgradeResults].
type ListUpgradeResultsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Only agents on this platform, such as `ubuntu` or `windows`.
	OsPlatform string `query:"os.platform"`
	// Only agents with this version of the operating system.
	OsVersion string `query:"os.version"`
	// Only agents with this operating system, such as `Ubuntu`.
	OsName string `query:"os.name"`
	// Only agents that report to the manager with this host name.
	Manager string `query:"manager"`
	// Only agents of this version, such as `4.7.5`.
	Version string `query:"version"`
	// Only agents in this group.
	Group string `query:"group"`
	// Only agents that report to this node.
	NodeName string `query:"node_name"`
	// Only the agent with this name.
	Name string `query:"name"`
	// Only agents that last connected from this address.
	IP string `query:"ip"`
	// Only agents that were registered with this address, or with `any`.
	RegisterIP string `query:"registerIP"`
}

// GetAgentConfigParams holds the query of [Client.GetAgentConfig].
type GetAgentConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetAgentDaemonStatsParams holds the query of [Client.GetAgentDaemonStats].
type GetAgentDaemonStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The daemons whose counters to return. The default is all of them.
	DaemonsList []string `query:"daemons_list"`
}

// RemoveAgentFromGroupsParams holds the query of [Client.RemoveAgentFromGroups].
type RemoveAgentFromGroupsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the groups. The default is all of them.
	GroupsList []string `query:"groups_list"`
}

// GetAgentGroupSyncParams holds the query of [Client.GetAgentGroupSync].
type GetAgentGroupSyncParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RemoveAgentFromGroupParams holds the query of [Client.RemoveAgentFromGroup].
type RemoveAgentFromGroupParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddAgentToGroupParams holds the query of [Client.AddAgentToGroup].
type AddAgentToGroupParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Also remove the agents from all other groups.
	ForceSingleGroup bool `query:"force_single_group"`
}

// GetAgentKeyParams holds the query of [Client.GetAgentKey].
type GetAgentKeyParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RestartAgentParams holds the query of [Client.RestartAgent].
type RestartAgentParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetAgentComponentStatsParams holds the query of [Client.GetAgentComponentStats].
type GetAgentComponentStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListAlertsParams holds the query of [Client.ListAlerts].
type ListAlertsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only alerts that match, such as `srcip:203.0.113.0/24 level:>=7 not user:backup`. All words and `"quoted phrases"` must occur, as whole words; `*` stands for any text. `field:value` takes any field, and networks and ranges such as `7..11`. Combine conditions with `or`, `not` and brackets. For a mistake the status is 400, and `mistake` has its place.
	Query string `query:"query"`
	// The start of the period: a time before now such as `90m` or `7d`, a date, a time such as `2026-05-14T09:30Z`, or `all`. Without an offset it is in UTC. The default is 24 hours before the end.
	Since string `query:"since"`
	// The end of the period, in the forms of `since`. A date includes that day.
	Until string `query:"until"`
	// Search the archived events instead of the alerts.
	Archives bool `query:"archives"`
	// Only the alerts in this state of the inbox. `open` includes `taken`. Unlike no value, `all` gives each group its member `inbox`.
	State string `query:"state"`
	// The maximum number of alerts on this page.
	Limit int `query:"limit"`
	// The `cursor` of the previous page. Repeat `query`, `since`, `until` and `archives` unchanged. A relative period such as `24h` stays what it was for the first page.
	Cursor string `query:"cursor"`
	// Answer after about a second, even if the search isn't done. The answer then has no results, and `done` is false. Repeat the request at once with its `now`; a search stops when nobody repeats it.
	Progress bool `query:"progress"`
	// The `now` of an earlier answer. It continues that search, and is the time from which `24h` counts back.
	Now string `query:"now"`
}

// CountAlertsParams holds the query of [Client.CountAlerts].
type CountAlertsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only alerts that match, such as `srcip:203.0.113.0/24 level:>=7 not user:backup`. All words and `"quoted phrases"` must occur, as whole words; `*` stands for any text. `field:value` takes any field, and networks and ranges such as `7..11`. Combine conditions with `or`, `not` and brackets. For a mistake the status is 400, and `mistake` has its place.
	Query string `query:"query"`
	// The start of the period: a time before now such as `90m` or `7d`, a date, a time such as `2026-05-14T09:30Z`, or `all`. Without an offset it is in UTC. The default is 24 hours before the end.
	Since string `query:"since"`
	// The end of the period, in the forms of `since`. A date includes that day.
	Until string `query:"until"`
	// Search the archived events instead of the alerts.
	Archives bool `query:"archives"`
	// Only the alerts in this state of the inbox. `open` includes `taken`. Unlike no value, `all` gives each group its member `inbox`.
	State string `query:"state"`
	// The maximum number of intervals.
	Intervals *int `query:"intervals"`
	// Answer after about a second, even if the search isn't done. The answer then has no results, and `done` is false. Repeat the request at once with its `now`; a search stops when nobody repeats it.
	Progress bool `query:"progress"`
	// The `now` of an earlier answer. It continues that search, and is the time from which `24h` counts back.
	Now string `query:"now"`
}

// FollowAlertsParams holds the query of [Client.FollowAlerts].
type FollowAlertsParams struct {
	// Only alerts that match, such as `srcip:203.0.113.0/24 level:>=7 not user:backup`. All words and `"quoted phrases"` must occur, as whole words; `*` stands for any text. `field:value` takes any field, and networks and ranges such as `7..11`. Combine conditions with `or`, `not` and brackets. For a mistake the status is 400, and `mistake` has its place.
	Query string `query:"query"`
	// Where to begin without a cursor, such as `10m` or `2026-05-14T09:30Z`. The default is the present.
	Since string `query:"since"`
	// Search the archived events instead of the alerts.
	Archives bool `query:"archives"`
	// The maximum number of alerts from each node.
	Limit int `query:"limit"`
	// The `cursor` of the previous answer. Repeat `query` and `archives` unchanged.
	Cursor string `query:"cursor"`
	// How many seconds to wait for an alert if there is none yet.
	Wait *int `query:"wait"`
}

// GroupAlertsParams holds the query of [Client.GroupAlerts].
type GroupAlertsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only alerts that match, such as `srcip:203.0.113.0/24 level:>=7 not user:backup`. All words and `"quoted phrases"` must occur, as whole words; `*` stands for any text. `field:value` takes any field, and networks and ranges such as `7..11`. Combine conditions with `or`, `not` and brackets. For a mistake the status is 400, and `mistake` has its place.
	Query string `query:"query"`
	// The start of the period: a time before now such as `90m` or `7d`, a date, a time such as `2026-05-14T09:30Z`, or `all`. Without an offset it is in UTC. The default is 24 hours before the end.
	Since string `query:"since"`
	// The end of the period, in the forms of `since`. A date includes that day.
	Until string `query:"until"`
	// Search the archived events instead of the alerts.
	Archives bool `query:"archives"`
	// Only the alerts in this state of the inbox. `open` includes `taken`. Unlike no value, `all` gives each group its member `inbox`.
	State string `query:"state"`
	// The maximum number of groups, or of values of each field.
	Limit int `query:"limit"`
	// Answer after about a second, even if the search isn't done. The answer then has no results, and `done` is false. Repeat the request at once with its `now`; a search stops when nobody repeats it.
	Progress bool `query:"progress"`
	// The `now` of an earlier answer. It continues that search, and is the time from which `24h` counts back.
	Now string `query:"now"`
}

// ListInboxParams holds the query of [Client.ListInbox].
type ListInboxParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only alerts that match, such as `srcip:203.0.113.0/24 level:>=7 not user:backup`. All words and `"quoted phrases"` must occur, as whole words; `*` stands for any text. `field:value` takes any field, and networks and ranges such as `7..11`. Combine conditions with `or`, `not` and brackets. For a mistake the status is 400, and `mistake` has its place.
	Query string `query:"query"`
	// The start of the period: a time before now such as `90m` or `7d`, a date, a time such as `2026-05-14T09:30Z`, or `all`. Without an offset it is in UTC. The default is 24 hours before the end.
	Since string `query:"since"`
	// The end of the period, in the forms of `since`. A date includes that day.
	Until string `query:"until"`
	// Only the alerts in this state of the inbox. `open` includes `taken`. Unlike no value, `all` gives each group its member `inbox`.
	State string `query:"state"`
	// The maximum number of rows. Rows with a high alert are listed even beyond it.
	Limit int `query:"limit"`
	// Answer after about a second, even if the search isn't done. The answer then has no results, and `done` is false. Repeat the request at once with its `now`; a search stops when nobody repeats it.
	Progress bool `query:"progress"`
	// The `now` of an earlier answer. It continues that search, and is the time from which `24h` counts back.
	Now string `query:"now"`
}

// TriageAlertsParams holds the query of [Client.TriageAlerts].
type TriageAlertsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListInboxHistoryParams holds the query of [Client.ListInboxHistory].
type ListInboxHistoryParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of entries to skip.
	Offset int `query:"offset"`
	// The most entries to return.
	Limit int `query:"limit"`
	// Only actions from this time on, such as `7d` or `2026-05-14T09:30Z`.
	Since string `query:"since"`
	// Only actions before this time. A date includes that day.
	Until string `query:"until"`
	// Only for the agents that are in this group.
	Group string `query:"group"`
	// Only for the agent with this ID, or the agent or device with this name.
	Agent string `query:"agent"`
	// Only for this rule.
	RuleID *int `query:"rule_id"`
	// Only the actions of this user.
	User string `query:"user"`
	// Only this action.
	Action string `query:"action"`
}

// ListTopAlertValuesParams holds the query of [Client.ListTopAlertValues].
type ListTopAlertValuesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only alerts that match, such as `srcip:203.0.113.0/24 level:>=7 not user:backup`. All words and `"quoted phrases"` must occur, as whole words; `*` stands for any text. `field:value` takes any field, and networks and ranges such as `7..11`. Combine conditions with `or`, `not` and brackets. For a mistake the status is 400, and `mistake` has its place.
	Query string `query:"query"`
	// The start of the period: a time before now such as `90m` or `7d`, a date, a time such as `2026-05-14T09:30Z`, or `all`. Without an offset it is in UTC. The default is 24 hours before the end.
	Since string `query:"since"`
	// The end of the period, in the forms of `since`. A date includes that day.
	Until string `query:"until"`
	// Search the archived events instead of the alerts.
	Archives bool `query:"archives"`
	// Only the alerts in this state of the inbox. `open` includes `taken`. Unlike no value, `all` gives each group its member `inbox`.
	State string `query:"state"`
	// At most 8 fields, such as `srcip`, `agent` or `data.url`. The default is `rule`.
	Fields []string `query:"fields"`
	// The maximum number of groups, or of values of each field.
	Limit int `query:"limit"`
	// Answer after about a second, even if the search isn't done. The answer then has no results, and `done` is false. Repeat the request at once with its `now`; a search stops when nobody repeats it.
	Progress bool `query:"progress"`
	// The `now` of an earlier answer. It continues that search, and is the time from which `24h` counts back.
	Now string `query:"now"`
}

// GetAlertParams holds the query of [Client.GetAlert].
type GetAlertParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Look for an `id` among the archived events instead of the alerts.
	Archives bool `query:"archives"`
}

// ListBlocksParams holds the query of [Client.ListBlocks].
type ListBlocksParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// Only the blocks of this address.
	IP string `query:"ip"`
	// Only the blocks that haven't ended.
	Active bool `query:"active"`
}

// AddBlockParams holds the query of [Client.AddBlock].
type AddBlockParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// LiftBlockParams holds the query of [Client.LiftBlock].
type LiftBlockParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetBlockParams holds the query of [Client.GetBlock].
type GetBlockParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetChecklistParams holds the query of [Client.GetChecklist].
type GetChecklistParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RestoreChecklistItemParams holds the query of [Client.RestoreChecklistItem].
type RestoreChecklistItemParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The name of an item of the checklist.
	Item string `query:"item"`
}

// DismissChecklistItemParams holds the query of [Client.DismissChecklistItem].
type DismissChecklistItemParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The name of an item of the checklist.
	Item string `query:"item"`
}

// ListCiscatResultsParams holds the query of [Client.ListCiscatResults].
type ListCiscatResultsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only scans of this benchmark.
	Benchmark string `query:"benchmark"`
	// Only scans with this profile.
	Profile string `query:"profile"`
	// Only scans with this number of passed checks.
	Pass *int `query:"pass"`
	// Only scans with this number of failed checks.
	Fail *int `query:"fail"`
	// Only scans with this number of checks that ended in an error.
	Error *int `query:"error"`
	// Only scans with this number of skipped checks.
	Notchecked *int `query:"notchecked"`
	// Only scans with this number of checks without a result.
	Unknown *int `query:"unknown"`
	// Only scans with this score.
	Score *int `query:"score"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
}

// ReloadNodesParams holds the query of [Client.ReloadNodes].
type ReloadNodesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the nodes. The default is all connected nodes.
	NodesList []string `query:"nodes_list"`
}

// ListAPIConfigsParams holds the query of [Client.ListAPIConfigs].
type ListAPIConfigsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the nodes. The default is all connected nodes.
	NodesList []string `query:"nodes_list"`
}

// ValidateNodeConfigsParams holds the query of [Client.ValidateNodeConfigs].
type ValidateNodeConfigsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the nodes. The default is all connected nodes.
	NodesList []string `query:"nodes_list"`
}

// GetClusterHealthParams holds the query of [Client.GetClusterHealth].
type GetClusterHealthParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the nodes. The default is all connected nodes.
	NodesList []string `query:"nodes_list"`
}

// GetLocalClusterConfigParams holds the query of [Client.GetLocalClusterConfig].
type GetLocalClusterConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetLocalNodeParams holds the query of [Client.GetLocalNode].
type GetLocalNodeParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListNodesParams holds the query of [Client.ListNodes].
type ListNodesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only nodes with this role.
	Type string `query:"type"`
	// The names of the nodes. The default is all connected nodes.
	NodesList []string `query:"nodes_list"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// RestartNodesParams holds the query of [Client.RestartNodes].
type RestartNodesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the nodes. The default is all connected nodes.
	NodesList []string `query:"nodes_list"`
}

// GetRulesetSyncParams holds the query of [Client.GetRulesetSync].
type GetRulesetSyncParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the nodes. The default is all connected nodes.
	NodesList []string `query:"nodes_list"`
}

// GetClusterStatusParams holds the query of [Client.GetClusterStatus].
type GetClusterStatusParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeConfigParams holds the query of [Client.GetNodeConfig].
type GetNodeConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only this section of the file.
	Section string `query:"section"`
	// Only this option of the section. It has no effect without `section`.
	Field string `query:"field"`
}

// PutNodeConfigParams holds the query of [Client.PutNodeConfig].
type PutNodeConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeActiveConfigParams holds the query of [Client.GetNodeActiveConfig].
type GetNodeActiveConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeDaemonStatsParams holds the query of [Client.GetNodeDaemonStats].
type GetNodeDaemonStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The daemons whose counters to return. The default is all of them.
	DaemonsList []string `query:"daemons_list"`
}

// GetNodeInfoParams holds the query of [Client.GetNodeInfo].
type GetNodeInfoParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListNodeLogsParams holds the query of [Client.ListNodeLogs].
type ListNodeLogsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of entries to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only entries with this tag, such as `wazuh-remoted`.
	Tag string `query:"tag"`
	// Only entries of this level.
	Level string `query:"level"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetNodeLogSummaryParams holds the query of [Client.GetNodeLogSummary].
type GetNodeLogSummaryParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeStatsParams holds the query of [Client.GetNodeStats].
type GetNodeStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The day, such as `2024-03-01`. The default is today.
	Date string `query:"date"`
}

// GetNodeAnalysisdStatsParams holds the query of [Client.GetNodeAnalysisdStats].
type GetNodeAnalysisdStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeHourlyStatsParams holds the query of [Client.GetNodeHourlyStats].
type GetNodeHourlyStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeRemotedStatsParams holds the query of [Client.GetNodeRemotedStats].
type GetNodeRemotedStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeWeeklyStatsParams holds the query of [Client.GetNodeWeeklyStats].
type GetNodeWeeklyStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetNodeStatusParams holds the query of [Client.GetNodeStatus].
type GetNodeStatusParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetCommandReportParams holds the query of [Client.GetCommandReport].
type GetCommandReportParams struct {
	// The argument of the command, without its secret.
	Request string `query:"request"`
	// Ask the node that receives the request, and not the master.
	Local bool `query:"local"`
}

// RunCommandParams holds the query of [Client.RunCommand].
type RunCommandParams struct {
	// The argument of the command, without its secret.
	Request string `query:"request"`
}

// GetCoverageParams holds the query of [Client.GetCoverage].
type GetCoverageParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only this agent, by ID or else by name.
	Agent string `query:"agent"`
	// List only the hosts on which this kind applies, but isn't covered.
	Lacks string `query:"lacks"`
}

// RevokeKindParams holds the query of [Client.RevokeKind].
type RevokeKindParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The group of agents.
	Group string `query:"group"`
	// Required. The kind of events.
	Kind string `query:"kind"`
}

// ListAcceptedKindsParams holds the query of [Client.ListAcceptedKinds].
type ListAcceptedKindsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AcceptKindParams holds the query of [Client.AcceptKind].
type AcceptKindParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The group of agents.
	Group string `query:"group"`
	// Required. The kind of events.
	Kind string `query:"kind"`
}

// ListCoverageRulesParams holds the query of [Client.ListCoverageRules].
type ListCoverageRulesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only the rules for this kind of events.
	Kind string `query:"kind"`
	// Only the rules for this platform. An agent's own platform takes precedence.
	Platform string `query:"platform"`
	// Only this agent, by ID or else by name.
	Agent string `query:"agent"`
}

// ListDecodersParams holds the query of [Client.ListDecoders].
type ListDecodersParams struct {
	// Only the decoders with these names.
	DecoderNames []string `query:"decoder_names"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Only items from the files with these names.
	Filename []string `query:"filename"`
	// Only items from this directory, relative to the home directory, such as `etc/rules`.
	RelativeDirname string `query:"relative_dirname"`
	// Only items from files that are enabled, or from files that `ossec.conf` excludes.
	Status string `query:"status"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListDecoderFilesParams holds the query of [Client.ListDecoderFiles].
type ListDecoderFilesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only the files with these names.
	Filename []string `query:"filename"`
	// Only items from this directory, relative to the home directory, such as `etc/rules`.
	RelativeDirname string `query:"relative_dirname"`
	// Only items from files that are enabled, or from files that `ossec.conf` excludes.
	Status string `query:"status"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// DeleteDecoderFileParams holds the query of [Client.DeleteDecoderFile].
type DeleteDecoderFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The directory of the file, relative to the home directory.
	RelativeDirname string `query:"relative_dirname"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// GetDecoderFileParams holds the query of [Client.GetDecoderFile].
type GetDecoderFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The directory of the file, relative to the home directory.
	RelativeDirname string `query:"relative_dirname"`
}

// PutDecoderFileParams holds the query of [Client.PutDecoderFile].
type PutDecoderFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Replace an existing file, which also needs the permission to delete it. Otherwise an existing file is a failed item with error 1905.
	Overwrite bool `query:"overwrite"`
	// The directory of the file, relative to the home directory.
	RelativeDirname string `query:"relative_dirname"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// ListParentDecodersParams holds the query of [Client.ListParentDecoders].
type ListParentDecodersParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
}

// RemoveDestinationParams holds the query of [Client.RemoveDestination].
type RemoveDestinationParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The destination's name or id.
	Name string `query:"name"`
	// Remove the destination even if that discards queued alerts.
	DiscardQueue bool `query:"discard_queue"`
}

// ListDestinationsParams holds the query of [Client.ListDestinations].
type ListDestinationsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddDestinationParams holds the query of [Client.AddDestination].
type AddDestinationParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// EditDestinationParams holds the query of [Client.EditDestination].
type EditDestinationParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// TestDestinationParams holds the query of [Client.TestDestination].
type TestDestinationParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// IngestEventsParams holds the query of [Client.IngestEvents].
type IngestEventsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListAllCiscatResultsParams holds the query of [Client.ListAllCiscatResults].
type ListAllCiscatResultsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only scans of this benchmark.
	Benchmark string `query:"benchmark"`
	// Only scans with this profile.
	Profile string `query:"profile"`
	// Only scans with this number of passed checks.
	Pass *int `query:"pass"`
	// Only scans with this number of failed checks.
	Fail *int `query:"fail"`
	// Only scans with this number of checks that ended in an error.
	Error *int `query:"error"`
	// Only scans with this number of skipped checks.
	Notchecked *int `query:"notchecked"`
	// Only scans with this number of checks without a result.
	Unknown *int `query:"unknown"`
	// Only scans with this score.
	Score *int `query:"score"`
}

// ClearAllRootcheckParams holds the query of [Client.ClearAllRootcheck].
type ClearAllRootcheckParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The IDs of the agents, or `all`.
	AgentsList []string `query:"agents_list"`
}

// ClearAllSyscheckParams holds the query of [Client.ClearAllSyscheck].
type ClearAllSyscheckParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The IDs of the agents, or `all`.
	AgentsList []string `query:"agents_list"`
}

// ListAllHardwareParams holds the query of [Client.ListAllHardware].
type ListAllHardwareParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only agents with this much free memory, in KiB.
	RAMFree *int `query:"ram.free"`
	// Only agents with this much memory, in KiB.
	RAMTotal *int `query:"ram.total"`
	// Only agents with this number of processor cores.
	CPUCores *int `query:"cpu.cores"`
	// Only agents with this clock rate, in MHz.
	CPUMhz float64 `query:"cpu.mhz"`
	// Only agents with this processor model.
	CPUName string `query:"cpu.name"`
	// Only agents whose main board has this serial number.
	BoardSerial string `query:"board_serial"`
}

// ListAllHotfixesParams holds the query of [Client.ListAllHotfixes].
type ListAllHotfixesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only the update with this name, such as `KB5034441`.
	Hotfix string `query:"hotfix"`
}

// ListAllAddressesParams holds the query of [Client.ListAllAddresses].
type ListAllAddressesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only addresses of this protocol: `ipv4` or `ipv6`.
	Proto string `query:"proto"`
	// Only entries with this address.
	Address string `query:"address"`
	// Only entries with this broadcast address.
	Broadcast string `query:"broadcast"`
	// Only entries with this network mask.
	Netmask string `query:"netmask"`
}

// ListAllInterfacesParams holds the query of [Client.ListAllInterfaces].
type ListAllInterfacesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only interfaces with this name.
	Name string `query:"name"`
	// Only interfaces of this network adapter.
	Adapter string `query:"adapter"`
	// Only interfaces of this type, such as `ethernet`.
	Type string `query:"type"`
	// Only interfaces in this state, such as `up`.
	State string `query:"state"`
	// Only interfaces with this maximum transmission unit.
	MTU *int `query:"mtu"`
	// Only interfaces that have sent this number of packets.
	TxPackets *int `query:"tx.packets"`
	// Only interfaces that have received this number of packets.
	RxPackets *int `query:"rx.packets"`
	// Only interfaces that have sent this number of bytes.
	TxBytes *int `query:"tx.bytes"`
	// Only interfaces that have received this number of bytes.
	RxBytes *int `query:"rx.bytes"`
	// Only interfaces with this number of send errors.
	TxErrors *int `query:"tx.errors"`
	// Only interfaces with this number of receive errors.
	RxErrors *int `query:"rx.errors"`
	// Only interfaces that have dropped this number of outgoing packets.
	TxDropped *int `query:"tx.dropped"`
	// Only interfaces that have dropped this number of incoming packets.
	RxDropped *int `query:"rx.dropped"`
}

// ListAllRoutesParams holds the query of [Client.ListAllRoutes].
type ListAllRoutesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only entries of the interface with this name.
	Iface string `query:"iface"`
	// Only entries for this protocol: `ipv4` or `ipv6`.
	Type string `query:"type"`
	// Only entries with this gateway.
	Gateway string `query:"gateway"`
	// Only entries with this DHCP state.
	DHCP string `query:"dhcp"`
}

// ListAllOperatingSystemsParams holds the query of [Client.ListAllOperatingSystems].
type ListAllOperatingSystemsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only agents with this operating system, such as `Ubuntu`.
	OsName string `query:"os.name"`
	// Only items for this processor architecture, such as `x86_64`.
	Architecture string `query:"architecture"`
	// Only agents with this version of the operating system.
	OsVersion string `query:"os.version"`
	// Only systems with this kernel build.
	Version string `query:"version"`
	// Only systems with this kernel release.
	Release string `query:"release"`
}

// ListAllPackagesParams holds the query of [Client.ListAllPackages].
type ListAllPackagesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only packages from this vendor.
	Vendor string `query:"vendor"`
	// Only packages with this name.
	Name string `query:"name"`
	// Only items for this processor architecture, such as `x86_64`.
	Architecture string `query:"architecture"`
	// Only packages in this format, such as `deb` or `rpm`.
	Format string `query:"format"`
	// Only packages of this version.
	Version string `query:"version"`
}

// ListAllPortsParams holds the query of [Client.ListAllPorts].
type ListAllPortsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items of the process with this ID.
	PID string `query:"pid"`
	// Only sockets of this protocol, such as `tcp` or `udp6`.
	Protocol string `query:"protocol"`
	// Only sockets with this local address.
	LocalIP string `query:"local.ip"`
	// Only sockets with this local port.
	LocalPort string `query:"local.port"`
	// Only sockets with this remote address.
	RemoteIP string `query:"remote.ip"`
	// Only sockets with a send queue of this length.
	TxQueue string `query:"tx_queue"`
	// Only sockets in this state, such as `listening`.
	State string `query:"state"`
	// Only sockets of the process with this name.
	Process string `query:"process"`
}

// ListAllProcessesParams holds the query of [Client.ListAllProcesses].
type ListAllProcessesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items of the process with this ID.
	PID string `query:"pid"`
	// Only processes in this state, such as `S`.
	State string `query:"state"`
	// Only the children of the process with this ID.
	Ppid string `query:"ppid"`
	// Only processes with this effective group.
	Egroup string `query:"egroup"`
	// Only processes with this effective user.
	Euser string `query:"euser"`
	// Only processes with this file system group.
	Fgroup string `query:"fgroup"`
	// Only processes with this name.
	Name string `query:"name"`
	// Only processes with this number of threads.
	Nlwp string `query:"nlwp"`
	// Only processes in this process group.
	Pgrp string `query:"pgrp"`
	// Only processes with this scheduling priority.
	Priority string `query:"priority"`
	// Only processes with this real group.
	Rgroup string `query:"rgroup"`
	// Only processes with this real user.
	Ruser string `query:"ruser"`
	// Only processes with this saved group.
	Sgroup string `query:"sgroup"`
	// Only processes with this saved user.
	Suser string `query:"suser"`
}

// CheckFileTextParams holds the query of [Client.CheckFileText].
type CheckFileTextParams struct {
	// Required. A path such as `etc/rules/local_rules.xml`, `etc/lists/users` or `etc/shared/web/agent.conf`.
	Path string `query:"path"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// DeleteFileTextParams holds the query of [Client.DeleteFileText].
type DeleteFileTextParams struct {
	// Required. A path such as `etc/rules/local_rules.xml`, `etc/lists/users` or `etc/shared/web/agent.conf`.
	Path string `query:"path"`
	// Required. The version that the change is based on: the file's SHA-256 in hexadecimal, or `none` for a new file.
	Version string `query:"version"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetFileTextParams holds the query of [Client.GetFileText].
type GetFileTextParams struct {
	// Required. A path such as `etc/rules/local_rules.xml`, `etc/lists/users` or `etc/shared/web/agent.conf`.
	Path string `query:"path"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// PutFileTextParams holds the query of [Client.PutFileText].
type PutFileTextParams struct {
	// Required. A path such as `etc/rules/local_rules.xml`, `etc/lists/users` or `etc/shared/web/agent.conf`.
	Path string `query:"path"`
	// Required. The version that the change is based on: the file's SHA-256 in hexadecimal, or `none` for a new file.
	Version string `query:"version"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListFleetChecksParams holds the query of [Client.ListFleetChecks].
type ListFleetChecksParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// A policy's ID.
	Policy string `query:"policy"`
	// A check's ID.
	Check *int `query:"check"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListCheckAgentsParams holds the query of [Client.ListCheckAgents].
type ListCheckAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// A policy's ID.
	Policy string `query:"policy"`
	// A check's ID.
	Check *int `query:"check"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListFleetPackagesParams holds the query of [Client.ListFleetPackages].
type ListFleetPackagesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListPackageAgentsParams holds the query of [Client.ListPackageAgents].
type ListPackageAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListFleetPortsParams holds the query of [Client.ListFleetPorts].
type ListFleetPortsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// Only this port.
	Port *int `query:"port"`
	// Only `tcp` or only `udp`, each with IPv4 and IPv6.
	Protocol string `query:"protocol"`
	// A program's whole name, in any case.
	Process string `query:"process"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListPortAgentsParams holds the query of [Client.ListPortAgents].
type ListPortAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// Only this port.
	Port *int `query:"port"`
	// Only `tcp` or only `udp`, each with IPv4 and IPv6.
	Protocol string `query:"protocol"`
	// A program's whole name, in any case.
	Process string `query:"process"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListFleetSystemsParams holds the query of [Client.ListFleetSystems].
type ListFleetSystemsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListSystemAgentsParams holds the query of [Client.ListSystemAgents].
type ListSystemAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// DeleteGroupsParams holds the query of [Client.DeleteGroups].
type DeleteGroupsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The names of the groups, or `all`.
	GroupsList []string `query:"groups_list"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// ListGroupsParams holds the query of [Client.ListGroups].
type ListGroupsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The names of the groups. The default is all of them.
	GroupsList []string `query:"groups_list"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The algorithm for the checksums. The default is `md5`.
	Hash string `query:"hash"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// CreateGroupParams holds the query of [Client.CreateGroup].
type CreateGroupParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// ListGroupAgentsParams holds the query of [Client.ListGroupAgents].
type ListGroupAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only agents in these connection states.
	Status []string `query:"status"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetGroupConfigParams holds the query of [Client.GetGroupConfig].
type GetGroupConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
}

// PutGroupConfigParams holds the query of [Client.PutGroupConfig].
type PutGroupConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// UnsetGroupEphemeralParams holds the query of [Client.UnsetGroupEphemeral].
type UnsetGroupEphemeralParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// SetGroupEphemeralParams holds the query of [Client.SetGroupEphemeral].
type SetGroupEphemeralParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
	// Required. How long an agent may be disconnected, such as `30m`, `12h` or `7d`. At most `365d`.
	RemoveAfter string `query:"remove_after"`
}

// ListGroupFilesParams holds the query of [Client.ListGroupFiles].
type ListGroupFilesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The algorithm for the checksums. The default is `md5`.
	Hash string `query:"hash"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetGroupFileParams holds the query of [Client.GetGroupFile].
type GetGroupFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The parser for the file. By default, the file's name selects it.
	Type []string `query:"type"`
}

// GetGroupFileJSONParams holds the query of [Client.GetGroupFileJSON].
type GetGroupFileJSONParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The parser for the file. By default, the file's name selects it.
	Type []string `query:"type"`
}

// GetGroupFileXMLParams holds the query of [Client.GetGroupFileXML].
type GetGroupFileXMLParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The parser for the file. By default, the file's name selects it.
	Type []string `query:"type"`
}

// ListListsParams holds the query of [Client.ListLists].
type ListListsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only items from this directory, relative to the home directory, such as `etc/rules`.
	RelativeDirname string `query:"relative_dirname"`
	// Only items from the files with these names.
	Filename []string `query:"filename"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListListFilesParams holds the query of [Client.ListListFiles].
type ListListFilesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only items from this directory, relative to the home directory, such as `etc/rules`.
	RelativeDirname string `query:"relative_dirname"`
	// Only items from the files with these names.
	Filename []string `query:"filename"`
}

// DeleteListFileParams holds the query of [Client.DeleteListFile].
type DeleteListFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// GetListFileParams holds the query of [Client.GetListFile].
type GetListFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// PutListFileParams holds the query of [Client.PutListFile].
type PutListFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Replace an existing file, which also needs the permission to delete it. Otherwise an existing file is a failed item with error 1905.
	Overwrite bool `query:"overwrite"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// RunLogtestParams holds the query of [Client.RunLogtest].
type RunLogtestParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// EndLogtestSessionParams holds the query of [Client.EndLogtestSession].
type EndLogtestSessionParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ReloadManagerParams holds the query of [Client.ReloadManager].
type ReloadManagerParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetAPIConfigParams holds the query of [Client.GetAPIConfig].
type GetAPIConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerConfigParams holds the query of [Client.GetManagerConfig].
type GetManagerConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only this section of the file.
	Section string `query:"section"`
	// Only this option of the section. It has no effect without `section`.
	Field string `query:"field"`
	// Return repeated directories of the section `ruleset` only once.
	Distinct bool `query:"distinct"`
}

// PutManagerConfigParams holds the query of [Client.PutManagerConfig].
type PutManagerConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ValidateManagerConfigParams holds the query of [Client.ValidateManagerConfig].
type ValidateManagerConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerActiveConfigParams holds the query of [Client.GetManagerActiveConfig].
type GetManagerActiveConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerDaemonStatsParams holds the query of [Client.GetManagerDaemonStats].
type GetManagerDaemonStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The daemons whose counters to return. The default is all of them.
	DaemonsList []string `query:"daemons_list"`
}

// GetManagerInfoParams holds the query of [Client.GetManagerInfo].
type GetManagerInfoParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListManagerLogsParams holds the query of [Client.ListManagerLogs].
type ListManagerLogsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of entries to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only entries with this tag, such as `wazuh-remoted`.
	Tag string `query:"tag"`
	// Only entries of this level.
	Level string `query:"level"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetManagerLogSummaryParams holds the query of [Client.GetManagerLogSummary].
type GetManagerLogSummaryParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RestartManagerParams holds the query of [Client.RestartManager].
type RestartManagerParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerStatsParams holds the query of [Client.GetManagerStats].
type GetManagerStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The day, such as `2024-03-01`. The default is today.
	Date string `query:"date"`
}

// GetManagerAnalysisdStatsParams holds the query of [Client.GetManagerAnalysisdStats].
type GetManagerAnalysisdStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerHourlyStatsParams holds the query of [Client.GetManagerHourlyStats].
type GetManagerHourlyStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerRemotedStatsParams holds the query of [Client.GetManagerRemotedStats].
type GetManagerRemotedStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerWeeklyStatsParams holds the query of [Client.GetManagerWeeklyStats].
type GetManagerWeeklyStatsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetManagerStatusParams holds the query of [Client.GetManagerStatus].
type GetManagerStatusParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// CheckVersionParams holds the query of [Client.CheckVersion].
type CheckVersionParams struct {
	// Has no effect, as in Wazuh when its check for updates is off.
	ForceQuery bool `query:"force_query"`
}

// ListMitreGroupsParams holds the query of [Client.ListMitreGroups].
type ListMitreGroupsParams struct {
	// Only the groups with these IDs.
	GroupIds []string `query:"group_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetMitreMetadataParams holds the query of [Client.GetMitreMetadata].
type GetMitreMetadataParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListMitreMitigationsParams holds the query of [Client.ListMitreMitigations].
type ListMitreMitigationsParams struct {
	// Only the mitigations with these IDs.
	MitigationIds []string `query:"mitigation_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListMitreReferencesParams holds the query of [Client.ListMitreReferences].
type ListMitreReferencesParams struct {
	// Only the references of the objects with these IDs.
	ReferenceIds []string `query:"reference_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
}

// ListMitreSoftwareParams holds the query of [Client.ListMitreSoftware].
type ListMitreSoftwareParams struct {
	// Only the software with these IDs.
	SoftwareIds []string `query:"software_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListMitreTacticsParams holds the query of [Client.ListMitreTactics].
type ListMitreTacticsParams struct {
	// Only the tactics with these IDs.
	TacticIds []string `query:"tactic_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListMitreTechniquesParams holds the query of [Client.ListMitreTechniques].
type ListMitreTechniquesParams struct {
	// Only the techniques with these IDs.
	TechniqueIds []string `query:"technique_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetAgentOverviewParams holds the query of [Client.GetAgentOverview].
type GetAgentOverviewParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetPostureParams holds the query of [Client.GetPosture].
type GetPostureParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RunRootcheckParams holds the query of [Client.RunRootcheck].
type RunRootcheckParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
}

// ClearRootcheckParams holds the query of [Client.ClearRootcheck].
type ClearRootcheckParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListRootcheckFindingsParams holds the query of [Client.ListRootcheckFindings].
type ListRootcheckFindingsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
	// Only findings that are `outstanding` or `solved`, or `all`.
	Status string `query:"status"`
	// Only items that cover this PCI DSS requirement.
	PciDss string `query:"pci_dss"`
	// Only findings that cover this CIS requirement.
	Cis string `query:"cis"`
}

// GetRootcheckLastScanParams holds the query of [Client.GetRootcheckLastScan].
type GetRootcheckLastScanParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListRulesParams holds the query of [Client.ListRules].
type ListRulesParams struct {
	// Only the rules with these IDs.
	RuleIds []int `query:"rule_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Only items from files that are enabled, or from files that `ossec.conf` excludes.
	Status string `query:"status"`
	// Only rules in this rule group.
	Group string `query:"group"`
	// Only rules of this level or range of levels, such as `7` or `10-15`.
	Level string `query:"level"`
	// Only items from the files with these names.
	Filename []string `query:"filename"`
	// Only items from this directory, relative to the home directory, such as `etc/rules`.
	RelativeDirname string `query:"relative_dirname"`
	// Only items that cover this PCI DSS requirement.
	PciDss string `query:"pci_dss"`
	// Only rules that cover this GDPR requirement.
	Gdpr string `query:"gdpr"`
	// Only rules that cover this GPG 13 requirement.
	Gpg13 string `query:"gpg13"`
	// Only rules that cover this HIPAA requirement.
	Hipaa string `query:"hipaa"`
	// Only rules that cover this NIST 800-53 control.
	Nist80053 string `query:"nist-800-53"`
	// Only rules that cover this Trust Services criterion.
	Tsc string `query:"tsc"`
	// Only rules that name this ATT&CK technique, such as `T1110`.
	Mitre string `query:"mitre"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListRuleFilesParams holds the query of [Client.ListRuleFiles].
type ListRuleFilesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// Only items from this directory, relative to the home directory, such as `etc/rules`.
	RelativeDirname string `query:"relative_dirname"`
	// Only the files with these names.
	Filename []string `query:"filename"`
	// Only items from files that are enabled, or from files that `ossec.conf` excludes.
	Status string `query:"status"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// DeleteRuleFileParams holds the query of [Client.DeleteRuleFile].
type DeleteRuleFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The directory of the file, relative to the home directory.
	RelativeDirname string `query:"relative_dirname"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// GetRuleFileParams holds the query of [Client.GetRuleFile].
type GetRuleFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The directory of the file, relative to the home directory.
	RelativeDirname string `query:"relative_dirname"`
}

// PutRuleFileParams holds the query of [Client.PutRuleFile].
type PutRuleFileParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Replace an existing file, which also needs the permission to delete it. Otherwise an existing file is a failed item with error 1905.
	Overwrite bool `query:"overwrite"`
	// The directory of the file, relative to the home directory.
	RelativeDirname string `query:"relative_dirname"`
	// Answer only when every node has the change. The answer then has `data.nodes`, with the outcome for each node. Wazuh doesn't have this parameter.
	WaitForSync bool `query:"wait_for_sync"`
}

// ListRuleGroupsParams holds the query of [Client.ListRuleGroups].
type ListRuleGroupsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
}

// ListRuleRequirementsParams holds the query of [Client.ListRuleRequirements].
type ListRuleRequirementsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
}

// ListSCAPoliciesParams holds the query of [Client.ListSCAPolicies].
type ListSCAPoliciesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only the policy with this name.
	Name string `query:"name"`
	// Only items with this description.
	Description string `query:"description"`
	// Only items with these references.
	References string `query:"references"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListSCAChecksParams holds the query of [Client.ListSCAChecks].
type ListSCAChecksParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only checks with this title.
	Title string `query:"title"`
	// Only items with this description.
	Description string `query:"description"`
	// Only checks with this rationale.
	Rationale string `query:"rationale"`
	// Only checks with this remediation.
	Remediation string `query:"remediation"`
	// Only checks that run this command.
	Command string `query:"command"`
	// Only checks that give this reason for not applying.
	Reason string `query:"reason"`
	// Only checks that examine this file.
	File string `query:"file"`
	// Only checks that look for this process.
	Process string `query:"process"`
	// Only checks that examine this directory.
	Directory string `query:"directory"`
	// Only checks that examine this registry key.
	Registry string `query:"registry"`
	// Only items with these references.
	References string `query:"references"`
	// Only checks with this result: `passed`, `failed` or `not applicable`.
	Result string `query:"result"`
	// Only checks that combine their rules in this way: `all`, `any` or `none`.
	Condition string `query:"condition"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListActionsParams holds the query of [Client.ListActions].
type ListActionsParams struct {
	// Only the actions that this operation needs, such as `GET /agents`.
	Endpoint string `query:"endpoint"`
}

// ResetSecurityConfigParams holds the query of [Client.ResetSecurityConfig].
type ResetSecurityConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetSecurityConfigParams holds the query of [Client.GetSecurityConfig].
type GetSecurityConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// UpdateSecurityConfigParams holds the query of [Client.UpdateSecurityConfig].
type UpdateSecurityConfigParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// DeletePoliciesParams holds the query of [Client.DeletePolicies].
type DeletePoliciesParams struct {
	// Required. The IDs of the policies, or `all`.
	PolicyIds []string `query:"policy_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListPoliciesParams holds the query of [Client.ListPolicies].
type ListPoliciesParams struct {
	// Only the policies with these IDs.
	PolicyIds []string `query:"policy_ids"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// CreatePolicyParams holds the query of [Client.CreatePolicy].
type CreatePolicyParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// UpdatePolicyParams holds the query of [Client.UpdatePolicy].
type UpdatePolicyParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListResourcesParams holds the query of [Client.ListResources].
type ListResourcesParams struct {
	// Only this resource type.
	Resource string `query:"resource"`
}

// DeleteRolesParams holds the query of [Client.DeleteRoles].
type DeleteRolesParams struct {
	// Required. The IDs of the roles, or `all`.
	RoleIds []string `query:"role_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListRolesParams holds the query of [Client.ListRoles].
type ListRolesParams struct {
	// Only the roles with these IDs.
	RoleIds []string `query:"role_ids"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// CreateRoleParams holds the query of [Client.CreateRole].
type CreateRoleParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// UpdateRoleParams holds the query of [Client.UpdateRole].
type UpdateRoleParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RemoveRolePoliciesParams holds the query of [Client.RemoveRolePolicies].
type RemoveRolePoliciesParams struct {
	// Required. The IDs of the policies, or `all`.
	PolicyIds []string `query:"policy_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddRolePoliciesParams holds the query of [Client.AddRolePolicies].
type AddRolePoliciesParams struct {
	// Required. The IDs of the policies.
	PolicyIds []string `query:"policy_ids"`
	// Where to insert them among the existing ones, counted from 0. The default is the end.
	Position *int `query:"position"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RemoveRoleRulesParams holds the query of [Client.RemoveRoleRules].
type RemoveRoleRulesParams struct {
	// Required. The IDs of the security rules, or `all`.
	RuleIds []string `query:"rule_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddRoleRulesParams holds the query of [Client.AddRoleRules].
type AddRoleRulesParams struct {
	// Required. The IDs of the security rules.
	RuleIds []string `query:"rule_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// DeleteSecurityRulesParams holds the query of [Client.DeleteSecurityRules].
type DeleteSecurityRulesParams struct {
	// Required. The IDs of the security rules, or `all`.
	RuleIds []string `query:"rule_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListSecurityRulesParams holds the query of [Client.ListSecurityRules].
type ListSecurityRulesParams struct {
	// Only the security rules with these IDs.
	RuleIds []string `query:"rule_ids"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// CreateSecurityRuleParams holds the query of [Client.CreateSecurityRule].
type CreateSecurityRuleParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// UpdateSecurityRuleParams holds the query of [Client.UpdateSecurityRule].
type UpdateSecurityRuleParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListAPITokensParams holds the query of [Client.ListAPITokens].
type ListAPITokensParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddAPITokenParams holds the query of [Client.AddAPIToken].
type AddAPITokenParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RemoveAPITokenParams holds the query of [Client.RemoveAPIToken].
type RemoveAPITokenParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// DeleteUsersParams holds the query of [Client.DeleteUsers].
type DeleteUsersParams struct {
	// Required. The IDs of the users, or `all`.
	UserIds []string `query:"user_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListUsersParams holds the query of [Client.ListUsers].
type ListUsersParams struct {
	// Only the users with these IDs.
	UserIds []string `query:"user_ids"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// CreateUserParams holds the query of [Client.CreateUser].
type CreateUserParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetCurrentUserParams holds the query of [Client.GetCurrentUser].
type GetCurrentUserParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// UpdateUserParams holds the query of [Client.UpdateUser].
type UpdateUserParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RemoveUserRolesParams holds the query of [Client.RemoveUserRoles].
type RemoveUserRolesParams struct {
	// Required. The IDs of the roles, or `all`.
	RoleIds []string `query:"role_ids"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddUserRolesParams holds the query of [Client.AddUserRoles].
type AddUserRolesParams struct {
	// Required. The IDs of the roles, or `all`.
	RoleIds []string `query:"role_ids"`
	// Where to insert them among the existing ones, counted from 0. The default is the end.
	Position *int `query:"position"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// SetRunAsParams holds the query of [Client.SetRunAs].
type SetRunAsParams struct {
	// Whether the user may log in with an authorization context.
	AllowRunAs bool `query:"allow_run_as"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// GetSettingsParams holds the query of [Client.GetSettings].
type GetSettingsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Only these keys, or the keys of these sections, such as `retention`.
	Keys []string `query:"keys"`
}

// UpdateSettingsParams holds the query of [Client.UpdateSettings].
type UpdateSettingsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListSilencesParams holds the query of [Client.ListSilences].
type ListSilencesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddSilenceParams holds the query of [Client.AddSilence].
type AddSilenceParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RemoveSilenceParams holds the query of [Client.RemoveSilence].
type RemoveSilenceParams struct {
	// Refuse the change unless the silence has this version. A new silence can get the ID of an earlier one.
	Version string `query:"version"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// SetSilenceExpiryParams holds the query of [Client.SetSilenceExpiry].
type SetSilenceExpiryParams struct {
	// Refuse the change unless the silence has this version. A new silence can get the ID of an earlier one.
	Version string `query:"version"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListSourcesParams holds the query of [Client.ListSources].
type ListSourcesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// An id, kind, state or agent's id, or a part of a name, agent, node or address.
	Match string `query:"match"`
}

// AcceptSourceParams holds the query of [Client.AcceptSource].
type AcceptSourceParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The source's id; a path, for all hosts; or the name, address or sender of sources without an agent.
	Source string `query:"source"`
	// Name the source again while it is hardly understood.
	Undo bool `query:"undo"`
}

// RunSyscheckParams holds the query of [Client.RunSyscheck].
type RunSyscheckParams struct {
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ClearSyscheckParams holds the query of [Client.ClearSyscheck].
type ClearSyscheckParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListSyscheckFilesParams holds the query of [Client.ListSyscheckFiles].
type ListSyscheckFilesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only the file or registry key with this path.
	File string `query:"file"`
	// Only entries from this view of the registry.
	Arch string `query:"arch"`
	// Only registry values with this name.
	ValueName string `query:"value.name"`
	// Only registry values of this type, such as `REG_SZ`.
	ValueType string `query:"value.type"`
	// Only entries of this kind.
	Type string `query:"type"`
	// Return only `file`, `date` and `mtime`.
	Summary bool `query:"summary"`
	// Only files with this MD5 checksum.
	MD5 string `query:"md5"`
	// Only files with this SHA-1 checksum.
	Sha1 string `query:"sha1"`
	// Only files with this SHA-256 checksum.
	Sha256 string `query:"sha256"`
	// Only files with this MD5, SHA-1 or SHA-256 checksum.
	Hash string `query:"hash"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
}

// GetSyscheckLastScanParams holds the query of [Client.GetSyscheckLastScan].
type GetSyscheckLastScanParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListBrowserExtensionsParams holds the query of [Client.ListBrowserExtensions].
type ListBrowserExtensionsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListAccountGroupsParams holds the query of [Client.ListAccountGroups].
type ListAccountGroupsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetHardwareParams holds the query of [Client.GetHardware].
type GetHardwareParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
}

// ListHotfixesParams holds the query of [Client.ListHotfixes].
type ListHotfixesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only the update with this name, such as `KB5034441`.
	Hotfix string `query:"hotfix"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListAddressesParams holds the query of [Client.ListAddresses].
type ListAddressesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only entries of the interface with this name.
	Iface string `query:"iface"`
	// Only addresses of this protocol: `ipv4` or `ipv6`.
	Proto string `query:"proto"`
	// Only entries with this address.
	Address string `query:"address"`
	// Only entries with this broadcast address.
	Broadcast string `query:"broadcast"`
	// Only entries with this network mask.
	Netmask string `query:"netmask"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListInterfacesParams holds the query of [Client.ListInterfaces].
type ListInterfacesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only interfaces with this name.
	Name string `query:"name"`
	// Only interfaces of this network adapter.
	Adapter string `query:"adapter"`
	// Only interfaces of this type, such as `ethernet`.
	Type string `query:"type"`
	// Only interfaces in this state, such as `up`.
	State string `query:"state"`
	// Only interfaces with this maximum transmission unit.
	MTU *int `query:"mtu"`
	// Only interfaces that have sent this number of packets.
	TxPackets *int `query:"tx.packets"`
	// Only interfaces that have received this number of packets.
	RxPackets *int `query:"rx.packets"`
	// Only interfaces that have sent this number of bytes.
	TxBytes *int `query:"tx.bytes"`
	// Only interfaces that have received this number of bytes.
	RxBytes *int `query:"rx.bytes"`
	// Only interfaces with this number of send errors.
	TxErrors *int `query:"tx.errors"`
	// Only interfaces with this number of receive errors.
	RxErrors *int `query:"rx.errors"`
	// Only interfaces that have dropped this number of outgoing packets.
	TxDropped *int `query:"tx.dropped"`
	// Only interfaces that have dropped this number of incoming packets.
	RxDropped *int `query:"rx.dropped"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListRoutesParams holds the query of [Client.ListRoutes].
type ListRoutesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only entries of the interface with this name.
	Iface string `query:"iface"`
	// Only entries for this protocol: `ipv4` or `ipv6`.
	Type string `query:"type"`
	// Only entries with this gateway.
	Gateway string `query:"gateway"`
	// Only entries with this DHCP state.
	DHCP string `query:"dhcp"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// GetOperatingSystemParams holds the query of [Client.GetOperatingSystem].
type GetOperatingSystemParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
}

// ListPackagesParams holds the query of [Client.ListPackages].
type ListPackagesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only packages from this vendor.
	Vendor string `query:"vendor"`
	// Only packages with this name.
	Name string `query:"name"`
	// Only items for this processor architecture, such as `x86_64`.
	Architecture string `query:"architecture"`
	// Only packages in this format, such as `deb` or `rpm`.
	Format string `query:"format"`
	// Only packages of this version.
	Version string `query:"version"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListPortsParams holds the query of [Client.ListPorts].
type ListPortsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items of the process with this ID.
	PID string `query:"pid"`
	// Only sockets of this protocol, such as `tcp` or `udp6`.
	Protocol string `query:"protocol"`
	// Only sockets with this local address.
	LocalIP string `query:"local.ip"`
	// Only sockets with this local port.
	LocalPort string `query:"local.port"`
	// Only sockets with this remote address.
	RemoteIP string `query:"remote.ip"`
	// Only sockets with a send queue of this length.
	TxQueue string `query:"tx_queue"`
	// Only sockets in this state, such as `listening`.
	State string `query:"state"`
	// Only sockets of the process with this name.
	Process string `query:"process"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListProcessesParams holds the query of [Client.ListProcesses].
type ListProcessesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items of the process with this ID.
	PID string `query:"pid"`
	// Only processes in this state, such as `S`.
	State string `query:"state"`
	// Only the children of the process with this ID.
	Ppid string `query:"ppid"`
	// Only processes with this effective group.
	Egroup string `query:"egroup"`
	// Only processes with this effective user.
	Euser string `query:"euser"`
	// Only processes with this file system group.
	Fgroup string `query:"fgroup"`
	// Only processes with this name.
	Name string `query:"name"`
	// Only processes with this number of threads.
	Nlwp string `query:"nlwp"`
	// Only processes in this process group.
	Pgrp string `query:"pgrp"`
	// Only processes with this scheduling priority.
	Priority string `query:"priority"`
	// Only processes with this real group.
	Rgroup string `query:"rgroup"`
	// Only processes with this real user.
	Ruser string `query:"ruser"`
	// Only processes with this saved group.
	Sgroup string `query:"sgroup"`
	// Only processes with this saved user.
	Suser string `query:"suser"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListServicesParams holds the query of [Client.ListServices].
type ListServicesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListAccountsParams holds the query of [Client.ListAccounts].
type ListAccountsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Return items that are equal in the selected fields only once.
	Distinct bool `query:"distinct"`
}

// ListTasksParams holds the query of [Client.ListTasks].
type ListTasksParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The number of items to skip.
	Offset int `query:"offset"`
	// The maximum number of items to return.
	Limit int `query:"limit"`
	// Only items that match this query, such as `status=active;os.platform=ubuntu`. The introduction describes the syntax.
	Q string `query:"q"`
	// Only items that contain this text in any field, ignoring case. A leading `-` selects the items that don't.
	Search string `query:"search"`
	// The fields to return. Write nested fields with a dot, such as `os.name`.
	Select []string `query:"select"`
	// The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write nested fields with a dot, such as `os.name`.
	Sort string `query:"sort"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the tasks with these IDs.
	TasksList []string `query:"tasks_list"`
	// Only tasks of this command, such as `upgrade`.
	Command string `query:"command"`
	// Only tasks of this node.
	Node string `query:"node"`
	// Only tasks of this module, such as `upgrade_module`.
	Module string `query:"module"`
	// Only tasks in this state, such as `Done` or `In progress`.
	Status string `query:"status"`
}

// RemoveTrustedAddressParams holds the query of [Client.RemoveTrustedAddress].
type RemoveTrustedAddressParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// Required. The address or network, as the list has it.
	IP string `query:"ip"`
}

// ListTrustedAddressesParams holds the query of [Client.ListTrustedAddresses].
type ListTrustedAddressesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AddTrustedAddressParams holds the query of [Client.AddTrustedAddress].
type AddTrustedAddressParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListAcceptancesParams holds the query of [Client.ListAcceptances].
type ListAcceptancesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// AcceptFindingsParams holds the query of [Client.AcceptFindings].
type AcceptFindingsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// RevokeAcceptanceParams holds the query of [Client.RevokeAcceptance].
type RevokeAcceptanceParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
}

// ListExposureParams holds the query of [Client.ListExposure].
type ListExposureParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// Only findings of this class. The default is `fixable`.
	Status string `query:"status"`
	// Only this CVE, such as `CVE-2024-3094`.
	Cve string `query:"cve"`
	// Only this update, as the rows name it.
	Update string `query:"update"`
	// The lowest severity, which is `low`, `medium`, `high` or `critical`.
	Severity string `query:"severity"`
	// Only known exploited CVEs.
	Exploited bool `query:"exploited"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// Only packages of this origin, as the rows name it. `none` selects the release's own builds.
	Origin string `query:"origin"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListCVEsParams holds the query of [Client.ListCVEs].
type ListCVEsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// Only findings of this class. The default is `fixable`.
	Status string `query:"status"`
	// Only this CVE, such as `CVE-2024-3094`.
	Cve string `query:"cve"`
	// Only this update, as the rows name it.
	Update string `query:"update"`
	// The lowest severity, which is `low`, `medium`, `high` or `critical`.
	Severity string `query:"severity"`
	// Only known exploited CVEs.
	Exploited bool `query:"exploited"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// Only packages of this origin, as the rows name it. `none` selects the release's own builds.
	Origin string `query:"origin"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListFindingsParams holds the query of [Client.ListFindings].
type ListFindingsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// Only findings of this class. The default is `fixable`.
	Status string `query:"status"`
	// Only this CVE, such as `CVE-2024-3094`.
	Cve string `query:"cve"`
	// Only this update, as the rows name it.
	Update string `query:"update"`
	// The lowest severity, which is `low`, `medium`, `high` or `critical`.
	Severity string `query:"severity"`
	// Only known exploited CVEs.
	Exploited bool `query:"exploited"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// Only packages of this origin, as the rows name it. `none` selects the release's own builds.
	Origin string `query:"origin"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListUncoveredParams holds the query of [Client.ListUncovered].
type ListUncoveredParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// Only packages of this origin, as the rows name it. `none` selects the release's own builds.
	Origin string `query:"origin"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListUncoveredAgentsParams holds the query of [Client.ListUncoveredAgents].
type ListUncoveredAgentsParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// Only packages of this origin, as the rows name it. `none` selects the release's own builds.
	Origin string `query:"origin"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// ListUpdatesParams holds the query of [Client.ListUpdates].
type ListUpdatesParams struct {
	// Wait for the result however long it takes, instead of failing with error 3021 after the request timeout.
	WaitForComplete bool `query:"wait_for_complete"`
	// The IDs of the agents. The default is all agents that the user may use.
	AgentsList []string `query:"agents_list"`
	// Only the agents of this group.
	Group string `query:"group"`
	// Only agents with this system, as the rows name it, such as `Debian 12`.
	System string `query:"system"`
	// A part of a row's name, in any case.
	Match string `query:"match"`
	// Only findings of this class. The default is `fixable`.
	Status string `query:"status"`
	// Only this CVE, such as `CVE-2024-3094`.
	Cve string `query:"cve"`
	// Only this update, as the rows name it.
	Update string `query:"update"`
	// The lowest severity, which is `low`, `medium`, `high` or `critical`.
	Severity string `query:"severity"`
	// Only known exploited CVEs.
	Exploited bool `query:"exploited"`
	// A package's whole name, in any case. `*` matches any text.
	Package string `query:"package"`
	// Only this installed version.
	Version string `query:"version"`
	// Only packages of this origin, as the rows name it. `none` selects the release's own builds.
	Origin string `query:"origin"`
	// The number of rows to skip.
	Offset int `query:"offset"`
	// The maximum number of rows. A page never has more than 5,000.
	Limit int `query:"limit"`
	// The member `next` of the previous page. Repeat the other parameters, except `offset`.
	After string `query:"after"`
	// Sort a ranked list by name, so that no row moves between pages.
	Unranked bool `query:"unranked"`
	// Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
	NameAll bool `query:"name_all"`
}

// GetInfo calls GET /: describe the API.
//
// Returns the version of the API, and the host name and time of the node that answers.
func (c *Client) GetInfo(ctx context.Context) (*InfoAnswer, error) {
	return call[InfoAnswer](ctx, c, request{method: "GET", path: "/"})
}

// RunActiveResponse calls PUT /active-response: run an active response.
//
// Sends a command to active agents. The affected items are the agents that it was sent to; they don't report its result.
func (c *Client) RunActiveResponse(ctx context.Context, params *RunActiveResponseParams, body RunActiveResponseBody) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/active-response", params: params, contentType: "application/json", body: body})
}

// DeleteAgents calls DELETE /agents: remove agents.
//
// Removes the listed agents that match all filters, and their keys. Set `older_than=0s` to remove agents however recently they connected. A listed agent that doesn't match fails with error 1731.
func (c *Client) DeleteAgents(ctx context.Context, params *DeleteAgentsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "DELETE", path: "/agents", params: params})
}

// ListAgents calls GET /agents: list agents.
//
// Lists the agents of the whole cluster, by ID unless sorted otherwise. The master appears as agent 000.
func (c *Client) ListAgents(ctx context.Context, params *ListAgentsParams) (*AgentsAnswer, error) {
	return call[AgentsAnswer](ctx, c, request{method: "GET", path: "/agents", params: params})
}

// AddAgent calls POST /agents: register an agent.
//
// Registers an agent under the next free ID, and returns the key to import on it.
func (c *Client) AddAgent(ctx context.Context, params *AddAgentParams, body AddAgentBody) (*NewAgentAnswer, error) {
	return call[NewAgentAnswer](ctx, c, request{method: "POST", path: "/agents", params: params, contentType: "application/json", body: body})
}

// RemoveAgentsFromGroup calls DELETE /agents/group: remove agents from a group.
//
// Agents without any other group return to `default`.
func (c *Client) RemoveAgentsFromGroup(ctx context.Context, params *RemoveAgentsFromGroupParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "DELETE", path: "/agents/group", params: params})
}

// AddAgentsToGroup calls PUT /agents/group: add agents to a group.
//
// Appends the group to the groups of the listed agents, or of all agents. A member of the group fails with error 1751.
func (c *Client) AddAgentsToGroup(ctx context.Context, params *AddAgentsToGroupParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/agents/group", params: params})
}

// RestartGroupAgents calls PUT /agents/group/{group_id}/restart: restart the agents of a group.
//
// Sends the restart command to the group's active agents, and skips the others.
func (c *Client) RestartGroupAgents(ctx context.Context, groupID string, params *RestartGroupAgentsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/agents/group/{group_id}/restart", pathValues: []string{groupID}, params: params})
}

// InsertAgent calls POST /agents/insert: register an agent with a given ID and key.
//
// Use it to move an agent from another manager. A missing ID or key is generated. With `force.enabled`, the agent may replace one with the same name, address or ID.
func (c *Client) InsertAgent(ctx context.Context, params *InsertAgentParams, body InsertAgentBody) (*NewAgentAnswer, error) {
	return call[NewAgentAnswer](ctx, c, request{method: "POST", path: "/agents/insert", params: params, contentType: "application/json", body: body})
}

// QuickAddAgent calls POST /agents/insert/quick: register an agent by name.
//
// Registers an agent that may connect from any address.
func (c *Client) QuickAddAgent(ctx context.Context, params *QuickAddAgentParams) (*NewAgentAnswer, error) {
	return call[NewAgentAnswer](ctx, c, request{method: "POST", path: "/agents/insert/quick", params: params})
}

// ListUngroupedAgents calls GET /agents/no_group: list agents without a group.
//
// Takes the same fields as `GET /agents`, and leaves out agent 000.
func (c *Client) ListUngroupedAgents(ctx context.Context, params *ListUngroupedAgentsParams) (*AgentsAnswer, error) {
	return call[AgentsAnswer](ctx, c, request{method: "GET", path: "/agents/no_group", params: params})
}

// RestartNodeAgents calls PUT /agents/node/{node_id}/restart: restart the agents of a node.
//
// Sends the restart command to the active agents that report to the node.
func (c *Client) RestartNodeAgents(ctx context.Context, nodeID string, params *RestartNodeAgentsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/agents/node/{node_id}/restart", pathValues: []string{nodeID}, params: params})
}

// ListOutdatedAgents calls GET /agents/outdated: list outdated agents.
//
// Lists the agents whose version differs from the manager's. If the master's version is below 4.9.0, the default fields are ID, name and version.
func (c *Client) ListOutdatedAgents(ctx context.Context, params *ListOutdatedAgentsParams) (*AgentsAnswer, error) {
	return call[AgentsAnswer](ctx, c, request{method: "GET", path: "/agents/outdated", params: params})
}

// ReconnectAgents calls PUT /agents/reconnect: make agents reconnect.
//
// Tells active agents to close their connection and open a new one. Behind a load balancer, this spreads them over the nodes again.
func (c *Client) ReconnectAgents(ctx context.Context, params *ReconnectAgentsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/agents/reconnect", params: params})
}

// RestartAgents calls PUT /agents/restart: restart agents.
//
// Sends the restart command to active agents. The answer doesn't wait for the restarts.
func (c *Client) RestartAgents(ctx context.Context, params *RestartAgentsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/agents/restart", params: params})
}

// ListDistinctAgentFields calls GET /agents/stats/distinct: count agents by field values.
//
// Returns each combination of the fields' values, with the number of its agents in `count`. A missing value appears as `unknown`. The total is the number of agents, not of combinations.
func (c *Client) ListDistinctAgentFields(ctx context.Context, params *ListDistinctAgentFieldsParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/agents/stats/distinct", params: params})
}

// CountAgents calls GET /agents/summary: count agents by state, system and group.
//
// Counts the agents by connection state (`status`), and in the five most frequent platforms (`os`) and groups (`groups`). Agent 000 isn't counted. A Wazuh master before 4.13.0 fails with error 3094.
func (c *Client) CountAgents(ctx context.Context, params *CountAgentsParams) (*ObjectAnswer, error) {
	return call[ObjectAnswer](ctx, c, request{method: "GET", path: "/agents/summary", params: params})
}

// ListAgentPlatforms calls GET /agents/summary/os: list the agents' platforms.
//
// Returns each operating system platform that an agent has reported, such as `ubuntu`.
func (c *Client) ListAgentPlatforms(ctx context.Context, params *ListAgentPlatformsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "GET", path: "/agents/summary/os", params: params})
}

// GetAgentSummary calls GET /agents/summary/status: count agents by state.
//
// Counts the agents by connection state, and by whether they have their groups' current files. Agent 000 isn't counted.
func (c *Client) GetAgentSummary(ctx context.Context, params *GetAgentSummaryParams) (*AgentSummaryAnswer, error) {
	return call[AgentSummaryAnswer](ctx, c, request{method: "GET", path: "/agents/summary/status", params: params})
}

// CheckUninstall calls GET /agents/uninstall: check the permission to uninstall agents.
//
// Succeeds if the user may uninstall agents, and changes nothing. An agent with `<anti_tampering>` calls it before its package is removed.
func (c *Client) CheckUninstall(ctx context.Context, params *CheckUninstallParams) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "GET", path: "/agents/uninstall", params: params})
}

// UpgradeAgents calls PUT /agents/upgrade: upgrade agents.
//
// Starts a task for each agent that upgrades it from a package repository. Follow the tasks with `GET /agents/upgrade_result`. The agents' nodes need `wazuh-modulesd`.
func (c *Client) UpgradeAgents(ctx context.Context, params *UpgradeAgentsParams) (*UpgradeTasksAnswer, error) {
	return call[UpgradeTasksAnswer](ctx, c, request{method: "PUT", path: "/agents/upgrade", params: params})
}

// UpgradeAgentsCustom calls PUT /agents/upgrade_custom: upgrade agents from a file.
//
// Starts a task for each agent that installs a WPK package from the agent's node. The file must exist on each of these nodes, and they need `wazuh-modulesd`.
func (c *Client) UpgradeAgentsCustom(ctx context.Context, params *UpgradeAgentsCustomParams) (*UpgradeTasksAnswer, error) {
	return call[UpgradeTasksAnswer](ctx, c, request{method: "PUT", path: "/agents/upgrade_custom", params: params})
}

// ListUpgradeResults calls GET /agents/upgrade_result: list the results of upgrades.
//
// Returns the latest upgrade task of each agent. An agent without one fails with error 1813.
func (c *Client) ListUpgradeResults(ctx context.Context, params *ListUpgradeResultsParams) (*UpgradeResultsAnswer, error) {
	return call[UpgradeResultsAnswer](ctx, c, request{method: "GET", path: "/agents/upgrade_result", params: params})
}

// GetAgentConfig calls GET /agents/{agent_id}/config/{component}/{configuration}: get an agent's active configuration.
//
// Asks an active agent for one part of the configuration that it runs with. A `configuration` that doesn't belong to the `component` is error 1128.
func (c *Client) GetAgentConfig(ctx context.Context, agentID string, component string, configuration string, params *GetAgentConfigParams) (*ObjectAnswer, error) {
	return call[ObjectAnswer](ctx, c, request{method: "GET", path: "/agents/{agent_id}/config/{component}/{configuration}", pathValues: []string{agentID, component, configuration}, params: params})
}

// GetAgentDaemonStats calls GET /agents/{agent_id}/daemons/stats: get the manager's counters for an agent.
//
// Returns what the agent's node has counted for it, with one item for each daemon.
func (c *Client) GetAgentDaemonStats(ctx context.Context, agentID string, params *GetAgentDaemonStatsParams) (*AgentDaemonStatsAnswer, error) {
	return call[AgentDaemonStatsAnswer](ctx, c, request{method: "GET", path: "/agents/{agent_id}/daemons/stats", pathValues: []string{agentID}, params: params})
}

// RemoveAgentFromGroups calls DELETE /agents/{agent_id}/group: remove an agent from groups.
//
// Removes the agent from the listed groups, or from all. The affected items are the group names. An agent without any other group returns to `default`.
func (c *Client) RemoveAgentFromGroups(ctx context.Context, agentID string, params *RemoveAgentFromGroupsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "DELETE", path: "/agents/{agent_id}/group", pathValues: []string{agentID}, params: params})
}

// GetAgentGroupSync calls GET /agents/{agent_id}/group/is_sync: check an agent's shared configuration.
//
// Says whether the agent has the current files of its groups. Use `group_config_status` of `GET /agents` instead.
//
// Deprecated: the operation remains only for compatibility with Wazuh.
func (c *Client) GetAgentGroupSync(ctx context.Context, agentID string, params *GetAgentGroupSyncParams) (*GroupSyncAnswer, error) {
	return call[GroupSyncAnswer](ctx, c, request{method: "GET", path: "/agents/{agent_id}/group/is_sync", pathValues: []string{agentID}, params: params})
}

// RemoveAgentFromGroup calls DELETE /agents/{agent_id}/group/{group_id}: remove an agent from a group.
//
// An agent without any other group returns to `default`. It can't leave `default` if that is its only group (error 1745).
func (c *Client) RemoveAgentFromGroup(ctx context.Context, agentID string, groupID string, params *RemoveAgentFromGroupParams) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "DELETE", path: "/agents/{agent_id}/group/{group_id}", pathValues: []string{agentID, groupID}, params: params})
}

// AddAgentToGroup calls PUT /agents/{agent_id}/group/{group_id}: add an agent to a group.
//
// Appends the group to the agent's groups. The settings of a later group override those of an earlier one. An agent can be in 128 groups.
func (c *Client) AddAgentToGroup(ctx context.Context, agentID string, groupID string, params *AddAgentToGroupParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/agents/{agent_id}/group/{group_id}", pathValues: []string{agentID, groupID}, params: params})
}

// GetAgentKey calls GET /agents/{agent_id}/key: get an agent's key.
//
// Returns the key in the form that an agent imports. Whoever has it can pose as the agent. Unless a policy names `agent:read_key`, it follows `agent:read` only in roles that manage agents.
func (c *Client) GetAgentKey(ctx context.Context, agentID string, params *GetAgentKeyParams) (*AgentKeysAnswer, error) {
	return call[AgentKeysAnswer](ctx, c, request{method: "GET", path: "/agents/{agent_id}/key", pathValues: []string{agentID}, params: params})
}

// RestartAgent calls PUT /agents/{agent_id}/restart: restart an agent.
//
// Sends the restart command to an active agent. The answer doesn't wait for the restart.
func (c *Client) RestartAgent(ctx context.Context, agentID string, params *RestartAgentParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/agents/{agent_id}/restart", pathValues: []string{agentID}, params: params})
}

// GetAgentComponentStats calls GET /agents/{agent_id}/stats/{component}: get an agent's own statistics.
//
// Asks an active agent of version 4.2.0 or later for the counters of one of its components.
func (c *Client) GetAgentComponentStats(ctx context.Context, agentID string, component string, params *GetAgentComponentStatsParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/agents/{agent_id}/stats/{component}", pathValues: []string{agentID, component}, params: params})
}

// ListAlerts calls GET /alerts: list alerts.
//
// Returns the matching alerts, the newest first. If there are more, `cursor` leads to the next page. A page of very large alerts has fewer than `limit`.
func (c *Client) ListAlerts(ctx context.Context, params *ListAlertsParams) (*AlertListAnswer, error) {
	return call[AlertListAnswer](ctx, c, request{method: "GET", path: "/alerts", params: params})
}

// CountAlerts calls GET /alerts/counts: count alerts over time.
//
// Counts the matching alerts by level, and in intervals of a round length.
func (c *Client) CountAlerts(ctx context.Context, params *CountAlertsParams) (*AlertCountsAnswer, error) {
	return call[AlertCountsAnswer](ctx, c, request{method: "GET", path: "/alerts/counts", params: params})
}

// FollowAlerts calls GET /alerts/follow: follow new alerts.
//
// Returns the matching alerts that the nodes have written since the request that returned `cursor`, the oldest first. A cursor doesn't expire and is valid on every node, so no alert is lost or repeated. The alerts of a missing node follow when it is back. Every request counts against the rate limit: use `wait`, and pause between requests unless `more` is true.
func (c *Client) FollowAlerts(ctx context.Context, params *FollowAlertsParams) (*AlertFeedAnswer, error) {
	return call[AlertFeedAnswer](ctx, c, request{method: "GET", path: "/alerts/follow", params: params})
}

// GroupAlerts calls GET /alerts/groups: group alerts by rule and agent.
//
// Summarises the matching alerts of each rule on each agent. The groups that most deserve a look come first. With `state=open` each group has the member `inbox`, whose `ticket` is for `POST /alerts/inbox/actions`.
func (c *Client) GroupAlerts(ctx context.Context, params *GroupAlertsParams) (*AlertGroupsAnswer, error) {
	return call[AlertGroupsAnswer](ctx, c, request{method: "GET", path: "/alerts/groups", params: params})
}

// ListInbox calls GET /alerts/inbox: list the rows of the inbox.
//
// Folds the matching alerts into incidents, and rules with all their hosts. Incidents come first. Without `query` the rows have the alerts of level 7 and up, and without `state` the open ones. Open and taken alerts are listed at any age unless `since` is given, and others for 30 days. A row's `tickets` are for `POST /alerts/inbox/actions`.
func (c *Client) ListInbox(ctx context.Context, params *ListInboxParams) (*InboxRowsAnswer, error) {
	return call[InboxRowsAnswer](ctx, c, request{method: "GET", path: "/alerts/inbox", params: params})
}

// TriageAlerts calls POST /alerts/inbox/actions: take, close or comment on groups of alerts.
//
// Applies one action to the groups that `GET /alerts/inbox` or `GET /alerts/groups?state=open` has listed. Closing covers only the alerts that this list has counted. `alert:triage` follows `agent:modify_group` unless a policy names it.
func (c *Client) TriageAlerts(ctx context.Context, params *TriageAlertsParams, body InboxRequest) (*InboxOutcomeAnswer, error) {
	return call[InboxOutcomeAnswer](ctx, c, request{method: "POST", path: "/alerts/inbox/actions", params: params, contentType: "application/json", body: body})
}

// ListInboxHistory calls GET /alerts/inbox/history: list who did what in the inbox.
//
// Lists the actions and notes on the alerts of the user's agents, the newest first.
func (c *Client) ListInboxHistory(ctx context.Context, params *ListInboxHistoryParams) (*InboxHistoryAnswer, error) {
	return call[InboxHistoryAnswer](ctx, c, request{method: "GET", path: "/alerts/inbox/history", params: params})
}

// ListTopAlertValues calls GET /alerts/top: list the most frequent values of fields.
//
// Counts the values of fields in the matching alerts. An alert counts once for each different value that it has.
func (c *Client) ListTopAlertValues(ctx context.Context, params *ListTopAlertValuesParams) (*AlertTopAnswer, error) {
	return call[AlertTopAnswer](ctx, c, request{method: "GET", path: "/alerts/top", params: params})
}

// GetAlert calls GET /alerts/{reference}: get an alert.
//
// Returns one alert. An alert of an agent that the user may not read is reported as missing. If several alerts have the given `id`, the status is 400, and the error lists their references. If another event in the archives has that `id`, a note gives its reference.
func (c *Client) GetAlert(ctx context.Context, reference string, params *GetAlertParams) (*AlertAnswer, error) {
	return call[AlertAnswer](ctx, c, request{method: "GET", path: "/alerts/{reference}", pathValues: []string{reference}, params: params})
}

// ListBlocks calls GET /blocks: list the blocks of addresses.
//
// Lists the blocks that concern the user's agents: the active ones first, and the newest first. The counts cover only these agents.
func (c *Client) ListBlocks(ctx context.Context, params *ListBlocksParams) (*BlocksAnswer, error) {
	return call[BlocksAnswer](ctx, c, request{method: "GET", path: "/blocks", params: params})
}

// AddBlock calls POST /blocks: block an address on agents.
//
// Stores a block and sends it to the connected agents. Their answers take a few seconds; read them with `GET /blocks/{block_id}`. Other agents get the block when they connect. A trusted address, a node's and the caller's own are refused. `agent:block` follows `active-response:command` unless a policy names it.
func (c *Client) AddBlock(ctx context.Context, params *AddBlockParams, body NewBlock) (*BlockAnswer, error) {
	return call[BlockAnswer](ctx, c, request{method: "POST", path: "/blocks", params: params, contentType: "application/json", body: body})
}

// LiftBlock calls DELETE /blocks/{block_id}: lift a block.
//
// Ends a block early, and returns it. The user needs both permissions for all its agents. A disconnected agent keeps the block until it connects, or until its own timer runs out. A block that has ended stays as it is.
func (c *Client) LiftBlock(ctx context.Context, blockID string, params *LiftBlockParams) (*BlockAnswer, error) {
	return call[BlockAnswer](ctx, c, request{method: "DELETE", path: "/blocks/{block_id}", pathValues: []string{blockID}, params: params})
}

// GetBlock calls GET /blocks/{block_id}: get a block with each agent's outcome.
//
// Returns a block, and its outcome on each of the user's agents, those that need attention first.
func (c *Client) GetBlock(ctx context.Context, blockID string, params *GetBlockParams) (*BlockAnswer, error) {
	return call[BlockAnswer](ctx, c, request{method: "GET", path: "/blocks/{block_id}", pathValues: []string{blockID}, params: params})
}

// GetChecklist calls GET /checklist: get the checklist of the setup.
//
// Returns the items of the overview's checklist, judged by the master's settings and state. It needs the right to read settings.
func (c *Client) GetChecklist(ctx context.Context, params *GetChecklistParams) (*ChecklistAnswer, error) {
	return call[ChecklistAnswer](ctx, c, request{method: "GET", path: "/checklist", params: params})
}

// RestoreChecklistItem calls DELETE /checklist/dismissals: bring a dismissed item back.
//
// Ends the dismissal of an item, and returns the checklist. It needs the right to change settings.
func (c *Client) RestoreChecklistItem(ctx context.Context, params *RestoreChecklistItemParams) (*ChecklistAnswer, error) {
	return call[ChecklistAnswer](ctx, c, request{method: "DELETE", path: "/checklist/dismissals", params: params})
}

// DismissChecklistItem calls PUT /checklist/dismissals: dismiss an item of the checklist.
//
// Keeps the overview from asking for an item, for all users, and returns the checklist. It needs the right to change settings.
func (c *Client) DismissChecklistItem(ctx context.Context, params *DismissChecklistItemParams) (*ChecklistAnswer, error) {
	return call[ChecklistAnswer](ctx, c, request{method: "PUT", path: "/checklist/dismissals", params: params})
}

// ListCiscatResults calls GET /ciscat/{agent_id}/results: list an agent's CIS-CAT results.
//
// Returns the totals of the CIS-CAT scans that the agent has reported.
func (c *Client) ListCiscatResults(ctx context.Context, agentID string, params *ListCiscatResultsParams) (*CiscatResultsAnswer, error) {
	return call[CiscatResultsAnswer](ctx, c, request{method: "GET", path: "/ciscat/{agent_id}/results", pathValues: []string{agentID}, params: params})
}

// ReloadNodes calls PUT /cluster/analysisd/reload: reload the ruleset of nodes.
//
// Has the nodes load their rules, decoders and lists again. A Testudo node answers after the reload, with its warnings, or fails with error 1914 and keeps its previous ruleset. A Wazuh worker answers at once, and reloads after its next check of the files. A Wazuh node before 4.13.0 fails with error 3094.
func (c *Client) ReloadNodes(ctx context.Context, params *ReloadNodesParams) (*ReloadsAnswer, error) {
	return call[ReloadsAnswer](ctx, c, request{method: "PUT", path: "/cluster/analysisd/reload", params: params})
}

// ListAPIConfigs calls GET /cluster/api/config: get the API settings of nodes.
//
// Returns each node's `api.yaml`, with defaults filled in.
func (c *Client) ListAPIConfigs(ctx context.Context, params *ListAPIConfigsParams) (*APIConfigsAnswer, error) {
	return call[APIConfigsAnswer](ctx, c, request{method: "GET", path: "/cluster/api/config", params: params})
}

// ValidateNodeConfigs calls GET /cluster/configuration/validation: check the configuration of nodes.
//
// Each node checks the configuration that it would start with. A node with errors is a failed item with error 1908.
func (c *Client) ValidateNodeConfigs(ctx context.Context, params *ValidateNodeConfigsParams) (*ValidationsAnswer, error) {
	return call[ValidationsAnswer](ctx, c, request{method: "GET", path: "/cluster/configuration/validation", params: params})
}

// GetClusterHealth calls GET /cluster/healthcheck: get the health of nodes.
//
// Returns each connected node's number of active agents and, for workers, the times of the latest synchronisations.
func (c *Client) GetClusterHealth(ctx context.Context, params *GetClusterHealthParams) (*HealthAnswer, error) {
	return call[HealthAnswer](ctx, c, request{method: "GET", path: "/cluster/healthcheck", params: params})
}

// GetLocalClusterConfig calls GET /cluster/local/config: get this node's cluster settings.
//
// Returns the `<cluster>` section of the node that answers, with defaults filled in. The answer includes the cluster's key.
func (c *Client) GetLocalClusterConfig(ctx context.Context, params *GetLocalClusterConfigParams) (*ClusterConfigAnswer, error) {
	return call[ClusterConfigAnswer](ctx, c, request{method: "GET", path: "/cluster/local/config", params: params})
}

// GetLocalNode calls GET /cluster/local/info: identify this node.
//
// Returns the name and role of the node that answers, and the name of its cluster.
func (c *Client) GetLocalNode(ctx context.Context, params *GetLocalNodeParams) (*LocalNodeAnswer, error) {
	return call[LocalNodeAnswer](ctx, c, request{method: "GET", path: "/cluster/local/info", params: params})
}

// ListNodes calls GET /cluster/nodes: list nodes.
//
// Lists the master and the workers that are connected to it.
func (c *Client) ListNodes(ctx context.Context, params *ListNodesParams) (*NodesAnswer, error) {
	return call[NodesAnswer](ctx, c, request{method: "GET", path: "/cluster/nodes", params: params})
}

// RestartNodes calls PUT /cluster/restart: restart nodes.
//
// Tells the nodes to restart. The answer doesn't wait for the restarts.
func (c *Client) RestartNodes(ctx context.Context, params *RestartNodesParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/cluster/restart", params: params})
}

// GetRulesetSync calls GET /cluster/ruleset/synchronization: compare the nodes' rulesets.
//
// Says for each node whether its custom rules, decoders and lists equal the master's.
func (c *Client) GetRulesetSync(ctx context.Context, params *GetRulesetSyncParams) (*RulesetSyncAnswer, error) {
	return call[RulesetSyncAnswer](ctx, c, request{method: "GET", path: "/cluster/ruleset/synchronization", params: params})
}

// GetClusterStatus calls GET /cluster/status: check whether the cluster runs.
//
// Also works on a manager without a cluster, where most other operations below `/cluster` fail with error 3013.
func (c *Client) GetClusterStatus(ctx context.Context, params *GetClusterStatusParams) (*ClusterStatusAnswer, error) {
	return call[ClusterStatusAnswer](ctx, c, request{method: "GET", path: "/cluster/status", params: params})
}

// GetNodeConfig calls GET /cluster/{node_id}/configuration: get the ossec.conf of a node.
//
// Returns the file as one item, by section, or as XML with `raw=true`. The file may have changed since the node started.
func (c *Client) GetNodeConfig(ctx context.Context, nodeID string, params *GetNodeConfigParams) (*XMLFileAnswer, error) {
	return call[XMLFileAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/configuration", pathValues: []string{nodeID}, params: params})
}

// PutNodeConfig calls PUT /cluster/{node_id}/configuration: replace the ossec.conf of a node.
//
// Checks the new file and keeps the old one if it is invalid; the reason is then a failed item. The file takes effect at the next restart, and isn't copied to other nodes.
func (c *Client) PutNodeConfig(ctx context.Context, nodeID string, params *PutNodeConfigParams, body []byte) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/cluster/{node_id}/configuration", pathValues: []string{nodeID}, params: params, contentType: "application/octet-stream", body: body})
}

// GetNodeActiveConfig calls GET /cluster/{node_id}/configuration/{component}/{configuration}: get the active configuration of a node.
//
// Returns one part of the configuration that a component runs with. A `configuration` that doesn't belong to the `component` is error 1128.
func (c *Client) GetNodeActiveConfig(ctx context.Context, nodeID string, component string, configuration string, params *GetNodeActiveConfigParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/configuration/{component}/{configuration}", pathValues: []string{nodeID, component, configuration}, params: params})
}

// GetNodeDaemonStats calls GET /cluster/{node_id}/daemons/stats: get the counters of a node.
//
// Returns one item for each daemon, with its counters since its start.
func (c *Client) GetNodeDaemonStats(ctx context.Context, nodeID string, params *GetNodeDaemonStatsParams) (*DaemonStatsAnswer, error) {
	return call[DaemonStatsAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/daemons/stats", pathValues: []string{nodeID}, params: params})
}

// GetNodeInfo calls GET /cluster/{node_id}/info: get the version and time zone of a node.
//
// Returns one item with the version, home directory and time zone.
func (c *Client) GetNodeInfo(ctx context.Context, nodeID string, params *GetNodeInfoParams) (*NodeInfoAnswer, error) {
	return call[NodeInfoAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/info", pathValues: []string{nodeID}, params: params})
}

// ListNodeLogs calls GET /cluster/{node_id}/logs: list the log entries of a node.
//
// Reads the last 2,000 lines of `logs/ossec.log`, newest first.
func (c *Client) ListNodeLogs(ctx context.Context, nodeID string, params *ListNodeLogsParams) (*LogEntriesAnswer, error) {
	return call[LogEntriesAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/logs", pathValues: []string{nodeID}, params: params})
}

// GetNodeLogSummary calls GET /cluster/{node_id}/logs/summary: count the log entries of a node.
//
// Counts the last 2,000 lines of `logs/ossec.log`. Each item maps one tag to its counts by level.
func (c *Client) GetNodeLogSummary(ctx context.Context, nodeID string, params *GetNodeLogSummaryParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/logs/summary", pathValues: []string{nodeID}, params: params})
}

// GetNodeStats calls GET /cluster/{node_id}/stats: get a day's alert counts of a node.
//
// Returns one item for each completed hour of the day. A day without statistics is error 1308.
func (c *Client) GetNodeStats(ctx context.Context, nodeID string, params *GetNodeStatsParams) (*HourTotalsAnswer, error) {
	return call[HourTotalsAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/stats", pathValues: []string{nodeID}, params: params})
}

// GetNodeAnalysisdStats calls GET /cluster/{node_id}/stats/analysisd: get the analysis state file of a node.
//
// Returns the counters in `var/run/wazuh-analysisd.state`. Use `daemons/stats` instead.
//
// Deprecated: the operation remains only for compatibility with Wazuh.
func (c *Client) GetNodeAnalysisdStats(ctx context.Context, nodeID string, params *GetNodeAnalysisdStatsParams) (*CountersAnswer, error) {
	return call[CountersAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/stats/analysisd", pathValues: []string{nodeID}, params: params})
}

// GetNodeHourlyStats calls GET /cluster/{node_id}/stats/hourly: get the hourly event averages of a node.
//
// Returns the average number of events for each hour of the day.
func (c *Client) GetNodeHourlyStats(ctx context.Context, nodeID string, params *GetNodeHourlyStatsParams) (*HourlyAveragesAnswer, error) {
	return call[HourlyAveragesAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/stats/hourly", pathValues: []string{nodeID}, params: params})
}

// GetNodeRemotedStats calls GET /cluster/{node_id}/stats/remoted: get the agent listener's state file of a node.
//
// Returns the counters in `var/run/wazuh-remoted.state`. Use `daemons/stats` instead.
//
// Deprecated: the operation remains only for compatibility with Wazuh.
func (c *Client) GetNodeRemotedStats(ctx context.Context, nodeID string, params *GetNodeRemotedStatsParams) (*CountersAnswer, error) {
	return call[CountersAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/stats/remoted", pathValues: []string{nodeID}, params: params})
}

// GetNodeWeeklyStats calls GET /cluster/{node_id}/stats/weekly: get the weekly event averages of a node.
//
// Returns seven items, each with one member from `Sun` to `Sat`. Its `hours` are the average numbers of events in each hour of that day.
func (c *Client) GetNodeWeeklyStats(ctx context.Context, nodeID string, params *GetNodeWeeklyStatsParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/stats/weekly", pathValues: []string{nodeID}, params: params})
}

// GetNodeStatus calls GET /cluster/{node_id}/status: get the daemon states of a node.
//
// Returns one item that maps the name of each Wazuh daemon to its state. A daemon that Testudo replaces is `running` while its replacement runs.
func (c *Client) GetNodeStatus(ctx context.Context, nodeID string, params *GetNodeStatusParams) (*DaemonStatesAnswer, error) {
	return call[DaemonStatesAnswer](ctx, c, request{method: "GET", path: "/cluster/{node_id}/status", pathValues: []string{nodeID}, params: params})
}

// GetCommandReport calls GET /commands/{command}: get a report for a command of testudo.
//
// Serves commands such as `testudo status --url`, and changes nothing. Only Testudo has this operation. It needs `cluster:read` on all nodes, and for some reports further permissions. Requests and answers belong to the commands, so scripts should use those with `--json`.
func (c *Client) GetCommandReport(ctx context.Context, command string, params *GetCommandReportParams) (*CommandAnswer, error) {
	return call[CommandAnswer](ctx, c, request{method: "GET", path: "/commands/{command}", pathValues: []string{command}, params: params})
}

// RunCommand calls POST /commands/{command}: make a change for a command of testudo.
//
// Serves commands such as `testudo ctl drain --url`, on the master. Only Testudo has this operation. The permissions depend on the command and its request. A change that concerns the cluster's secrets needs `cluster:update_config` on all nodes, and `security:update_config`.
func (c *Client) RunCommand(ctx context.Context, command string, params *RunCommandParams, body RunCommandBody) (*CommandAnswer, error) {
	return call[CommandAnswer](ctx, c, request{method: "POST", path: "/commands/{command}", pathValues: []string{command}, params: params, contentType: "application/json", body: body})
}

// GetCoverage calls GET /coverage: get the coverage of the agents.
//
// Says which kinds of events the user's agents have sent in the last week, which rules can't fire without the others, and which steps bring them. `offset`, `limit` and `lacks` select only the list of hosts.
func (c *Client) GetCoverage(ctx context.Context, params *GetCoverageParams) (*CoverageAnswer, error) {
	return call[CoverageAnswer](ctx, c, request{method: "GET", path: "/coverage", params: params})
}

// RevokeKind calls DELETE /coverage/acceptances: revoke the acceptance of a kind of events.
//
// Deletes an acceptance and returns it. This needs the same permissions as creating it.
func (c *Client) RevokeKind(ctx context.Context, params *RevokeKindParams) (*AcceptedKindAnswer, error) {
	return call[AcceptedKindAnswer](ctx, c, request{method: "DELETE", path: "/coverage/acceptances", params: params})
}

// ListAcceptedKinds calls GET /coverage/acceptances: list the accepted kinds of events.
//
// Lists the kinds of events that groups may lack, for the groups whose agents the user may read.
func (c *Client) ListAcceptedKinds(ctx context.Context, params *ListAcceptedKindsParams) (*AcceptedKindsAnswer, error) {
	return call[AcceptedKindsAnswer](ctx, c, request{method: "GET", path: "/coverage/acceptances", params: params})
}

// AcceptKind calls PUT /coverage/acceptances: accept that a group lacks a kind of events.
//
// Stores an acceptance in place of an earlier one for the same group and kind. The user becomes the author, and needs both permissions for the group.
func (c *Client) AcceptKind(ctx context.Context, params *AcceptKindParams, body NewAcceptedKind) (*AcceptedKindAnswer, error) {
	return call[AcceptedKindAnswer](ctx, c, request{method: "PUT", path: "/coverage/acceptances", params: params, contentType: "application/json", body: body})
}

// ListCoverageRules calls GET /coverage/rules: list the rules that need each kind of events.
//
// Lists the rules of the master's active ruleset that can alert on a kind of events, limited to the files that the user may read. With an agent, it says which of them can fire there.
func (c *Client) ListCoverageRules(ctx context.Context, params *ListCoverageRulesParams) (*CoverageRulesAnswer, error) {
	return call[CoverageRulesAnswer](ctx, c, request{method: "GET", path: "/coverage/rules", params: params})
}

// ListDecoders calls GET /decoders: list decoders.
//
// Lists the decoders in the decoder files of the node that answers, by file and position.
func (c *Client) ListDecoders(ctx context.Context, params *ListDecodersParams) (*DecodersAnswer, error) {
	return call[DecodersAnswer](ctx, c, request{method: "GET", path: "/decoders", params: params})
}

// ListDecoderFiles calls GET /decoders/files: list decoder files.
//
// Lists the files in the configured decoder directories. A file is disabled if `ossec.conf` excludes it.
func (c *Client) ListDecoderFiles(ctx context.Context, params *ListDecoderFilesParams) (*FilesAnswer, error) {
	return call[FilesAnswer](ctx, c, request{method: "GET", path: "/decoders/files", params: params})
}

// DeleteDecoderFile calls DELETE /decoders/files/{filename}: delete a decoder file.
//
// Deletes the file on the master, from `etc/decoders` by default. The workers then delete their copies.
func (c *Client) DeleteDecoderFile(ctx context.Context, filename string, params *DeleteDecoderFileParams) (*ChangesAnswer, error) {
	return call[ChangesAnswer](ctx, c, request{method: "DELETE", path: "/decoders/files/{filename}", pathValues: []string{filename}, params: params})
}

// GetDecoderFile calls GET /decoders/files/{filename}: get a decoder file.
//
// Returns the file as one item, with an `@` before the names of attributes, or as XML with `raw=true`.
func (c *Client) GetDecoderFile(ctx context.Context, filename string, params *GetDecoderFileParams) (*XMLFileAnswer, error) {
	return call[XMLFileAnswer](ctx, c, request{method: "GET", path: "/decoders/files/{filename}", pathValues: []string{filename}, params: params})
}

// PutDecoderFile calls PUT /decoders/files/{filename}: upload a decoder file.
//
// Stores the file on the master, in `etc/decoders` by default, if the ruleset loads with it. The master sends it to the workers. The stock ruleset can't be changed.
func (c *Client) PutDecoderFile(ctx context.Context, filename string, params *PutDecoderFileParams, body []byte) (*ChangesAnswer, error) {
	return call[ChangesAnswer](ctx, c, request{method: "PUT", path: "/decoders/files/{filename}", pathValues: []string{filename}, params: params, contentType: "application/octet-stream", body: body})
}

// ListParentDecoders calls GET /decoders/parents: list top-level decoders.
//
// Lists the decoders that have no parent.
func (c *Client) ListParentDecoders(ctx context.Context, params *ListParentDecodersParams) (*DecodersAnswer, error) {
	return call[DecodersAnswer](ctx, c, request{method: "GET", path: "/decoders/parents", params: params})
}

// RemoveDestination calls DELETE /destinations: remove a destination.
//
// Removes a destination from the master's `ossec.conf`, with the secrets that `addDestination` has stored. If alerts are queued for it, or a node doesn't respond, the request fails with error 2177 and the number of alerts, unless it has `discard_queue`. The user needs the permission for all nodes.
func (c *Client) RemoveDestination(ctx context.Context, params *RemoveDestinationParams) (*DestinationChangeAnswer, error) {
	return call[DestinationChangeAnswer](ctx, c, request{method: "DELETE", path: "/destinations", params: params})
}

// ListDestinations calls GET /destinations: list the destinations of alerts.
//
// Lists the integrations, mail recipients and syslog servers of all nodes, with their filters and their state on each node. It shows no URL, key or password. The user needs the permission for all nodes.
func (c *Client) ListDestinations(ctx context.Context, params *ListDestinationsParams) (*DestinationsAnswer, error) {
	return call[DestinationsAnswer](ctx, c, request{method: "GET", path: "/destinations", params: params})
}

// AddDestination calls POST /destinations: add a destination.
//
// Writes a section into the master's `ossec.conf`, and its secrets into files. Adding what is there already succeeds and changes nothing. A destination of that name with other settings is refused. The user needs the permission for all nodes.
func (c *Client) AddDestination(ctx context.Context, params *AddDestinationParams, body NewDestination) (*DestinationChangeAnswer, error) {
	return call[DestinationChangeAnswer](ctx, c, request{method: "POST", path: "/destinations", params: params, contentType: "application/json", body: body})
}

// EditDestination calls PUT /destinations: edit a destination.
//
// Changes the given settings of a destination in the master's `ossec.conf`. The destination keeps its queue on every node. A stored key is never sent to another URL, so give it again with a new URL. The user needs the permission for all nodes.
func (c *Client) EditDestination(ctx context.Context, params *EditDestinationParams, body DestinationUpdate) (*DestinationChangeAnswer, error) {
	return call[DestinationChangeAnswer](ctx, c, request{method: "PUT", path: "/destinations", params: params, contentType: "application/json", body: body})
}

// TestDestination calls POST /destinations/test: send a sample alert to a destination.
//
// Lets each node send a sample, whatever the destination's filters. A destination that runs a program gets none. The answer has a server's status, but not its text. The user needs the permission for all nodes.
func (c *Client) TestDestination(ctx context.Context, params *TestDestinationParams, body DestinationToTest) (*DestinationTestAnswer, error) {
	return call[DestinationTestAnswer](ctx, c, request{method: "POST", path: "/destinations/test", params: params, contentType: "application/json", body: body})
}

// IngestEvents calls POST /events: send events for analysis.
//
// Passes events to the analysis engine of the node that answers. The affected items are the accepted events. More than 30 requests a minute are error 6005.
func (c *Client) IngestEvents(ctx context.Context, params *IngestEventsParams, body IngestEventsBody) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "POST", path: "/events", params: params, contentType: "application/json", body: body})
}

// ListAllCiscatResults calls GET /experimental/ciscat/results: list the CIS-CAT results of many agents.
//
// Returns the totals of the agents' CIS-CAT scans. `offset` and `limit` apply to each agent.
func (c *Client) ListAllCiscatResults(ctx context.Context, params *ListAllCiscatResultsParams) (*CiscatResultsAnswer, error) {
	return call[CiscatResultsAnswer](ctx, c, request{method: "GET", path: "/experimental/ciscat/results", params: params})
}

// ClearAllRootcheck calls DELETE /experimental/rootcheck: delete the rootcheck findings of many agents.
//
// The agents report current findings again in their next scans.
func (c *Client) ClearAllRootcheck(ctx context.Context, params *ClearAllRootcheckParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "DELETE", path: "/experimental/rootcheck", params: params})
}

// ClearAllSyscheck calls DELETE /experimental/syscheck: delete the file integrity data of many agents.
//
// Works only for agents older than 3.12. Newer agents fail with error 1760.
func (c *Client) ClearAllSyscheck(ctx context.Context, params *ClearAllSyscheckParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "DELETE", path: "/experimental/syscheck", params: params})
}

// ListAllHardware calls GET /experimental/syscollector/hardware: list the hardware of many agents.
//
// Returns the processor, memory and board of each agent. `offset` and `limit` apply to each agent.
func (c *Client) ListAllHardware(ctx context.Context, params *ListAllHardwareParams) (*HardwareAnswer, error) {
	return call[HardwareAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/hardware", params: params})
}

// ListAllHotfixes calls GET /experimental/syscollector/hotfixes: list the hotfixes of many agents.
//
// Returns the installed Windows updates. `offset` and `limit` apply to each agent.
func (c *Client) ListAllHotfixes(ctx context.Context, params *ListAllHotfixesParams) (*HotfixesAnswer, error) {
	return call[HotfixesAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/hotfixes", params: params})
}

// ListAllAddresses calls GET /experimental/syscollector/netaddr: list the network addresses of many agents.
//
// Returns the IPv4 and IPv6 addresses of each interface. `offset` and `limit` apply to each agent.
func (c *Client) ListAllAddresses(ctx context.Context, params *ListAllAddressesParams) (*AddressesAnswer, error) {
	return call[AddressesAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/netaddr", params: params})
}

// ListAllInterfaces calls GET /experimental/syscollector/netiface: list the network interfaces of many agents.
//
// Returns each interface with its traffic counters. `offset` and `limit` apply to each agent.
func (c *Client) ListAllInterfaces(ctx context.Context, params *ListAllInterfacesParams) (*InterfacesAnswer, error) {
	return call[InterfacesAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/netiface", params: params})
}

// ListAllRoutes calls GET /experimental/syscollector/netproto: list the gateways of many agents.
//
// Returns the gateway and DHCP state of each interface and protocol. `offset` and `limit` apply to each agent.
func (c *Client) ListAllRoutes(ctx context.Context, params *ListAllRoutesParams) (*RoutesAnswer, error) {
	return call[RoutesAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/netproto", params: params})
}

// ListAllOperatingSystems calls GET /experimental/syscollector/os: list the operating systems of many agents.
//
// Returns the name, version and kernel of each agent's system. `offset` and `limit` apply to each agent.
func (c *Client) ListAllOperatingSystems(ctx context.Context, params *ListAllOperatingSystemsParams) (*OperatingSystemsAnswer, error) {
	return call[OperatingSystemsAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/os", params: params})
}

// ListAllPackages calls GET /experimental/syscollector/packages: list the packages of many agents.
//
// Returns the installed programs and packages. `offset` and `limit` apply to each agent.
func (c *Client) ListAllPackages(ctx context.Context, params *ListAllPackagesParams) (*PackagesAnswer, error) {
	return call[PackagesAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/packages", params: params})
}

// ListAllPorts calls GET /experimental/syscollector/ports: list the ports of many agents.
//
// Returns the sockets that were open during the latest inventory scan. `offset` and `limit` apply to each agent.
func (c *Client) ListAllPorts(ctx context.Context, params *ListAllPortsParams) (*PortsAnswer, error) {
	return call[PortsAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/ports", params: params})
}

// ListAllProcesses calls GET /experimental/syscollector/processes: list the processes of many agents.
//
// Returns the processes that ran during the latest inventory scan. `offset` and `limit` apply to each agent.
func (c *Client) ListAllProcesses(ctx context.Context, params *ListAllProcessesParams) (*ProcessesAnswer, error) {
	return call[ProcessesAnswer](ctx, c, request{method: "GET", path: "/experimental/syscollector/processes", params: params})
}

// CheckFileText calls POST /files/check: check a text without storing it.
//
// Returns the mistake for which the master would refuse the text, or else the findings of `testudo ruleset check` about it.
func (c *Client) CheckFileText(ctx context.Context, params *CheckFileTextParams, body []byte) (*MistakesAnswer, error) {
	return call[MistakesAnswer](ctx, c, request{method: "POST", path: "/files/check", params: params, contentType: "application/octet-stream", body: body})
}

// DeleteFileText calls DELETE /files/text: delete a file, unless it has changed.
//
// Deletes a file of rules, of decoders or a list, if it still has the given version and the ruleset loads without it.
func (c *Client) DeleteFileText(ctx context.Context, params *DeleteFileTextParams) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "DELETE", path: "/files/text", params: params})
}

// GetFileText calls GET /files/text: get a file's text and version.
//
// Returns the master's file byte for byte. A file that doesn't exist has the version `none`. Credentials in an `agent.conf` are masked unless the user may change it. If the master lacks this operation, the node returns its own copy and says so in `read_only`.
func (c *Client) GetFileText(ctx context.Context, params *GetFileTextParams) (*FileTextAnswer, error) {
	return call[FileTextAnswer](ctx, c, request{method: "GET", path: "/files/text", params: params})
}

// PutFileText calls PUT /files/text: replace or create a file, unless it has changed.
//
// Stores the text with the checks and permissions of an upload, but only if the master's file still has the given version.
func (c *Client) PutFileText(ctx context.Context, params *PutFileTextParams, body []byte) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "PUT", path: "/files/text", params: params, contentType: "application/octet-stream", body: body})
}

// ListFleetChecks calls GET /fleet/checks: list the policy checks that fail.
//
// One row for each check that fails somewhere. Those that fail most come first.
func (c *Client) ListFleetChecks(ctx context.Context, params *ListFleetChecksParams) (*FleetCheckAnswer, error) {
	return call[FleetCheckAnswer](ctx, c, request{method: "GET", path: "/fleet/checks", params: params})
}

// ListCheckAgents calls GET /fleet/checks/agents: list where policy checks fail.
//
// One row for each agent and failed check, by agent.
func (c *Client) ListCheckAgents(ctx context.Context, params *ListCheckAgentsParams) (*FleetAgentCheckAnswer, error) {
	return call[FleetAgentCheckAnswer](ctx, c, request{method: "GET", path: "/fleet/checks/agents", params: params})
}

// ListFleetPackages calls GET /fleet/packages: list the packages of all agents.
//
// One row for each package and version, with its number of agents.
func (c *Client) ListFleetPackages(ctx context.Context, params *ListFleetPackagesParams) (*FleetPackageAnswer, error) {
	return call[FleetPackageAnswer](ctx, c, request{method: "GET", path: "/fleet/packages", params: params})
}

// ListPackageAgents calls GET /fleet/packages/agents: list the agents that have a package.
//
// One row for each agent and package, by agent.
func (c *Client) ListPackageAgents(ctx context.Context, params *ListPackageAgentsParams) (*FleetAgentPackageAnswer, error) {
	return call[FleetAgentPackageAnswer](ctx, c, request{method: "GET", path: "/fleet/packages/agents", params: params})
}

// ListFleetPorts calls GET /fleet/ports: list the listening ports of all agents.
//
// One row for each port, protocol and program, with its number of agents.
func (c *Client) ListFleetPorts(ctx context.Context, params *ListFleetPortsParams) (*FleetPortAnswer, error) {
	return call[FleetPortAnswer](ctx, c, request{method: "GET", path: "/fleet/ports", params: params})
}

// ListPortAgents calls GET /fleet/ports/agents: list the agents that listen on a port.
//
// One row for each agent and listening socket, by agent.
func (c *Client) ListPortAgents(ctx context.Context, params *ListPortAgentsParams) (*FleetAgentPortAnswer, error) {
	return call[FleetAgentPortAnswer](ctx, c, request{method: "GET", path: "/fleet/ports/agents", params: params})
}

// ListFleetSystems calls GET /fleet/systems: list the operating systems.
//
// One row for each release. The most common comes first.
func (c *Client) ListFleetSystems(ctx context.Context, params *ListFleetSystemsParams) (*FleetSystemAnswer, error) {
	return call[FleetSystemAnswer](ctx, c, request{method: "GET", path: "/fleet/systems", params: params})
}

// ListSystemAgents calls GET /fleet/systems/agents: list the agents that run a system.
//
// One row for each agent, with its version and kernel.
func (c *Client) ListSystemAgents(ctx context.Context, params *ListSystemAgentsParams) (*FleetAgentSystemAnswer, error) {
	return call[FleetAgentSystemAnswer](ctx, c, request{method: "GET", path: "/fleet/systems/agents", params: params})
}

// DeleteGroups calls DELETE /groups: delete groups.
//
// Deletes groups with their files, and removes their agents from them. The group `default` can't be deleted (error 1712).
func (c *Client) DeleteGroups(ctx context.Context, params *DeleteGroupsParams) (*ChangesAnswer, error) {
	return call[ChangesAnswer](ctx, c, request{method: "DELETE", path: "/groups", params: params})
}

// ListGroups calls GET /groups: list groups.
//
// Lists the groups by name, each with its number of agents and the checksums of its files.
func (c *Client) ListGroups(ctx context.Context, params *ListGroupsParams) (*GroupsAnswer, error) {
	return call[GroupsAnswer](ctx, c, request{method: "GET", path: "/groups", params: params})
}

// CreateGroup calls POST /groups: create a group.
//
// Creates the group's directory below `etc/shared`, with an `agent.conf` that sets nothing. An existing group is error 1711.
func (c *Client) CreateGroup(ctx context.Context, params *CreateGroupParams, body CreateGroupBody) (*ChangeAnswer, error) {
	return call[ChangeAnswer](ctx, c, request{method: "POST", path: "/groups", params: params, contentType: "application/json", body: body})
}

// ListGroupAgents calls GET /groups/{group_id}/agents: list the agents of a group.
//
// Takes the same fields as `GET /agents`. An unknown group is error 1710.
func (c *Client) ListGroupAgents(ctx context.Context, groupID string, params *ListGroupAgentsParams) (*AgentsAnswer, error) {
	return call[AgentsAnswer](ctx, c, request{method: "GET", path: "/groups/{group_id}/agents", pathValues: []string{groupID}, params: params})
}

// GetGroupConfig calls GET /groups/{group_id}/configuration: get a group's configuration.
//
// Returns the group's `agent.conf` as JSON. Blocks with the same filters are merged.
func (c *Client) GetGroupConfig(ctx context.Context, groupID string, params *GetGroupConfigParams) (*GroupConfigAnswer, error) {
	return call[GroupConfigAnswer](ctx, c, request{method: "GET", path: "/groups/{group_id}/configuration", pathValues: []string{groupID}, params: params})
}

// PutGroupConfig calls PUT /groups/{group_id}/configuration: replace a group's configuration.
//
// Checks the text and stores it as the group's `agent.conf`. The group's agents then receive it.
func (c *Client) PutGroupConfig(ctx context.Context, groupID string, params *PutGroupConfigParams, body []byte) (*ChangeAnswer, error) {
	return call[ChangeAnswer](ctx, c, request{method: "PUT", path: "/groups/{group_id}/configuration", pathValues: []string{groupID}, params: params, contentType: "application/xml", body: body})
}

// UnsetGroupEphemeral calls DELETE /groups/{group_id}/ephemeral: make a group ordinary again.
//
// Its agents then raise an alert when they fall silent, and aren't removed.
func (c *Client) UnsetGroupEphemeral(ctx context.Context, groupID string, params *UnsetGroupEphemeralParams) (*ChangeAnswer, error) {
	return call[ChangeAnswer](ctx, c, request{method: "DELETE", path: "/groups/{group_id}/ephemeral", pathValues: []string{groupID}, params: params})
}

// SetGroupEphemeral calls PUT /groups/{group_id}/ephemeral: make a group ephemeral.
//
// An agent that is only in ephemeral groups raises no alert when it falls silent or stops, and is removed after the longest time of these groups. The group `default` can't be ephemeral.
func (c *Client) SetGroupEphemeral(ctx context.Context, groupID string, params *SetGroupEphemeralParams) (*ChangeAnswer, error) {
	return call[ChangeAnswer](ctx, c, request{method: "PUT", path: "/groups/{group_id}/ephemeral", pathValues: []string{groupID}, params: params})
}

// ListGroupFiles calls GET /groups/{group_id}/files: list the files of a group.
//
// Lists the files in the group's directory, and the `ar.conf` that all agents receive, each with its checksum.
func (c *Client) ListGroupFiles(ctx context.Context, groupID string, params *ListGroupFilesParams) (*GroupFilesAnswer, error) {
	return call[GroupFilesAnswer](ctx, c, request{method: "GET", path: "/groups/{group_id}/files", pathValues: []string{groupID}, params: params})
}

// GetGroupFile calls GET /groups/{group_id}/files/{file_name}: get a group's file.
//
// Parses the file; the shape of `data` depends on the parser. With `raw=true`, returns the file as it is stored: as `application/xml` for `agent.conf` and `*.xml`, and otherwise as `text/plain`.
func (c *Client) GetGroupFile(ctx context.Context, groupID string, fileName string, params *GetGroupFileParams) (*GroupFileAnswer, error) {
	return call[GroupFileAnswer](ctx, c, request{method: "GET", path: "/groups/{group_id}/files/{file_name}", pathValues: []string{groupID, fileName}, params: params})
}

// GetGroupFileJSON calls GET /groups/{group_id}/files/{file_name}/json: get a group's file as JSON.
//
// Parses the file. The shape of `data` depends on the parser.
func (c *Client) GetGroupFileJSON(ctx context.Context, groupID string, fileName string, params *GetGroupFileJSONParams) (*ValueAnswer, error) {
	return call[ValueAnswer](ctx, c, request{method: "GET", path: "/groups/{group_id}/files/{file_name}/json", pathValues: []string{groupID, fileName}, params: params})
}

// GetGroupFileXML calls GET /groups/{group_id}/files/{file_name}/xml: get a group's file as text.
//
// Returns the file as it is stored.
func (c *Client) GetGroupFileXML(ctx context.Context, groupID string, fileName string, params *GetGroupFileXMLParams) ([]byte, error) {
	return c.send(ctx, request{method: "GET", path: "/groups/{group_id}/files/{file_name}/xml", pathValues: []string{groupID, fileName}, params: params})
}

// ListLists calls GET /lists: list CDB lists with their entries.
//
// Returns the lists that rules can look values up in, each with all its keys and values.
func (c *Client) ListLists(ctx context.Context, params *ListListsParams) (*ListsAnswer, error) {
	return call[ListsAnswer](ctx, c, request{method: "GET", path: "/lists", params: params})
}

// ListListFiles calls GET /lists/files: list the files of CDB lists.
//
// Returns the name and directory of each list, without its entries.
func (c *Client) ListListFiles(ctx context.Context, params *ListListFilesParams) (*FilesAnswer, error) {
	return call[FilesAnswer](ctx, c, request{method: "GET", path: "/lists/files", params: params})
}

// DeleteListFile calls DELETE /lists/files/{filename}: delete a list file.
//
// Deletes the list and its compiled form on the master. The workers then delete their copies.
func (c *Client) DeleteListFile(ctx context.Context, filename string, params *DeleteListFileParams) (*ChangesAnswer, error) {
	return call[ChangesAnswer](ctx, c, request{method: "DELETE", path: "/lists/files/{filename}", pathValues: []string{filename}, params: params})
}

// GetListFile calls GET /lists/files/{filename}: get a list file.
//
// Returns one item that maps keys to values, or the file's text with `raw=true`.
func (c *Client) GetListFile(ctx context.Context, filename string, params *GetListFileParams) (*ListFileAnswer, error) {
	return call[ListFileAnswer](ctx, c, request{method: "GET", path: "/lists/files/{filename}", pathValues: []string{filename}, params: params})
}

// PutListFile calls PUT /lists/files/{filename}: upload a list file.
//
// Stores the list in `etc/lists` on the master, which sends it to the workers. A malformed line is a failed item with error 1800.
func (c *Client) PutListFile(ctx context.Context, filename string, params *PutListFileParams, body []byte) (*ChangesAnswer, error) {
	return call[ChangesAnswer](ctx, c, request{method: "PUT", path: "/lists/files/{filename}", pathValues: []string{filename}, params: params, contentType: "application/octet-stream", body: body})
}

// RunLogtest calls PUT /logtest: test an event against the ruleset.
//
// Decodes one event on the master and matches it against the rules, without raising an alert. Send the returned token with later events to test rules that depend on earlier ones.
func (c *Client) RunLogtest(ctx context.Context, params *RunLogtestParams, body RunLogtestBody) (*LogtestAnswer, error) {
	return call[LogtestAnswer](ctx, c, request{method: "PUT", path: "/logtest", params: params, contentType: "application/json", body: body})
}

// EndLogtestSession calls DELETE /logtest/sessions/{token}: end a test session.
//
// Frees the session's state before it expires. The answer has the Sigma correlations that fire at the end of their windows.
func (c *Client) EndLogtestSession(ctx context.Context, token string, params *EndLogtestSessionParams) (*LogtestAnswer, error) {
	return call[LogtestAnswer](ctx, c, request{method: "DELETE", path: "/logtest/sessions/{token}", pathValues: []string{token}, params: params})
}

// ReloadManager calls PUT /manager/analysisd/reload: reload the ruleset of this node.
//
// Has the node that answers load its rules, decoders and lists again, and returns the warnings. After error 1914, the node keeps its previous ruleset.
func (c *Client) ReloadManager(ctx context.Context, params *ReloadManagerParams) (*ReloadsAnswer, error) {
	return call[ReloadsAnswer](ctx, c, request{method: "PUT", path: "/manager/analysisd/reload", params: params})
}

// GetAPIConfig calls GET /manager/api/config: get the API settings of this node.
//
// Returns the node's `api.yaml`, with defaults filled in.
func (c *Client) GetAPIConfig(ctx context.Context, params *GetAPIConfigParams) (*APIConfigsAnswer, error) {
	return call[APIConfigsAnswer](ctx, c, request{method: "GET", path: "/manager/api/config", params: params})
}

// GetManagerConfig calls GET /manager/configuration: get the ossec.conf of this node.
//
// Returns the file as one item, by section, or as XML with `raw=true`. The file may have changed since the node started.
func (c *Client) GetManagerConfig(ctx context.Context, params *GetManagerConfigParams) (*XMLFileAnswer, error) {
	return call[XMLFileAnswer](ctx, c, request{method: "GET", path: "/manager/configuration", params: params})
}

// PutManagerConfig calls PUT /manager/configuration: replace the ossec.conf of this node.
//
// Checks the new file and keeps the old one if it is invalid; the reason is then a failed item. The file takes effect at the next restart, and isn't copied to other nodes.
func (c *Client) PutManagerConfig(ctx context.Context, params *PutManagerConfigParams, body []byte) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/manager/configuration", params: params, contentType: "application/octet-stream", body: body})
}

// ValidateManagerConfig calls GET /manager/configuration/validation: check the configuration of this node.
//
// Checks the configuration that the node would start with. Errors are reported as a failed item with error 1908.
func (c *Client) ValidateManagerConfig(ctx context.Context, params *ValidateManagerConfigParams) (*ValidationsAnswer, error) {
	return call[ValidationsAnswer](ctx, c, request{method: "GET", path: "/manager/configuration/validation", params: params})
}

// GetManagerActiveConfig calls GET /manager/configuration/{component}/{configuration}: get the active configuration of this node.
//
// Returns one part of the configuration that a component runs with. A `configuration` that doesn't belong to the `component` is error 1128.
func (c *Client) GetManagerActiveConfig(ctx context.Context, component string, configuration string, params *GetManagerActiveConfigParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/manager/configuration/{component}/{configuration}", pathValues: []string{component, configuration}, params: params})
}

// GetManagerDaemonStats calls GET /manager/daemons/stats: get the counters of this node.
//
// Returns one item for each daemon, with its counters since its start.
func (c *Client) GetManagerDaemonStats(ctx context.Context, params *GetManagerDaemonStatsParams) (*DaemonStatsAnswer, error) {
	return call[DaemonStatsAnswer](ctx, c, request{method: "GET", path: "/manager/daemons/stats", params: params})
}

// GetManagerInfo calls GET /manager/info: get the version and time zone of this node.
//
// Returns one item with the version, home directory and time zone.
func (c *Client) GetManagerInfo(ctx context.Context, params *GetManagerInfoParams) (*NodeInfoAnswer, error) {
	return call[NodeInfoAnswer](ctx, c, request{method: "GET", path: "/manager/info", params: params})
}

// ListManagerLogs calls GET /manager/logs: list the log entries of this node.
//
// Reads the last 2,000 lines of `logs/ossec.log`, newest first.
func (c *Client) ListManagerLogs(ctx context.Context, params *ListManagerLogsParams) (*LogEntriesAnswer, error) {
	return call[LogEntriesAnswer](ctx, c, request{method: "GET", path: "/manager/logs", params: params})
}

// GetManagerLogSummary calls GET /manager/logs/summary: count the log entries of this node.
//
// Counts the last 2,000 lines of `logs/ossec.log`. Each item maps one tag to its counts by level.
func (c *Client) GetManagerLogSummary(ctx context.Context, params *GetManagerLogSummaryParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/manager/logs/summary", params: params})
}

// RestartManager calls PUT /manager/restart: restart this node.
//
// Tells the node that answers to restart. The answer doesn't wait for the restart.
func (c *Client) RestartManager(ctx context.Context, params *RestartManagerParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/manager/restart", params: params})
}

// GetManagerStats calls GET /manager/stats: get a day's alert counts of this node.
//
// Returns one item for each completed hour of the day. A day without statistics is error 1308.
func (c *Client) GetManagerStats(ctx context.Context, params *GetManagerStatsParams) (*HourTotalsAnswer, error) {
	return call[HourTotalsAnswer](ctx, c, request{method: "GET", path: "/manager/stats", params: params})
}

// GetManagerAnalysisdStats calls GET /manager/stats/analysisd: get the analysis state file of this node.
//
// Returns the counters in `var/run/wazuh-analysisd.state`. Use `daemons/stats` instead.
//
// Deprecated: the operation remains only for compatibility with Wazuh.
func (c *Client) GetManagerAnalysisdStats(ctx context.Context, params *GetManagerAnalysisdStatsParams) (*CountersAnswer, error) {
	return call[CountersAnswer](ctx, c, request{method: "GET", path: "/manager/stats/analysisd", params: params})
}

// GetManagerHourlyStats calls GET /manager/stats/hourly: get the hourly event averages of this node.
//
// Returns the average number of events for each hour of the day.
func (c *Client) GetManagerHourlyStats(ctx context.Context, params *GetManagerHourlyStatsParams) (*HourlyAveragesAnswer, error) {
	return call[HourlyAveragesAnswer](ctx, c, request{method: "GET", path: "/manager/stats/hourly", params: params})
}

// GetManagerRemotedStats calls GET /manager/stats/remoted: get the agent listener's state file of this node.
//
// Returns the counters in `var/run/wazuh-remoted.state`. Use `daemons/stats` instead.
//
// Deprecated: the operation remains only for compatibility with Wazuh.
func (c *Client) GetManagerRemotedStats(ctx context.Context, params *GetManagerRemotedStatsParams) (*CountersAnswer, error) {
	return call[CountersAnswer](ctx, c, request{method: "GET", path: "/manager/stats/remoted", params: params})
}

// GetManagerWeeklyStats calls GET /manager/stats/weekly: get the weekly event averages of this node.
//
// Returns seven items, each with one member from `Sun` to `Sat`. Its `hours` are the average numbers of events in each hour of that day.
func (c *Client) GetManagerWeeklyStats(ctx context.Context, params *GetManagerWeeklyStatsParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/manager/stats/weekly", params: params})
}

// GetManagerStatus calls GET /manager/status: get the daemon states of this node.
//
// Returns one item that maps the name of each Wazuh daemon to its state. A daemon that Testudo replaces is `running` while its replacement runs.
func (c *Client) GetManagerStatus(ctx context.Context, params *GetManagerStatusParams) (*DaemonStatesAnswer, error) {
	return call[DaemonStatesAnswer](ctx, c, request{method: "GET", path: "/manager/status", params: params})
}

// CheckVersion calls GET /manager/version/check: get the version and known updates.
//
// Returns the version that the node presents. Testudo asks no vendor for updates, so `update_check` is false and no update is listed.
func (c *Client) CheckVersion(ctx context.Context, params *CheckVersionParams) (*ObjectAnswer, error) {
	return call[ObjectAnswer](ctx, c, request{method: "GET", path: "/manager/version/check", params: params})
}

// ListMitreGroups calls GET /mitre/groups: list threat groups.
//
// Lists the groups of attackers, each with the IDs of its software and techniques.
func (c *Client) ListMitreGroups(ctx context.Context, params *ListMitreGroupsParams) (*MitreObjectsAnswer, error) {
	return call[MitreObjectsAnswer](ctx, c, request{method: "GET", path: "/mitre/groups", params: params})
}

// GetMitreMetadata calls GET /mitre/metadata: get the version of the ATT&CK database.
//
// Returns items with a `key` and a `value`.
func (c *Client) GetMitreMetadata(ctx context.Context, params *GetMitreMetadataParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/mitre/metadata", params: params})
}

// ListMitreMitigations calls GET /mitre/mitigations: list mitigations.
//
// Lists the countermeasures, each with the IDs of the techniques that it works against.
func (c *Client) ListMitreMitigations(ctx context.Context, params *ListMitreMitigationsParams) (*MitreObjectsAnswer, error) {
	return call[MitreObjectsAnswer](ctx, c, request{method: "GET", path: "/mitre/mitigations", params: params})
}

// ListMitreReferences calls GET /mitre/references: list references.
//
// Lists the sources that ATT&CK cites. The `id` of an item is that of the citing object.
func (c *Client) ListMitreReferences(ctx context.Context, params *ListMitreReferencesParams) (*MitreObjectsAnswer, error) {
	return call[MitreObjectsAnswer](ctx, c, request{method: "GET", path: "/mitre/references", params: params})
}

// ListMitreSoftware calls GET /mitre/software: list malware and tools.
//
// Lists the software that attackers use, each with the IDs of its groups and techniques.
func (c *Client) ListMitreSoftware(ctx context.Context, params *ListMitreSoftwareParams) (*MitreObjectsAnswer, error) {
	return call[MitreObjectsAnswer](ctx, c, request{method: "GET", path: "/mitre/software", params: params})
}

// ListMitreTactics calls GET /mitre/tactics: list tactics.
//
// Lists the goals of attackers, each with the IDs of its techniques.
func (c *Client) ListMitreTactics(ctx context.Context, params *ListMitreTacticsParams) (*MitreObjectsAnswer, error) {
	return call[MitreObjectsAnswer](ctx, c, request{method: "GET", path: "/mitre/tactics", params: params})
}

// ListMitreTechniques calls GET /mitre/techniques: list techniques.
//
// Lists the methods of attackers. Without the database, it lists the IDs of the techniques that enabled rules name.
func (c *Client) ListMitreTechniques(ctx context.Context, params *ListMitreTechniquesParams) (*MitreObjectsAnswer, error) {
	return call[MitreObjectsAnswer](ctx, c, request{method: "GET", path: "/mitre/techniques", params: params})
}

// GetAgentOverview calls GET /overview/agents: get an overview of the agents.
//
// Counts the agents by node, group, operating system, state and version, and returns the newest agent.
func (c *Client) GetAgentOverview(ctx context.Context, params *GetAgentOverviewParams) (*OverviewAnswer, error) {
	return call[OverviewAnswer](ctx, c, request{method: "GET", path: "/overview/agents", params: params})
}

// GetPosture calls GET /posture: get the overview's figures and their trends.
//
// Counts the known exploited CVEs, the failing checks, and the hosts that are silent or half blind, among the user's agents and devices. Each figure has its value on up to 30 days. The first two also need the permissions to read findings and checks.
func (c *Client) GetPosture(ctx context.Context, params *GetPostureParams) (*PostureAnswer, error) {
	return call[PostureAnswer](ctx, c, request{method: "GET", path: "/posture", params: params})
}

// RunRootcheck calls PUT /rootcheck: start a rootcheck scan.
//
// Tells active agents to scan for rootkits and policy violations. The answer doesn't wait for the scans.
func (c *Client) RunRootcheck(ctx context.Context, params *RunRootcheckParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/rootcheck", params: params})
}

// ClearRootcheck calls DELETE /rootcheck/{agent_id}: delete an agent's rootcheck findings.
//
// The agent reports current findings again in its next scan.
func (c *Client) ClearRootcheck(ctx context.Context, agentID string, params *ClearRootcheckParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "DELETE", path: "/rootcheck/{agent_id}", pathValues: []string{agentID}, params: params})
}

// ListRootcheckFindings calls GET /rootcheck/{agent_id}: list an agent's rootcheck findings.
//
// Returns the most recently reported findings first.
func (c *Client) ListRootcheckFindings(ctx context.Context, agentID string, params *ListRootcheckFindingsParams) (*FindingsAnswer, error) {
	return call[FindingsAnswer](ctx, c, request{method: "GET", path: "/rootcheck/{agent_id}", pathValues: []string{agentID}, params: params})
}

// GetRootcheckLastScan calls GET /rootcheck/{agent_id}/last_scan: get the time of an agent's last rootcheck scan.
//
// Both times are null before the first scan, and `end` is null during a scan.
func (c *Client) GetRootcheckLastScan(ctx context.Context, agentID string, params *GetRootcheckLastScanParams) (*ScanTimesAnswer, error) {
	return call[ScanTimesAnswer](ctx, c, request{method: "GET", path: "/rootcheck/{agent_id}/last_scan", pathValues: []string{agentID}, params: params})
}

// ListRules calls GET /rules: list rules.
//
// Lists the XML and Sigma rules in the rule files of the node that answers, by ID. A Sigma rule that is left out is disabled.
func (c *Client) ListRules(ctx context.Context, params *ListRulesParams) (*RulesAnswer, error) {
	return call[RulesAnswer](ctx, c, request{method: "GET", path: "/rules", params: params})
}

// ListRuleFiles calls GET /rules/files: list rule files.
//
// Lists the files in the configured rule directories, and the Sigma files below them. A file is disabled if `ossec.conf` excludes it.
func (c *Client) ListRuleFiles(ctx context.Context, params *ListRuleFilesParams) (*FilesAnswer, error) {
	return call[FilesAnswer](ctx, c, request{method: "GET", path: "/rules/files", params: params})
}

// DeleteRuleFile calls DELETE /rules/files/{filename}: delete a rule file.
//
// Deletes the file on the master, from `etc/rules` by default. The workers then delete their copies.
func (c *Client) DeleteRuleFile(ctx context.Context, filename string, params *DeleteRuleFileParams) (*ChangesAnswer, error) {
	return call[ChangesAnswer](ctx, c, request{method: "DELETE", path: "/rules/files/{filename}", pathValues: []string{filename}, params: params})
}

// GetRuleFile calls GET /rules/files/{filename}: get a rule file.
//
// Returns the file as one item, with an `@` before the names of attributes, or as XML with `raw=true`. A Sigma file has one item for each document, and its raw form is `text/plain`.
func (c *Client) GetRuleFile(ctx context.Context, filename string, params *GetRuleFileParams) (*XMLFileAnswer, error) {
	return call[XMLFileAnswer](ctx, c, request{method: "GET", path: "/rules/files/{filename}", pathValues: []string{filename}, params: params})
}

// PutRuleFile calls PUT /rules/files/{filename}: upload a rule file.
//
// Stores the file on the master, in `etc/rules` by default, if the ruleset loads with it. The master sends it to the workers. The stock ruleset can't be changed. A Sigma file must have no mistake; it can go into any directory below a configured one, which is created if necessary.
func (c *Client) PutRuleFile(ctx context.Context, filename string, params *PutRuleFileParams, body []byte) (*ChangesAnswer, error) {
	return call[ChangesAnswer](ctx, c, request{method: "PUT", path: "/rules/files/{filename}", pathValues: []string{filename}, params: params, contentType: "application/octet-stream", body: body})
}

// ListRuleGroups calls GET /rules/groups: list rule groups.
//
// Returns each group name that a rule has.
func (c *Client) ListRuleGroups(ctx context.Context, params *ListRuleGroupsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "GET", path: "/rules/groups", params: params})
}

// ListRuleRequirements calls GET /rules/requirement/{requirement}: list the requirements that rules cover.
//
// Returns each requirement of one standard that a rule names, such as `10.2.4` for PCI DSS.
func (c *Client) ListRuleRequirements(ctx context.Context, requirement string, params *ListRuleRequirementsParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "GET", path: "/rules/requirement/{requirement}", pathValues: []string{requirement}, params: params})
}

// ListSCAPolicies calls GET /sca/{agent_id}: list an agent's assessment policies.
//
// Returns each policy with the totals of its latest scan.
func (c *Client) ListSCAPolicies(ctx context.Context, agentID string, params *ListSCAPoliciesParams) (*SCAPoliciesAnswer, error) {
	return call[SCAPoliciesAnswer](ctx, c, request{method: "GET", path: "/sca/{agent_id}", pathValues: []string{agentID}, params: params})
}

// ListSCAChecks calls GET /sca/{agent_id}/checks/{policy_id}: list the checks of an assessment policy.
//
// Returns each check with its latest result on the agent.
func (c *Client) ListSCAChecks(ctx context.Context, agentID string, policyID string, params *ListSCAChecksParams) (*SCAChecksAnswer, error) {
	return call[SCAChecksAnswer](ctx, c, request{method: "GET", path: "/sca/{agent_id}/checks/{policy_id}", pathValues: []string{agentID, policyID}, params: params})
}

// ListActions calls GET /security/actions: list the actions for policies.
//
// Returns each action with its resource types and the operations that need it.
func (c *Client) ListActions(ctx context.Context, params *ListActionsParams) (*ActionsAnswer, error) {
	return call[ActionsAnswer](ctx, c, request{method: "GET", path: "/security/actions", params: params})
}

// ResetSecurityConfig calls DELETE /security/config: reset the security settings.
//
// Restores the default settings and revokes all tokens, including the caller's.
func (c *Client) ResetSecurityConfig(ctx context.Context, params *ResetSecurityConfigParams) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "DELETE", path: "/security/config", params: params})
}

// GetSecurityConfig calls GET /security/config: get the security settings.
//
// Returns the lifetime of tokens and the access control mode.
func (c *Client) GetSecurityConfig(ctx context.Context, params *GetSecurityConfigParams) (*SecurityConfigAnswer, error) {
	return call[SecurityConfigAnswer](ctx, c, request{method: "GET", path: "/security/config", params: params})
}

// UpdateSecurityConfig calls PUT /security/config: change the security settings.
//
// Stores the settings and revokes all tokens, including the caller's.
func (c *Client) UpdateSecurityConfig(ctx context.Context, params *UpdateSecurityConfigParams, body UpdateSecurityConfigBody) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "PUT", path: "/security/config", params: params, contentType: "application/json", body: body})
}

// DeletePolicies calls DELETE /security/policies: delete policies.
//
// The reserved policies, with IDs up to 99, can't be deleted.
func (c *Client) DeletePolicies(ctx context.Context, params *DeletePoliciesParams) (*PoliciesAnswer, error) {
	return call[PoliciesAnswer](ctx, c, request{method: "DELETE", path: "/security/policies", params: params})
}

// ListPolicies calls GET /security/policies: list policies.
//
// Lists the policies with the IDs of their roles.
func (c *Client) ListPolicies(ctx context.Context, params *ListPoliciesParams) (*PoliciesAnswer, error) {
	return call[PoliciesAnswer](ctx, c, request{method: "GET", path: "/security/policies", params: params})
}

// CreatePolicy calls POST /security/policies: create a policy.
//
// The policy has no effect until it is added to a role. Both its name and its content must be unique.
func (c *Client) CreatePolicy(ctx context.Context, params *CreatePolicyParams, body CreatePolicyBody) (*PoliciesAnswer, error) {
	return call[PoliciesAnswer](ctx, c, request{method: "POST", path: "/security/policies", params: params, contentType: "application/json", body: body})
}

// UpdatePolicy calls PUT /security/policies/{policy_id}: change a policy.
//
// Changes the name, the content or both, and revokes the tokens of the policy's roles. The reserved policies, with IDs up to 99, can't be changed.
func (c *Client) UpdatePolicy(ctx context.Context, policyID string, params *UpdatePolicyParams, body UpdatePolicyBody) (*PoliciesAnswer, error) {
	return call[PoliciesAnswer](ctx, c, request{method: "PUT", path: "/security/policies/{policy_id}", pathValues: []string{policyID}, params: params, contentType: "application/json", body: body})
}

// ListResources calls GET /security/resources: list the resource types for policies.
//
// Returns each type of object that a policy can name.
func (c *Client) ListResources(ctx context.Context, params *ListResourcesParams) (*ResourcesAnswer, error) {
	return call[ResourcesAnswer](ctx, c, request{method: "GET", path: "/security/resources", params: params})
}

// DeleteRoles calls DELETE /security/roles: delete roles.
//
// Also revokes the tokens that have them. The reserved roles, with IDs up to 99, can't be deleted.
func (c *Client) DeleteRoles(ctx context.Context, params *DeleteRolesParams) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "DELETE", path: "/security/roles", params: params})
}

// ListRoles calls GET /security/roles: list roles.
//
// Lists the roles with the IDs of their policies, security rules and users.
func (c *Client) ListRoles(ctx context.Context, params *ListRolesParams) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "GET", path: "/security/roles", params: params})
}

// CreateRole calls POST /security/roles: create a role.
//
// The role allows nothing until it has policies.
func (c *Client) CreateRole(ctx context.Context, params *CreateRoleParams, body CreateRoleBody) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "POST", path: "/security/roles", params: params, contentType: "application/json", body: body})
}

// UpdateRole calls PUT /security/roles/{role_id}: rename a role.
//
// The reserved roles, with IDs up to 99, can't be changed.
func (c *Client) UpdateRole(ctx context.Context, roleID string, params *UpdateRoleParams, body UpdateRoleBody) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "PUT", path: "/security/roles/{role_id}", pathValues: []string{roleID}, params: params, contentType: "application/json", body: body})
}

// RemoveRolePolicies calls DELETE /security/roles/{role_id}/policies: remove policies from a role.
//
// Also revokes the tokens that have the role.
func (c *Client) RemoveRolePolicies(ctx context.Context, roleID string, params *RemoveRolePoliciesParams) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "DELETE", path: "/security/roles/{role_id}/policies", pathValues: []string{roleID}, params: params})
}

// AddRolePolicies calls POST /security/roles/{role_id}/policies: add policies to a role.
//
// Where policies contradict each other, the later one wins.
func (c *Client) AddRolePolicies(ctx context.Context, roleID string, params *AddRolePoliciesParams) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "POST", path: "/security/roles/{role_id}/policies", pathValues: []string{roleID}, params: params})
}

// RemoveRoleRules calls DELETE /security/roles/{role_id}/rules: remove security rules from a role.
//
// Also revokes all run-as tokens.
func (c *Client) RemoveRoleRules(ctx context.Context, roleID string, params *RemoveRoleRulesParams) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "DELETE", path: "/security/roles/{role_id}/rules", pathValues: []string{roleID}, params: params})
}

// AddRoleRules calls POST /security/roles/{role_id}/rules: add security rules to a role.
//
// A run-as login gets the role if one of its rules matches. Also revokes all run-as tokens.
func (c *Client) AddRoleRules(ctx context.Context, roleID string, params *AddRoleRulesParams) (*RolesAnswer, error) {
	return call[RolesAnswer](ctx, c, request{method: "POST", path: "/security/roles/{role_id}/rules", pathValues: []string{roleID}, params: params})
}

// DeleteSecurityRules calls DELETE /security/rules: delete security rules.
//
// The reserved rules, with IDs up to 99, can't be deleted.
func (c *Client) DeleteSecurityRules(ctx context.Context, params *DeleteSecurityRulesParams) (*SecurityRulesAnswer, error) {
	return call[SecurityRulesAnswer](ctx, c, request{method: "DELETE", path: "/security/rules", params: params})
}

// ListSecurityRules calls GET /security/rules: list security rules.
//
// Security rules choose the roles of a run-as login.
func (c *Client) ListSecurityRules(ctx context.Context, params *ListSecurityRulesParams) (*SecurityRulesAnswer, error) {
	return call[SecurityRulesAnswer](ctx, c, request{method: "GET", path: "/security/rules", params: params})
}

// CreateSecurityRule calls POST /security/rules: create a security rule.
//
// The rule has no effect until it is added to a role. Both its name and its condition must be unique.
func (c *Client) CreateSecurityRule(ctx context.Context, params *CreateSecurityRuleParams, body CreateSecurityRuleBody) (*SecurityRulesAnswer, error) {
	return call[SecurityRulesAnswer](ctx, c, request{method: "POST", path: "/security/rules", params: params, contentType: "application/json", body: body})
}

// UpdateSecurityRule calls PUT /security/rules/{rule_id}: change a security rule.
//
// Changes the name, the condition or both. The reserved rules, with IDs up to 99, can't be changed.
func (c *Client) UpdateSecurityRule(ctx context.Context, ruleID string, params *UpdateSecurityRuleParams, body UpdateSecurityRuleBody) (*SecurityRulesAnswer, error) {
	return call[SecurityRulesAnswer](ctx, c, request{method: "PUT", path: "/security/rules/{rule_id}", pathValues: []string{ruleID}, params: params, contentType: "application/json", body: body})
}

// ListAPITokens calls GET /security/tokens: list the API tokens.
//
// Lists the API tokens by name, without their secrets. Users see their own tokens, and an API token sees itself. `security:revoke`, or `security:read` on all users, shows all tokens.
func (c *Client) ListAPITokens(ctx context.Context, params *ListAPITokensParams) (*APITokensAnswer, error) {
	return call[APITokensAnswer](ctx, c, request{method: "GET", path: "/security/tokens", params: params})
}

// AddAPIToken calls POST /security/tokens: add an API token.
//
// Adds a long-lived token for a script, and returns its secret, which no node stores. The token works only while the caller has all permissions of its roles. The caller must have logged in with a password, and without an authorization context.
func (c *Client) AddAPIToken(ctx context.Context, params *AddAPITokenParams, body NewAPIToken) (*APITokenAnswer, error) {
	return call[APITokenAnswer](ctx, c, request{method: "POST", path: "/security/tokens", params: params, contentType: "application/json", body: body})
}

// RemoveAPIToken calls DELETE /security/tokens/{name}: remove an API token.
//
// Ends an API token at once on all nodes, and returns it. Users may remove their own tokens, and an API token itself; all others need `security:revoke`. A token that is removed already stays as it is.
func (c *Client) RemoveAPIToken(ctx context.Context, name string, params *RemoveAPITokenParams) (*APITokenAnswer, error) {
	return call[APITokenAnswer](ctx, c, request{method: "DELETE", path: "/security/tokens/{name}", pathValues: []string{name}, params: params})
}

// LogOut calls DELETE /security/user/authenticate: log out.
//
// Revokes all login tokens of the calling user, on all nodes. The user's API tokens stay valid.
func (c *Client) LogOut(ctx context.Context) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "DELETE", path: "/security/user/authenticate"})
}

// RevokeAllTokens calls PUT /security/user/revoke: revoke all tokens.
//
// Logs out every user on all nodes, including the caller. API tokens stay valid.
func (c *Client) RevokeAllTokens(ctx context.Context) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "PUT", path: "/security/user/revoke"})
}

// DeleteUsers calls DELETE /security/users: delete users.
//
// Also revokes their tokens. The reserved users, with IDs up to 99, and the caller can't be deleted.
func (c *Client) DeleteUsers(ctx context.Context, params *DeleteUsersParams) (*UsersAnswer, error) {
	return call[UsersAnswer](ctx, c, request{method: "DELETE", path: "/security/users", params: params})
}

// ListUsers calls GET /security/users: list users.
//
// Lists the API's users with the IDs of their roles.
func (c *Client) ListUsers(ctx context.Context, params *ListUsersParams) (*UsersAnswer, error) {
	return call[UsersAnswer](ctx, c, request{method: "GET", path: "/security/users", params: params})
}

// CreateUser calls POST /security/users: create a user.
//
// The user has no roles yet. A name that is taken is a failed item with error 5000.
func (c *Client) CreateUser(ctx context.Context, params *CreateUserParams, body CreateUserBody) (*UsersAnswer, error) {
	return call[UsersAnswer](ctx, c, request{method: "POST", path: "/security/users", params: params, contentType: "application/json", body: body})
}

// GetCurrentUser calls GET /security/users/me: get the calling user.
//
// Returns the user of the token, with the token's roles and their policies.
func (c *Client) GetCurrentUser(ctx context.Context, params *GetCurrentUserParams) (*CurrentUserAnswer, error) {
	return call[CurrentUserAnswer](ctx, c, request{method: "GET", path: "/security/users/me", params: params})
}

// ChangeOwnPassword calls PUT /security/users/me/password: change the calling user's password.
//
// Needs no permission, but the current password. A wrong one counts as a failed login. The change revokes the user's tokens, so log in again. An API token can't use this operation, which only Testudo has.
func (c *Client) ChangeOwnPassword(ctx context.Context, body ChangeOwnPasswordBody) (*MessageAnswer, error) {
	return call[MessageAnswer](ctx, c, request{method: "PUT", path: "/security/users/me/password", contentType: "application/json", body: body})
}

// GetCurrentPermissions calls GET /security/users/me/policies: get the calling user's permissions.
//
// Returns the merged policies of the token's roles. `data` maps each action to resources and their effects, and has the `rbac_mode`.
func (c *Client) GetCurrentPermissions(ctx context.Context) (*ObjectAnswer, error) {
	return call[ObjectAnswer](ctx, c, request{method: "GET", path: "/security/users/me/policies"})
}

// UpdateUser calls PUT /security/users/{user_id}: change a user's password.
//
// Also revokes the user's tokens. Only a reserved user can change the password of a reserved user (error 5011).
func (c *Client) UpdateUser(ctx context.Context, userID string, params *UpdateUserParams, body UpdateUserBody) (*UsersAnswer, error) {
	return call[UsersAnswer](ctx, c, request{method: "PUT", path: "/security/users/{user_id}", pathValues: []string{userID}, params: params, contentType: "application/json", body: body})
}

// RemoveUserRoles calls DELETE /security/users/{user_id}/roles: take roles from a user.
//
// Also revokes the user's tokens.
func (c *Client) RemoveUserRoles(ctx context.Context, userID string, params *RemoveUserRolesParams) (*UsersAnswer, error) {
	return call[UsersAnswer](ctx, c, request{method: "DELETE", path: "/security/users/{user_id}/roles", pathValues: []string{userID}, params: params})
}

// AddUserRoles calls POST /security/users/{user_id}/roles: give roles to a user.
//
// Also revokes the user's tokens. Where roles contradict each other, the later one wins.
func (c *Client) AddUserRoles(ctx context.Context, userID string, params *AddUserRolesParams) (*UsersAnswer, error) {
	return call[UsersAnswer](ctx, c, request{method: "POST", path: "/security/users/{user_id}/roles", pathValues: []string{userID}, params: params})
}

// SetRunAs calls PUT /security/users/{user_id}/run_as: allow or forbid run-as logins.
//
// Sets whether the user may log in with an authorization context, and revokes the user's tokens.
func (c *Client) SetRunAs(ctx context.Context, userID string, params *SetRunAsParams) (*UsersAnswer, error) {
	return call[UsersAnswer](ctx, c, request{method: "PUT", path: "/security/users/{user_id}/run_as", pathValues: []string{userID}, params: params})
}

// GetSettings calls GET /settings: read settings.
//
// Returns the master's settings: all of `testudo.yaml`, and the common options of `ossec.conf` under plain names. A secret only says whether it is set. The user needs the permission for all nodes.
func (c *Client) GetSettings(ctx context.Context, params *GetSettingsParams) (*SettingsAnswer, error) {
	return call[SettingsAnswer](ctx, c, request{method: "GET", path: "/settings", params: params})
}

// UpdateSettings calls PUT /settings: change settings.
//
// Sets and unsets keys in the master's files: all of them or, after a mistake, none. Other keys stay as they are. The answer says on which nodes the change is in force. The user needs the permission for all nodes, and `security:update_config` for the sections `backup`, `sso` and `users`. A key that names a file or a program is refused.
func (c *Client) UpdateSettings(ctx context.Context, params *UpdateSettingsParams, body SettingChanges) (*SettingsOutcomeAnswer, error) {
	return call[SettingsOutcomeAnswer](ctx, c, request{method: "PUT", path: "/settings", params: params, contentType: "application/json", body: body})
}

// ListSilences calls GET /silences: list the silences.
//
// Lists the silences whose files the user may read, except for those that name an agent that the user may not read.
func (c *Client) ListSilences(ctx context.Context, params *ListSilencesParams) (*SilencesAnswer, error) {
	return call[SilencesAnswer](ctx, c, request{method: "GET", path: "/silences", params: params})
}

// AddSilence calls POST /silences: silence alerts like a given one.
//
// Silences the alert's rule for events that have the same values in the given fields. The user becomes the author.
func (c *Client) AddSilence(ctx context.Context, params *AddSilenceParams, body NewSilence) (*SilenceAnswer, error) {
	return call[SilenceAnswer](ctx, c, request{method: "POST", path: "/silences", params: params, contentType: "application/json", body: body})
}

// RemoveSilence calls DELETE /silences/{silence_id}: undo a silence.
//
// Deletes the silence's file, and returns the silence.
func (c *Client) RemoveSilence(ctx context.Context, silenceID string, params *RemoveSilenceParams) (*SilenceAnswer, error) {
	return call[SilenceAnswer](ctx, c, request{method: "DELETE", path: "/silences/{silence_id}", pathValues: []string{silenceID}, params: params})
}

// SetSilenceExpiry calls PUT /silences/{silence_id}: change a silence's expiry.
//
// Gives the silence a new expiry, or none, and returns it.
func (c *Client) SetSilenceExpiry(ctx context.Context, silenceID string, params *SetSilenceExpiryParams, body SilenceExpiry) (*SilenceAnswer, error) {
	return call[SilenceAnswer](ctx, c, request{method: "PUT", path: "/silences/{silence_id}", pathValues: []string{silenceID}, params: params, contentType: "application/json", body: body})
}

// ListSources calls GET /sources: list the sources of logs.
//
// Lists the sources of all nodes, limited to the agents that the user may read. Sources without an agent belong to agent 000. Problems come first, and then the highest rates. The first 100 sources of an answer have their shapes. Sample lines need `logtest:run`.
func (c *Client) ListSources(ctx context.Context, params *ListSourcesParams) (*SourcesAnswer, error) {
	return call[SourcesAnswer](ctx, c, request{method: "GET", path: "/sources", params: params})
}

// AcceptSource calls PUT /sources/accept: accept a source's problem.
//
// Accepts that a source is hardly understood, or ends the alert about its silence. It needs `cluster:update_config` on all nodes.
func (c *Client) AcceptSource(ctx context.Context, params *AcceptSourceParams) (*AcceptedSourcesAnswer, error) {
	return call[AcceptedSourcesAnswer](ctx, c, request{method: "PUT", path: "/sources/accept", params: params})
}

// RunSyscheck calls PUT /syscheck: start a file integrity scan.
//
// Tells active agents to scan their monitored files. The answer doesn't wait for the scans.
func (c *Client) RunSyscheck(ctx context.Context, params *RunSyscheckParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "PUT", path: "/syscheck", params: params})
}

// ClearSyscheck calls DELETE /syscheck/{agent_id}: delete an agent's file integrity data.
//
// Works only for agents older than 3.12. Newer agents keep the data in step themselves, and fail with error 1760.
func (c *Client) ClearSyscheck(ctx context.Context, agentID string, params *ClearSyscheckParams) (*NamesAnswer, error) {
	return call[NamesAnswer](ctx, c, request{method: "DELETE", path: "/syscheck/{agent_id}", pathValues: []string{agentID}, params: params})
}

// ListSyscheckFiles calls GET /syscheck/{agent_id}: list an agent's monitored files.
//
// Returns the latest known state of each file, registry key and registry value.
func (c *Client) ListSyscheckFiles(ctx context.Context, agentID string, params *ListSyscheckFilesParams) (*MonitoredFilesAnswer, error) {
	return call[MonitoredFilesAnswer](ctx, c, request{method: "GET", path: "/syscheck/{agent_id}", pathValues: []string{agentID}, params: params})
}

// GetSyscheckLastScan calls GET /syscheck/{agent_id}/last_scan: get the time of an agent's last file integrity scan.
//
// Both times are null before the first scan, and `end` is null during a scan.
func (c *Client) GetSyscheckLastScan(ctx context.Context, agentID string, params *GetSyscheckLastScanParams) (*ScanTimesAnswer, error) {
	return call[ScanTimesAnswer](ctx, c, request{method: "GET", path: "/syscheck/{agent_id}/last_scan", pathValues: []string{agentID}, params: params})
}

// ListBrowserExtensions calls GET /syscollector/{agent_id}/browser_extensions: list an agent's browser extensions.
//
// Returns the browser extensions on the agent's host. Agents report them since 4.14.0.
func (c *Client) ListBrowserExtensions(ctx context.Context, agentID string, params *ListBrowserExtensionsParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/browser_extensions", pathValues: []string{agentID}, params: params})
}

// ListAccountGroups calls GET /syscollector/{agent_id}/groups: list an agent's groups of accounts.
//
// Returns the groups of accounts on the agent's host. Agents report them since 4.14.0.
func (c *Client) ListAccountGroups(ctx context.Context, agentID string, params *ListAccountGroupsParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/groups", pathValues: []string{agentID}, params: params})
}

// GetHardware calls GET /syscollector/{agent_id}/hardware: get an agent's hardware.
//
// Returns one item with the processor, memory and board.
func (c *Client) GetHardware(ctx context.Context, agentID string, params *GetHardwareParams) (*HardwareAnswer, error) {
	return call[HardwareAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/hardware", pathValues: []string{agentID}, params: params})
}

// ListHotfixes calls GET /syscollector/{agent_id}/hotfixes: list an agent's hotfixes.
//
// Returns the installed Windows updates.
func (c *Client) ListHotfixes(ctx context.Context, agentID string, params *ListHotfixesParams) (*HotfixesAnswer, error) {
	return call[HotfixesAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/hotfixes", pathValues: []string{agentID}, params: params})
}

// ListAddresses calls GET /syscollector/{agent_id}/netaddr: list an agent's network addresses.
//
// Returns the IPv4 and IPv6 addresses of each interface.
func (c *Client) ListAddresses(ctx context.Context, agentID string, params *ListAddressesParams) (*AddressesAnswer, error) {
	return call[AddressesAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/netaddr", pathValues: []string{agentID}, params: params})
}

// ListInterfaces calls GET /syscollector/{agent_id}/netiface: list an agent's network interfaces.
//
// Returns each interface with its traffic counters.
func (c *Client) ListInterfaces(ctx context.Context, agentID string, params *ListInterfacesParams) (*InterfacesAnswer, error) {
	return call[InterfacesAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/netiface", pathValues: []string{agentID}, params: params})
}

// ListRoutes calls GET /syscollector/{agent_id}/netproto: list an agent's gateways.
//
// Returns the gateway and DHCP state of each interface and protocol.
func (c *Client) ListRoutes(ctx context.Context, agentID string, params *ListRoutesParams) (*RoutesAnswer, error) {
	return call[RoutesAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/netproto", pathValues: []string{agentID}, params: params})
}

// GetOperatingSystem calls GET /syscollector/{agent_id}/os: get an agent's operating system.
//
// Returns one item with the system's name, version and kernel.
func (c *Client) GetOperatingSystem(ctx context.Context, agentID string, params *GetOperatingSystemParams) (*OperatingSystemsAnswer, error) {
	return call[OperatingSystemsAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/os", pathValues: []string{agentID}, params: params})
}

// ListPackages calls GET /syscollector/{agent_id}/packages: list an agent's packages.
//
// Returns the installed programs and packages.
func (c *Client) ListPackages(ctx context.Context, agentID string, params *ListPackagesParams) (*PackagesAnswer, error) {
	return call[PackagesAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/packages", pathValues: []string{agentID}, params: params})
}

// ListPorts calls GET /syscollector/{agent_id}/ports: list an agent's ports.
//
// Returns the sockets that were open during the latest inventory scan.
func (c *Client) ListPorts(ctx context.Context, agentID string, params *ListPortsParams) (*PortsAnswer, error) {
	return call[PortsAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/ports", pathValues: []string{agentID}, params: params})
}

// ListProcesses calls GET /syscollector/{agent_id}/processes: list an agent's processes.
//
// Returns the processes that ran during the latest inventory scan.
func (c *Client) ListProcesses(ctx context.Context, agentID string, params *ListProcessesParams) (*ProcessesAnswer, error) {
	return call[ProcessesAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/processes", pathValues: []string{agentID}, params: params})
}

// ListServices calls GET /syscollector/{agent_id}/services: list an agent's services.
//
// Returns the system services on the agent's host. Agents report them since 4.14.0.
func (c *Client) ListServices(ctx context.Context, agentID string, params *ListServicesParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/services", pathValues: []string{agentID}, params: params})
}

// ListAccounts calls GET /syscollector/{agent_id}/users: list an agent's user accounts.
//
// Returns the accounts on the agent's host. Agents report them since 4.14.0.
func (c *Client) ListAccounts(ctx context.Context, agentID string, params *ListAccountsParams) (*ObjectsAnswer, error) {
	return call[ObjectsAnswer](ctx, c, request{method: "GET", path: "/syscollector/{agent_id}/users", pathValues: []string{agentID}, params: params})
}

// ListTasks calls GET /tasks/status: list tasks.
//
// Lists the upgrade tasks of all agents, by task ID.
func (c *Client) ListTasks(ctx context.Context, params *ListTasksParams) (*TasksAnswer, error) {
	return call[TasksAnswer](ctx, c, request{method: "GET", path: "/tasks/status", params: params})
}

// RemoveTrustedAddress calls DELETE /trusted-addresses: stop trusting an address or a network.
//
// Removes an entry, and returns it.
func (c *Client) RemoveTrustedAddress(ctx context.Context, params *RemoveTrustedAddressParams) (*TrustedAddressAnswer, error) {
	return call[TrustedAddressAnswer](ctx, c, request{method: "DELETE", path: "/trusted-addresses", params: params})
}

// ListTrustedAddresses calls GET /trusted-addresses: list the trusted addresses.
//
// Lists the trusted addresses and networks, the newest first. `address:trust` permits this too.
func (c *Client) ListTrustedAddresses(ctx context.Context, params *ListTrustedAddressesParams) (*TrustedAddressesAnswer, error) {
	return call[TrustedAddressesAnswer](ctx, c, request{method: "GET", path: "/trusted-addresses", params: params})
}

// AddTrustedAddress calls POST /trusted-addresses: trust an address or a network.
//
// Adds an entry, or replaces its reason, and returns it. No response blocks a trusted address, and its scans and failed logins raise no alerts. `address:trust` follows `lists:update` unless a policy names it.
func (c *Client) AddTrustedAddress(ctx context.Context, params *AddTrustedAddressParams, body NewTrustedAddress) (*TrustedAddressAnswer, error) {
	return call[TrustedAddressAnswer](ctx, c, request{method: "POST", path: "/trusted-addresses", params: params, contentType: "application/json", body: body})
}

// ListAcceptances calls GET /vulnerabilities/acceptances: list the acceptances.
//
// Lists the acceptances that can apply to the user's agents, including expired ones.
func (c *Client) ListAcceptances(ctx context.Context, params *ListAcceptancesParams) (*AcceptancesAnswer, error) {
	return call[AcceptancesAnswer](ctx, c, request{method: "GET", path: "/vulnerabilities/acceptances", params: params})
}

// AcceptFindings calls POST /vulnerabilities/acceptances: accept findings.
//
// Accepts the findings that match all given members. The user becomes the author, and needs the permissions on every agent that the acceptance reaches.
func (c *Client) AcceptFindings(ctx context.Context, params *AcceptFindingsParams, body NewAcceptance) (*AcceptanceAnswer, error) {
	return call[AcceptanceAnswer](ctx, c, request{method: "POST", path: "/vulnerabilities/acceptances", params: params, contentType: "application/json", body: body})
}

// RevokeAcceptance calls DELETE /vulnerabilities/acceptances/{acceptance_id}: revoke an acceptance.
//
// Deletes an acceptance and returns it. This needs the same permissions as creating it.
func (c *Client) RevokeAcceptance(ctx context.Context, acceptanceID string, params *RevokeAcceptanceParams) (*AcceptanceAnswer, error) {
	return call[AcceptanceAnswer](ctx, c, request{method: "DELETE", path: "/vulnerabilities/acceptances/{acceptance_id}", pathValues: []string{acceptanceID}, params: params})
}

// ListExposure calls GET /vulnerabilities/agents: count each agent's findings.
//
// One row for each agent. The most exposed comes first. With a filter on findings, only the agents that have some are listed.
func (c *Client) ListExposure(ctx context.Context, params *ListExposureParams) (*FleetExposureAnswer, error) {
	return call[FleetExposureAnswer](ctx, c, request{method: "GET", path: "/vulnerabilities/agents", params: params})
}

// ListCVEs calls GET /vulnerabilities/cves: list the CVEs of all agents.
//
// One row for each CVE. Known exploited ones come first, then the most severe.
func (c *Client) ListCVEs(ctx context.Context, params *ListCVEsParams) (*FleetCVEAnswer, error) {
	return call[FleetCVEAnswer](ctx, c, request{method: "GET", path: "/vulnerabilities/cves", params: params})
}

// ListFindings calls GET /vulnerabilities/findings: list the findings.
//
// One row for each agent, package, version and CVE, by agent.
func (c *Client) ListFindings(ctx context.Context, params *ListFindingsParams) (*FleetFindingAnswer, error) {
	return call[FleetFindingAnswer](ctx, c, request{method: "GET", path: "/vulnerabilities/findings", params: params})
}

// ListUncovered calls GET /vulnerabilities/uncovered: list the packages that no feed covers.
//
// One row for each origin and package. These packages have no findings, but may have CVEs. Running kernels come first, then the origins with the most agents.
func (c *Client) ListUncovered(ctx context.Context, params *ListUncoveredParams) (*FleetUncoveredAnswer, error) {
	return call[FleetUncoveredAnswer](ctx, c, request{method: "GET", path: "/vulnerabilities/uncovered", params: params})
}

// ListUncoveredAgents calls GET /vulnerabilities/uncovered/agents: list the agents of the packages that no feed covers.
//
// One row for each agent, package and version, by agent.
func (c *Client) ListUncoveredAgents(ctx context.Context, params *ListUncoveredAgentsParams) (*FleetAgentUncoveredAnswer, error) {
	return call[FleetAgentUncoveredAnswer](ctx, c, request{method: "GET", path: "/vulnerabilities/uncovered/agents", params: params})
}

// ListUpdates calls GET /vulnerabilities/updates: list what to upgrade.
//
// One row for each update, system and origin. Known exploited ones come first, then the most severe.
func (c *Client) ListUpdates(ctx context.Context, params *ListUpdatesParams) (*FleetUpdateAnswer, error) {
	return call[FleetUpdateAnswer](ctx, c, request{method: "GET", path: "/vulnerabilities/updates", params: params})
}
