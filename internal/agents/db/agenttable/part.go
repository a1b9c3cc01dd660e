package agenttable

import (
	"iter"
	"math/bits"
	"strings"

	"testudo/internal/platform/sqlitedb"
)

// Parts is a set of the parts of an agent's data. The agent reports each part on its own, so one
// can be current while another isn't. Nodes store and exchange these bits: add new ones at the end.
type Parts uint32

// The parts. Those that have no constant are further tables of the inventory; see [PartOfTable].
const (
	Policies Parts = 1 << iota
	Findings
	Benchmarks
	Files
	RegistryKeys
	RegistryValues
	System
	Hardware
	Packages

	AllParts  Parts = 1<<len(parts) - 1
	Baselines       = Files | RegistryKeys | RegistryValues
	Inventory       = AllParts &^ (Policies | Findings | Benchmarks | Baselines)
)

// rowSet is the rows of a table that match an SQL condition.
type rowSet struct{ table, filter string }

func (r rowSet) from() string { return " FROM " + r.table + " WHERE " + r.filter }

type part struct {
	verb  string
	sets  []rowSet   // the part is empty if the first set is
	sync  *component // nil unless the agent synchronises the part
	since Version
}

var parts = [...]part{
	plainPart("sca", "sca_check", "sca_check_rules", "sca_check_compliance", "sca_policy", "sca_scan_info"),
	plainPart("rootcheck", "pm_event"),
	plainPart("ciscat", "ciscat_results"),
	syncedPart("fim_file", files, rowSet{"fim_entry", "type = 'file'"}, rowSet{"scan_info", "module = 'fim'"}),
	syncedPart("fim_registry_key", registryKeys, rowSet{"fim_entry", "type <> 'file' AND type = 'registry_key'"}),
	syncedPart("fim_registry_value", registryValues, rowSet{"fim_entry", "type <> 'file' AND type = 'registry_value'"}),
	inventoryPart("osinfo"),
	inventoryPart("hwinfo"),
	inventoryPart("packages"),
	inventoryPart("hotfixes"),
	inventoryPart("processes"),
	inventoryPart("ports"),
	inventoryPart("network_iface"),
	inventoryPart("network_protocol"),
	inventoryPart("network_address"),
	inventoryPart("users"),
	inventoryPart("groups"),
	inventoryPart("browser_extensions"),
	inventoryPart("services"),
}

func plainPart(verb string, tables ...string) part {
	p := part{verb: verb}
	for _, name := range tables {
		p.sets = append(p.sets, rowSet{name, "TRUE"})
	}
	return p
}

func syncedPart(verb string, c *component, sets ...rowSet) part {
	return part{verb: verb, sync: c, sets: append(sets, rowSet{"sync_info", "component = '" + c.name + "'"})}
}

func inventoryPart(name string) part {
	t := tablesByName[name]
	p := syncedPart(syncPrefix+name, t.sync, rowSet{t.name, "TRUE"})
	p.since = t.since
	return p
}

func partsWhere(matches func(*part) bool) (set Parts) {
	for i := range parts {
		if matches(&parts[i]) {
			set |= 1 << i
		}
	}
	return set
}

// PartOfTable returns the parts whose items are in a table such as "sys_programs".
func PartOfTable(name string) Parts {
	return partsWhere(func(p *part) bool { return p.sets[0].table == name })
}

// PartsOf returns the parts that a command for [Run] reads or changes.
func PartsOf(command string) Parts {
	if change, ok := ChangeOf(command); ok {
		return partsWhere(func(p *part) bool { return change.Affects(p.sets[0].table) })
	}
	switch verb, _, _ := strings.Cut(command, " "); verb {
	case "syscheck":
		return Baselines
	case "fim_registry":
		return RegistryKeys | RegistryValues
	default:
		return partsWhere(func(p *part) bool { return p.verb == verb })
	}
}

// Parts returns the parts for which a database of this version has tables.
func (v Version) Parts() Parts { return partsWhere(func(p *part) bool { return p.since <= v }) }

// Each returns the single parts of the set.
func (p Parts) Each() iter.Seq[Parts] {
	return func(yield func(Parts) bool) {
		for rest := p & AllParts; rest != 0; rest &= rest - 1 {
			lowest := rest & -rest
			if !yield(lowest) {
				return
			}
		}
	}
}

// first returns the first part of a set that isn't empty.
func (p Parts) first() *part { return &parts[bits.TrailingZeros32(uint32(p))] }

// Verb returns the first word of a single part's commands, which is also its name in the agent's
// synchronisation.
func (p Parts) Verb() string { return p.first().verb }

// Filled returns the parts of the set that have rows.
func (p Parts) Filled(c *sqlitedb.Conn, v Version) (filled Parts, err error) {
	s := &session{conn: c}
	for one := range (p & v.Parts()).Each() {
		if _, found := s.first("SELECT 1" + one.first().sets[0].from()); found {
			filled |= one
		}
	}
	return filled, s.err
}

// PolicyIDs returns the policies of which the agent has reported a scan, up to a limit.
func PolicyIDs(c *sqlitedb.Conn, limit int) ([]string, error) {
	s := &session{conn: c}
	ids := s.column(`SELECT DISTINCT policy_id FROM sca_scan_info LIMIT ?1`, integer(int64(limit)))
	return ids, s.err
}
