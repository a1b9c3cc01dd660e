package agentcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/cli/command"
	"testudo/internal/ops/apiclient"
	"testudo/internal/platform/screen"
)

// agentDataCmd implements "testudo agents data".
type agentDataCmd struct {
	command.ClusterFlags
	Agent  string   `arg:"" help:"ID or name of the agent; 000 for the master itself."`
	Kind   string   `arg:"" enum:"files,os,hardware,packages,hotfixes,processes,ports,interfaces,addresses,gateways,users,groups,services,extensions,sca,rootcheck,ciscat" help:"What to show: files, os, hardware, packages, hotfixes, processes, ports, interfaces, addresses, gateways, users, groups, services, extensions (of browsers), sca, rootcheck or ciscat."`
	Policy string   `placeholder:"ID" help:"With sca: list the checks of this policy."`
	Search string   `placeholder:"TEXT" help:"Only rows that contain this text. In it, % stands for any text and _ for any character."`
	Query  string   `placeholder:"QUERY" help:"Only rows that match this API query, such as 'name~ssh;size>100'."`
	Fields []string `placeholder:"FIELD" help:"Show these fields. With --json, the default is all fields."`
	Sort   string   `placeholder:"FIELD" help:"Sort by this field."`
	Desc   bool     `help:"Sort in descending order."`
	Offset int      `help:"Skip this many rows."`
	Limit  int      `default:"100" help:"Maximum number of rows; 0 for all."`
	byFlag
}

// dataKind describes one kind of agent data: the API function that lists it, and the table
// that shows it.
type dataKind struct {
	module, function string
	element          string // value of the API argument element_type; "" if the function has none
	columns          string // fields of the table, separated by spaces
	order            string // field to sort by; "" for the API function's default order
}

func inventoryKind(element, columns, order string) dataKind {
	return dataKind{"wazuh.syscollector", "get_item_agent", element, columns, order}
}

// dataKinds maps each kind of data that "testudo agents data" can show to its definition.
var dataKinds = map[string]dataKind{
	"files":      {"wazuh.syscheck", "files", "", "file size uname mtime changes", "file"},
	"os":         inventoryKind("os", "hostname os.name os.version architecture scan.time", ""),
	"hardware":   inventoryKind("hardware", "cpu.name cpu.cores ram.total ram.free board_serial", ""),
	"packages":   inventoryKind("packages", "name version architecture format", "name"),
	"hotfixes":   inventoryKind("hotfixes", "hotfix scan_time", "hotfix"),
	"processes":  inventoryKind("processes", "pid ppid euser name cmd", "name"),
	"ports":      inventoryKind("ports", "protocol local.ip local.port state pid process", "local.port"),
	"interfaces": inventoryKind("netiface", "name type state mtu mac", "name"),
	"addresses":  inventoryKind("netaddr", "iface proto address netmask", "iface"),
	"gateways":   inventoryKind("netproto", "iface type gateway dhcp", "iface"),
	"users":      inventoryKind("users", "user.name user.id user.group_id user.home user.shell", "user.name"),
	"groups":     inventoryKind("groups", "group.name group.id group.users", "group.name"),
	"services":   inventoryKind("services", "service.id service.state service.enabled service.description", "service.id"),
	"extensions": inventoryKind("browser_extensions", "browser.name user.id package.name package.version", "package.name"),
	"sca":        {"wazuh.sca", "get_sca_list", "", "policy_id pass fail invalid score end_scan", "policy_id"},
	"rootcheck":  {"wazuh.rootcheck", "get_rootcheck_agent", "", "status date_last log", ""},
	"ciscat":     {"wazuh.ciscat", "get_ciscat_results", "", "benchmark profile pass fail score scan.time", ""},
}

// policyChecks replaces the dataKind "sca" when --policy is given. It lists that policy's
// checks.
var policyChecks = dataKind{"wazuh.sca", "get_sca_checks", "", "id result title", ""}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentDataCmd) Help() string {
	return "The node must be running. It asks the node that the agent reports to, so the command works on any node; a worker that has joined needs --url."
}

// Validate rejects invalid flag values.
func (c *agentDataCmd) Validate() error {
	switch {
	case c.Limit < 0 || c.Offset < 0:
		return errors.New("--limit and --offset must not be negative")
	case c.Policy != "" && c.Kind != "sca":
		return errors.New("--policy is only for sca")
	}
	return nil
}

// dataReport is the JSON output of "testudo agents data".
type dataReport struct {
	ID    string          `json:"id"`
	Name  string          `json:"name"`
	Total int             `json:"total"`
	Items []result.Object `json:"items"`
}

// printAgentJSON writes a report that has texts from an agent. It doesn't use command.WriteJSON, which
// would add the alias "role" for a network interface's "type".
func printAgentJSON(e *command.Env, r any) error {
	var text strings.Builder
	enc := json.NewEncoder(&text)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	if err := enc.Encode(r); err != nil {
		return err
	}
	return e.Print(highControls.ReplaceAllStringFunc(text.String(), func(control string) string {
		return fmt.Sprintf(`\u%04x`, []rune(control)[0])
	}))
}

// highControls matches the control characters that JSON leaves unescaped. A terminal may
// read them as the start of an escape sequence.
var highControls = regexp.MustCompile(`[\x{7f}-\x{9f}]`)

// Run prints a page of the agent's data.
func (c *agentDataCmd) Run(e *command.Env) error {
	access, err := openAccess(e, &c.RemoteFlags, c.HomeFlag, c.byFlag)
	if err != nil {
		return err
	}
	key := managerKey
	if !c.namesManager(c.Agent) {
		if key, err = access.find(c.Agent); err != nil {
			return err
		}
	}
	items, total, err := access.data(key.ID.String(), c)
	switch {
	case err != nil && !hasNoDatabase(err):
		return access.advise(err)
	case c.JSON:
		return printAgentJSON(e, dataReport{key.Text, key.Name, total, append([]result.Object{}, items...)})
	case total == 0 && c.Search+c.Query+c.Policy == "":
		return e.Print(screen.Printable(fmt.Sprintf("Agent %s, %s, has reported no data of the kind %s.", key.Text, key.Name, c.Kind)) + "\n")
	case total == 0:
		return e.Print("No such rows.\n")
	}
	names := c.Fields
	if len(names) == 0 {
		names = strings.Fields(c.kind().columns)
	}
	text := dataTable(names, items, screen.New(e.Out).Width())
	if len(items) < total {
		text += fmt.Sprintf("%d of %s; see --offset and --limit.\n", len(items), screen.Plural(total, "row"))
	}
	return e.Print(text)
}

func (c *agentDataCmd) kind() dataKind {
	if c.Policy != "" {
		return policyChecks
	}
	return dataKinds[c.Kind]
}

// rowsPerRequest is the largest page that the API returns.
const rowsPerRequest = 100000

// fetch returns the rows that the flags select, through the HTTP API.
func (c *agentDataCmd) fetch(ctx context.Context, cluster apiclient.Cluster, id string) (items []result.Object, _ int, _ error) {
	kind := c.kind()
	target := path.Join("/", strings.TrimPrefix(kind.module, "wazuh."), id, kind.element)
	if c.Policy != "" {
		target += "/checks/" + url.PathEscape(c.Policy)
	}
	query := url.Values{}
	for name, value := range map[string]string{"q": c.Query, "search": c.Search, "select": strings.Join(c.Fields, ","), "sort": cmp.Or(c.Sort, kind.order)} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if strings.HasPrefix(c.Search, "-") { // the API would take it for a negation
		query.Set("search", "%"+c.Search)
	}
	if c.Desc {
		query.Set("sort", "-"+query.Get("sort"))
	}
	for {
		if c.Offset > 0 || c.Kind != "os" && c.Kind != "hardware" { // these have one row, and no pages
			query.Set("offset", strconv.Itoa(c.Offset+len(items)))
			query.Set("limit", strconv.Itoa(min(cmp.Or(c.Limit, math.MaxInt)-len(items), rowsPerRequest)))
		}
		page, total, err := cluster.Items(ctx, target+"?"+query.Encode())
		if items = append(items, page...); err != nil || len(page) < rowsPerRequest || len(items) == c.Limit {
			return items, total, err
		}
	}
}

// arguments converts the flags to the arguments of the API function.
func (c *agentDataCmd) arguments(kind dataKind, id string) map[string]any {
	args := map[string]any{"agent_list": []string{id}, "offset": c.Offset, "limit": c.Limit, "q": c.Query, "select": c.Fields}
	if c.Limit == 0 {
		args["limit"] = nil
	}
	if c.Search != "" {
		args["search"] = map[string]any{"value": c.Search, "negation": false}
	}
	if by := cmp.Or(c.Sort, kind.order); by != "" || c.Desc {
		order := map[bool]string{false: "asc", true: "desc"}[c.Desc]
		args["sort"] = map[string]any{"fields": strings.Fields(by), "order": order}
	}
	switch {
	case kind.element != "":
		args["element_type"] = kind.element
	case c.Policy != "":
		args["policy_id"] = c.Policy
	case c.Kind == "rootcheck":
		args["filters"] = map[string]string{"status": "all"} // Wazuh nodes require an explicit status filter
	}
	return args
}

// dataTable formats the named fields of the items as a table.
func dataTable(names []string, items []result.Object, width int) string {
	columns := make([]screen.Column, len(names))
	for i, name := range names {
		columns[i].Title = name
	}
	rows := make([][]string, len(items))
	for i, item := range items {
		for _, name := range names {
			rows[i] = append(rows[i], screen.Printable(fieldText(item, name)))
		}
	}
	return screen.Table(columns, rows, width)
}

// fieldText returns the value of a field such as "name" or "os.name" as text, or "-" if
// the item has none.
func fieldText(item result.Object, name string) string {
	outer, inner, nested := strings.Cut(name, ".")
	value := item.Get(outer)
	if value == nil {
		value, nested = item.Get(name), false // the API flattens an object with one member to "outer.inner"
	}
	if value == nil {
		return "-"
	}
	if nested && value[0] == '{' {
		if object, err := result.SplitObject(value); err == nil {
			return fieldText(object, inner)
		}
	}
	var text string
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return cmp.Or(text, "-")
}
