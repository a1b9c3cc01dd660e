package moduleapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// scanView returns a view of a table that inventory scans fill. The first field in names
// must be the scan ID. These tables store their dates as text.
func scanView(table, names string, aliases map[string]string) *view {
	v := &view{from: table, key: "rowid", fields: fields(names), aliases: aliases, formats: map[string]format{}}
	v.order = v.fields[0].Name
	for i := range v.fields {
		if f := &v.fields[i]; f.Kind == query.Timestamp {
			f.Seconds, v.formats[f.Name] = strings.ReplaceAll(secondsOfText, "$", f.Column), fromDateText
		} else if f.Name == "architecture" {
			f.HasAll = true // "all" is a real value here: Debian uses it for architecture-independent packages
		}
	}
	return v
}

// secondsOfText is an SQL expression that converts a date to Unix time. Replace $ with the
// column's name. Agents write dates as "2024/03/01 12:00:00", as "20240301" or as a Unix
// time.
const secondsOfText = `CAST(CASE WHEN $ GLOB '[0-9][0-9][0-9][0-9][-/]*' THEN strftime('%s', replace($, '/', '-'))` +
	` WHEN length($) = 8 THEN strftime('%s', substr($, 1, 4) || '-' || substr($, 5, 2) || '-' || substr($, 7)) ELSE $ END AS INTEGER)`

// inventoryViews holds the views of the inventory by element type.
var inventoryViews = map[string]*view{
	"os": scanView("sys_osinfo", "scan.id# scan.time@ hostname architecture os.name os.version os.major os.minor os.build "+
		"os.display_version os.codename os.platform os_release version sysname release",
		map[string]string{"os_name": "os.name", "os_version": "os.version"}),
	"hardware": scanView("sys_hwinfo", "scan.id# scan.time@ board_serial cpu.name cpu.cores# cpu.mhz# ram.total# ram.free# ram.usage#", nil),
	"packages": scanView("sys_programs", "scan.id# scan.time@ format name priority section size# vendor install_time@ version "+
		"architecture multiarch source description location", nil),
	"processes": scanView("sys_processes", "scan.id# scan.time@ pid name state ppid# utime# stime# cmd argvs euser ruser suser "+
		"egroup rgroup sgroup fgroup priority# nice# size# vm_size# resident# share# start_time# pgrp# session# nlwp# tgid# tty# processor#", nil),
	"ports": scanView("sys_ports", "scan.id# scan.time@ protocol local.ip local.port# remote.ip remote.port# tx_queue# rx_queue# "+
		"inode# state pid# process", nil),
	"netaddr":  scanView("sys_netaddr", "scan.id# iface proto address netmask broadcast", map[string]string{"iface_name": "iface"}),
	"netproto": scanView("sys_netproto", "scan.id# iface type gateway dhcp", nil),
	"netiface": scanView("sys_netiface", "scan.id# scan.time@ name adapter type state mtu# mac "+
		"tx.packets# tx.bytes# tx.errors# tx.dropped# rx.packets# rx.bytes# rx.errors# rx.dropped#", nil),
	"hotfixes": scanView("sys_hotfixes", "scan_id# scan_time@ hotfix", nil),

	"users": laterView("sys_users", "user.name user.full_name user.home user.id# user.uid_signed# user.uuid user.groups "+
		"user.group_id# user.group_id_signed# user.created# user.roles user.shell user.type user.is_hidden# user.is_remote# "+
		"user.last_login# user.auth_failed_count# user.auth_failed_timestamp# user.password_expiration_date# "+
		"user.password_hash_algorithm user.password_inactive_days# user.password_last_change# "+
		"user.password_max_days_between_changes# user.password_min_days_between_changes# user.password_status "+
		"user.password_warning_days_before_expiration# process_pid# host_ip login.status# login.tty login.type"),
	"groups": laterView("sys_groups", "group.id# group.name group.description group.id_signed# group.uuid group.is_hidden# group.users"),
	"browser_extensions": laterView("sys_browser_extensions", "browser.name browser.profile_name browser.profile_path "+
		"browser.profile_referenced# user.id package.name package.id package.version package.description package.vendor "+
		"package.build_version package.path package.reference package.permissions package.type package.enabled# "+
		"package.autoupdate# package.visible# package.persistent# package.from_webstore# package.installed file_hash.sha256"),
	"services": laterView("sys_services", "service.id service.name service.description service.type service.state "+
		"service.sub_state service.enabled service.start_type service.restart service.frequency# service.starts_on_mount# "+
		"service.starts_on_path_modified service.starts_on_not_empty_directory service.inetd_compatibility# service.address "+
		"service.exit_code# service.win32_exit_code# service.following service.object_path service.target_ephemeral_id# "+
		"service.target_type service.target_address process.pid# process.executable process.args process.user_name "+
		"process.group_name process.working_directory process.root_directory file.path log_file.path error_log_file.path"),
}

// laterView returns a view of a table that was added in Wazuh 4.14. It has the named
// fields, plus scan.id, scan.time and checksum.
func laterView(table, names string) *view {
	v := scanView(table, "scan.id# scan.time@ "+names+" checksum", nil)
	v.loneFlat, v.optional = true, true
	return v
}

// errNoTable is the cause of the error that [view.checkTable] returns.
var errNoTable = errors.New("the agent's database lacks the table")

// checkTable fails with error 2007 if db lacks the view's table. An empty list would
// wrongly suggest that the agent has no such items.
func (v *view) checkTable(ctx context.Context, db query.SQLQuerier) error {
	if !v.optional {
		return nil
	}
	found, err := numbers(ctx, db, query.Statement{SQL: "SELECT 1 FROM sqlite_master WHERE name = ?", Args: []any{v.from}, Columns: 1})
	if err != nil || len(found) > 0 {
		return err
	}
	return &errcode.Error{
		Code: errcode.DatabaseRead, Class: errcode.ClassInternal, Err: errNoTable,
		Extra: "The agent's node doesn't store this information, because it keeps the databases of a release before 4.14",
	}
}

// unixFields are the fields of the element type "os" that Windows agents don't have.
var unixFields = []string{"os.codename", "os.platform", "sysname", "release"}

var ciscatView = scanView("ciscat_results", "scan.id# scan.time@ benchmark profile pass# fail# error# notchecked# unknown# score#", nil)

type inventoryArgs struct {
	listArgs
	Type string `json:"element_type"`
}

func (a inventoryArgs) narrow(parts agenttable.Parts) agenttable.Parts {
	if v := inventoryViews[cmp.Or(a.Type, "os")]; v != nil {
		return agenttable.PartOfTable(v.from)
	}
	return parts
}

// inventory implements syscollector.get_item_agent.
func (a *API) inventory(ctx context.Context, s *agentapi.Selection, args inventoryArgs) (*result.Affected, error) {
	kind := cmp.Or(args.Type, "os")
	v := inventoryViews[kind]
	if v == nil {
		return nil, &dapi.ArgumentError{Function: "wazuh.syscollector.get_item_agent", Reason: "unknown element_type"}
	}
	l, err := a.newListing(v, &args.listArgs)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All specified syscollector information was returned", SomeMsg: "Some syscollector information was not returned",
		NoneMsg: "No syscollector information was returned",
	}
	if kind != "os" || l.request.Select != nil {
		return r, a.addAgents(ctx, r, s, l, nil)
	}
	// Choose the default fields of "os" for each agent, because Windows agents lack the
	// Unix ones.
	all := l.fields
	windows := slices.DeleteFunc(slices.Clone(all), func(f *query.Field) bool { return slices.Contains(unixFields, f.Name) })
	return r, a.addAgents(ctx, r, s, l, func(id agent.ID) ([]*query.Field, error) {
		info, err := a.info(ctx, id)
		if info.isWindows() {
			return windows, err
		}
		return all, err
	})
}

// ciscat implements ciscat.get_ciscat_results.
func (a *API) ciscat(ctx context.Context, s *agentapi.Selection, args listArgs) (*result.Affected, error) {
	l, err := a.newListing(ciscatView, &args)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All CISCAT results were returned", SomeMsg: "Some CISCAT results were not returned", NoneMsg: "No CISCAT results were returned",
	}
	return r, a.addAgents(ctx, r, s, l, nil)
}

// addAgents queries each selected agent's database, adds the requested page of rows to r,
// and sorts the items. If fieldsOf isn't nil, it chooses the fields for each agent.
func (a *API) addAgents(ctx context.Context, r *result.Affected, s *agentapi.Selection, l *listing, fieldsOf func(agent.ID) ([]*query.Field, error)) error {
	add := func(id agent.ID) (err error) {
		if fieldsOf != nil {
			if l.fields, err = fieldsOf(id); err != nil {
				return err
			}
		}
		db, err := a.open(id)
		if err != nil {
			return err
		}
		if err := l.view.checkTable(ctx, db); err != nil {
			return err
		}
		return l.addTo(ctx, r, db, result.Member{Name: "agent_id", Value: json.RawMessage(strconv.Quote(id.String()))})
	}
	for _, id := range s.Enrolled(r) {
		switch err := add(id); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, errNoDatabase) && !s.Named: // skip an agent that has reported nothing, unless the user named it
		case errors.Is(err, errNoDatabase) && a.isStale(ctx, id, agenttable.PartOfTable(l.view.from)): // reader names it
		case errcode.Has(err, errcode.UnknownAgent), errors.Is(err, errNoTable):
			r.Fail(errcode.From(err), errcode.TextID(id.String()))
		case err != nil:
			return err
		}
	}
	return l.sortItems(r)
}

// sortItems sorts the items of several agents, and records the order in r so that the
// answers of several nodes can be merged.
func (l *listing) sortItems(r *result.Affected) error {
	by := l.request.Sort
	if by == nil || len(by.Fields) == 0 {
		by = &query.Sort{Fields: []string{"agent_id"}, Order: "asc"}
	}
	r.SortFields = by.Fields
	for _, name := range by.Fields {
		casting := "str"
		if f := l.table.Field(name); f != nil && f.Kind == query.Number {
			casting = "float"
		}
		r.SortCasting, r.SortAscending = append(r.SortCasting, casting), append(r.SortAscending, by.Order == "asc")
	}
	if r.Sort() == nil {
		return nil
	}
	// Sorting fails if an agent has stored text in a numeric column. Sort by text instead.
	r.SortCasting = slices.Repeat([]string{"str"}, len(by.Fields))
	return r.Sort()
}
