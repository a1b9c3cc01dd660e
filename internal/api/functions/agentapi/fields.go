package agentapi

import (
	"time"

	"testudo/internal/api/call/query"
	"testudo/internal/platform/lazyregexp"
)

// agentTable describes the agent table for API queries
// (docs/internals/functions.md#reading-agents).
func (a *API) agentTable() *query.Table {
	_, external := a.cfg.Database.(External)
	return &query.Table{
		From: "agent", Key: "id", Fields: agentFields, TimestampFilter: "id <> 0", Value: normaliseValue, Now: a.cfg.Now, Plain: external,
	}
}

// agentFields lists the fields in output order. The "os." fields must be adjacent, because
// they form one nested object. Unlike in Wazuh, "internal_key" isn't a field: searching or
// sorting would reveal an agent's key piece by piece.
var agentFields = []query.Field{
	{Name: "os.arch", Column: "os_arch"},
	{Name: "os.build", Column: "os_build", Version: &query.Version{Text: "os_build", Parts: 2}},
	{Name: "os.codename", Column: "os_codename"},
	{Name: "os.major", Column: "os_major", Version: &query.Version{Text: "os_major", Parts: 1}},
	{Name: "os.minor", Column: "os_minor", Version: &query.Version{Text: "os_minor", Parts: 1}},
	{Name: "os.name", Column: "os_name"},
	{Name: "os.platform", Column: "os_platform"},
	{Name: "os.uname", Column: "os_uname"},
	{
		Name: "os.version", Column: "os_version", Version: &query.Version{Text: "os_version", Parts: 4},
		Order: []string{"CAST(os_major AS INTEGER)", "CAST(os_minor AS INTEGER)"},
	},
	{Name: "id", Column: "id", Kind: query.Number},
	{Name: "name", Column: "name"},
	{Name: "ip", Column: "coalesce(ip, register_ip)"},
	{Name: "registerIP", Column: "register_ip"},
	{Name: "status", Column: "connection_status"},
	{Name: "status_code", Column: "status_code", Kind: query.Number},
	{Name: "version", Column: "version", Version: &agentVersion},
	{Name: "manager", Column: "manager_host"},
	{Name: "node_name", Column: "node_name"},
	{Name: "dateAdd", Column: "date_add", Kind: query.Timestamp},
	{Name: "lastKeepAlive", Column: "last_keepalive", Kind: query.Timestamp},
	{Name: "disconnection_time", Column: "disconnection_time", Kind: query.Timestamp, Epoch: true},
	{Name: "group", Column: "`group`", Kind: query.Names},
	{Name: "group_config_status", Column: "group_config_status"},
	{Name: "mergedSum", Column: "merged_sum"},
	{Name: "configSum", Column: "config_sum"},
}

// agentVersion extracts the version number from "Wazuh v4.7.5" or "Wazuh 4.7.5".
var agentVersion = query.Version{Text: "ltrim(substr(version, instr(version, 'v') + 1), 'Wazuh ')", Parts: 3}

var versionForm = lazyregexp.New(`(?i)^(wazuh ?)?v?(\d+\.\d+\.\d+)$`)

// normaliseValue converts a version to the stored form, "Wazuh v4.7.5", and returns other
// values unchanged. As in Wazuh, a version compared with "=" in a query is converted only
// if it starts with "Wazuh".
func normaliseValue(c query.Clause, isFilter bool) string {
	if c.Field != "version" {
		return c.Value
	}
	if m := versionForm.FindStringSubmatch(c.Value); m != nil && (isFilter || c.Op != query.Equal || m[1] != "") {
		return "Wazuh v" + m[2]
	}
	return c.Value
}

// timeEncoder encodes timestamps for replies. It caches the formatted date, because
// consecutive rows usually fall on the same day.
type timeEncoder struct {
	day  int64 // days since the Unix epoch
	text string
}

const daySeconds = 24 * 60 * 60

// append appends a Unix time, which must not be negative.
func (c *timeEncoder) append(dst []byte, seconds int64) []byte {
	if day := seconds / daySeconds; c.text == "" || day != c.day {
		c.day, c.text = day, time.Unix(seconds, 0).UTC().Format(`{"__wazuh_datetime__":"2006-01-02T`)
	}
	rest := seconds % daySeconds
	dst = append(dst, c.text...)
	dst = append(twoDigits(dst, rest/3600), ':')
	dst = append(twoDigits(dst, rest/60%60), ':')
	return append(twoDigits(dst, rest%60), `+00:00"}`...)
}

func twoDigits(dst []byte, n int64) []byte { return append(dst, byte('0'+n/10), byte('0'+n%10)) }
