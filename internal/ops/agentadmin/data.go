package agentadmin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"math"
	"net/http"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/ops/ctl"
)

// dataKind describes one kind of an agent's data (docs/internals/functions.md#agents-data).
type dataKind struct {
	operation string // the ID of the API's operation that lists it
	columns   string // its main fields, separated by spaces
	order     string // field to sort by; "" for the API function's default order
}

// dataKinds maps each kind of data that "testudo agents data" can show to its definition.
var dataKinds = map[string]dataKind{
	"files":      {"listSyscheckFiles", "file size uname mtime changes", "file"},
	"os":         {"getOperatingSystem", "hostname os.name os.version architecture scan.time", ""},
	"hardware":   {"getHardware", "cpu.name cpu.cores ram.total ram.free board_serial", ""},
	"packages":   {"listPackages", "name version architecture format", "name"},
	"hotfixes":   {"listHotfixes", "hotfix scan_time", "hotfix"},
	"processes":  {"listProcesses", "pid ppid euser name cmd", "name"},
	"ports":      {"listPorts", "protocol local.ip local.port state pid process", "local.port"},
	"interfaces": {"listInterfaces", "name type state mtu mac", "name"},
	"addresses":  {"listAddresses", "iface proto address netmask", "iface"},
	"gateways":   {"listRoutes", "iface type gateway dhcp", "iface"},
	"users":      {"listAccounts", "user.name user.id user.group_id user.home user.shell", "user.name"},
	"groups":     {"listAccountGroups", "group.name group.id group.users", "group.name"},
	"services":   {"listServices", "service.id service.state service.enabled service.description", "service.id"},
	"extensions": {"listBrowserExtensions", "browser.name user.id package.name package.version", "package.name"},
	"sca":        {"listSCAPolicies", "policy_id pass fail invalid score end_scan", "policy_id"},
	"rootcheck":  {"listRootcheckFindings", "status date_last log", ""},
	"ciscat":     {"listCiscatResults", "benchmark profile pass fail score scan.time", ""},
}

// policyChecks replaces the dataKind "sca" when --policy is given. It lists that policy's
// checks.
var policyChecks = dataKind{"listSCAChecks", "id result title", ""}

// DataQuery selects rows of an agent's data. Its fields are the flags of "testudo agents data".
type DataQuery struct {
	Kind, Policy  string
	Search, Query string
	Fields        []string
	Sort          string
	Desc          bool
	Offset, Limit int // a Limit of 0 means all
}

func (q DataQuery) kind() dataKind {
	if q.Policy != "" {
		return policyChecks
	}
	return dataKinds[q.Kind]
}

// Columns returns the fields that a table of the rows shows.
func (q DataQuery) Columns() []string {
	if len(q.Fields) > 0 {
		return q.Fields
	}
	return strings.Fields(q.kind().columns)
}

// args returns the arguments of the API function, without those for pages.
func (q DataQuery) args(id string) ctl.Args {
	args := ctl.Args{"agent_list": []string{id}}
	if q.Query != "" {
		args["q"] = q.Query
	}
	if len(q.Fields) > 0 {
		args["select"] = q.Fields
	}
	if q.Search != "" {
		args["search"] = ctl.Search{Value: q.Search}
	}
	switch by := strings.Fields(cmp.Or(q.Sort, q.kind().order)); {
	case q.Desc:
		args["sort"] = ctl.Sort{Fields: by, Order: "desc"}
	case len(by) > 0:
		args["sort"] = ctl.Sort{Fields: by, Order: "asc"}
	}
	if q.Policy != "" {
		args["policy_id"] = q.Policy
	}
	if q.Kind == "rootcheck" { // Wazuh nodes require an explicit status filter
		args["filters"] = ctl.Implied{Value: ctl.Args{"status": "all"}}
	}
	return args
}

// Rows holds rows of an agent's data.
type Rows struct {
	Items   []result.Object
	Total   int       // the number of matches without the limit
	AsOf    time.Time // when the data was current; zero if the node doesn't say
	IsStale bool      // the data may be incomplete or outdated
}

// ErrStale is the error of a command that has shown stale data.
var ErrStale = errors.New("the agent's data may be incomplete or outdated, " +
	"because it isn't synchronised yet; " +
	"that needs a connected agent. 'testudo status' shows whether a node with newer data is absent")

// Data asks the node that an agent reports to for rows of the agent's data.
func (a *Admin) Data(ctx context.Context, id string, q DataQuery) (rows Rows, err error) {
	args := q.args(id)
	hasOneRow := q.Kind == "os" || q.Kind == "hardware" // their operations have no pages
	for {
		if q.Offset > 0 || !hasOneRow {
			args["offset"] = q.Offset + len(rows.Items)
			missing := cmp.Or(q.Limit, math.MaxInt) - len(rows.Items)
			args["limit"] = min(missing, ctl.MaxPage)
		}
		outcome, err := a.node.Call(ctx, q.kind().operation, args)
		if hasNoDatabase(err) {
			return Rows{}, nil
		}
		if hasCode(outcome.Failed[id], errcode.DataStale) {
			rows.IsStale = true
			err = nil
		}
		page, err := ctl.Items[result.Object](outcome, err)
		rows.Items = append(rows.Items, page...)
		rows.Total = outcome.Total
		rows.AsOf = outcome.AsOf[id]
		if err != nil || len(page) < ctl.MaxPage || len(rows.Items) == q.Limit {
			return rows, a.node.Advise(err)
		}
	}
}

// LastScan returns when an agent last scanned a policy, or the zero time if that is unknown.
func (a *Admin) LastScan(ctx context.Context, id, policy string) (time.Time, error) {
	policies, err := a.Data(ctx, id, DataQuery{Kind: "sca"})
	if err != nil {
		return time.Time{}, err
	}
	for _, item := range policies.Items {
		var scan struct {
			Policy string    `json:"policy_id"`
			End    time.Time `json:"end_scan"`
		}
		err := json.Unmarshal(item.JSON(), &scan)
		if err == nil && scan.Policy == policy {
			return scan.End, nil
		}
	}
	return time.Time{}, nil
}

// hasNoDatabase reports whether err only says that an agent has never reported anything.
func hasNoDatabase(err error) bool {
	if f, ok := errors.AsType[*errcode.Error](err); ok {
		return f.Code == errcode.DatabaseRead && f.Class == errcode.ClassBadRequest
	}
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Code == int(errcode.DatabaseRead) && refusal.Status == http.StatusBadRequest
}
