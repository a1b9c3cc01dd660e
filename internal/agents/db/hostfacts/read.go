package hostfacts

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"unique"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/sqlitedb"
)

// The limits of one agent's facts of one topic. An agent that exceeds one has the gap Oversized.
const (
	MaxItems     = 50_000
	MaxTextBytes = 2048 // of one value, such as a package's name
	MaxHostBytes = 3 << 20
)

const windows = "windows"

var portsPart = agenttable.PartOfTable("sys_ports")

// parts returns the parts of an agent's data from which a single topic is read.
func (t Topics) parts() agenttable.Parts {
	switch t {
	case Software:
		return agenttable.System | agenttable.Packages
	case Ports:
		return portsPart
	default:
		return agenttable.Policies
	}
}

// needsOnlySystem reports whether the state of the host's table of packages doesn't matter.
func (h *Host) needsOnlySystem() bool {
	return h != nil && h.System.Platform == windows && len(h.Packages) == 0
}

// reader reads one topic from an agent's database. It keeps the first error, and then skips all queries.
type reader struct {
	conn *sqlitedb.Conn
	// comparesSums makes the reader detect synchronisations itself, because no datamove.Keeper
	// follows them.
	comparesSums bool

	host        Host
	bytes       int
	isOversized bool
	err         error
}

var errEnough = errors.New("the limit of facts is reached")

// read returns the facts, or nil if there are none.
func (r *reader) read(topic Topics) (host *Host, gap Gap) {
	switch topic {
	case Software:
		gap = r.software()
	case Ports:
		gap = r.ports()
	default:
		gap = r.checks()
	}
	switch {
	case r.isOversized:
		gap = Oversized
	case gap != NoGap && r.host.hasFactsOf(&Host{}):
		return nil, gap
	}
	return new(r.host), gap
}

// each visits the rows of a query, up to the limits, and returns their number.
func (r *reader) each(query string, visit func(*sqlitedb.Stmt)) (rows int) {
	if r.err != nil {
		return 0
	}
	err := sqlitedb.SelectOnce(r.conn, query, func(row *sqlitedb.Stmt) error {
		if rows == MaxItems || r.bytes > MaxHostBytes {
			r.isOversized = true
			return errEnough
		}
		rows++
		visit(row)
		return nil
	})
	if !errors.Is(err, errEnough) {
		r.err = err
	}
	return rows
}

// has reports whether the query "SELECT 1 FROM rows" finds anything.
func (r *reader) has(rows string) bool {
	return r.each("SELECT 1 FROM "+rows+" LIMIT 1", func(*sqlitedb.Stmt) {}) > 0
}

// text returns a column. Agents send a space for an unknown value.
func (r *reader) text(row *sqlitedb.Stmt, column int) string {
	value := strings.TrimSpace(row.ColumnText(column))
	if len(value) > MaxTextBytes {
		value = strings.Clone(value[:MaxTextBytes])
		r.isOversized = true
	}
	r.bytes += len(value)
	return value
}

func (r *reader) software() Gap {
	const systemQuery = `SELECT os_platform, os_name, os_version, os_major, os_minor, os_build, os_display_version,
		release, version, architecture FROM sys_osinfo ORDER BY rowid DESC LIMIT 1`
	system := &r.host.System
	r.each(systemQuery, func(row *sqlitedb.Stmt) {
		for i, field := range system.Fields() {
			*field = r.text(row, i)
		}
	})
	if system.IsWindows() { // earlier agents leave the platform out
		system.Platform = windows
	}

	var list []unique.Handle[Package]
	r.each(`SELECT name, version, architecture, source, format, vendor FROM sys_programs`, func(row *sqlitedb.Stmt) {
		list = append(list, unique.Make(Package{
			Name:         r.text(row, 0),
			Version:      r.text(row, 1),
			Architecture: r.text(row, 2),
			Source:       r.text(row, 3),
			Format:       r.text(row, 4),
			Vendor:       r.text(row, 5),
		}))
	})
	r.host.Packages = sortedSet(list, comparePackages)

	switch {
	case r.isSynchronising("sys_osinfo"):
		return Stale
	case r.host.needsOnlySystem():
		return NoGap
	case r.has("sys_programs WHERE scan_id > 0") && !r.wasChecked("packages"): // an old agent's first scan
		return Stale
	}
	return r.tableGap("sys_programs", "packages")
}

func (r *reader) ports() Gap {
	// A UDP socket has no state. It takes datagrams from anybody unless it is connected to a remote port.
	const query = `SELECT lower(rtrim(protocol, '46')), local_ip, local_port, process FROM sys_ports
		WHERE local_port BETWEEN 1 AND 65535 AND (state LIKE 'listen%' OR protocol LIKE 'udp%' AND coalesce(remote_port, 0) = 0)`
	var list []unique.Handle[Port]
	r.each(query, func(row *sqlitedb.Stmt) {
		list = append(list, unique.Make(Port{
			Protocol: r.text(row, 0),
			Address:  r.text(row, 1),
			Number:   uint16(row.ColumnInt(2)),
			Process:  r.text(row, 3),
		}))
	})
	r.host.Ports = sortedSet(list, comparePorts)
	return r.tableGap("sys_ports", "ports")
}

func (r *reader) checks() Gap {
	rows := r.each(`SELECT policy_id, id, title, result FROM sca_check ORDER BY id`, func(row *sqlitedb.Stmt) {
		check := unique.Make(Check{Policy: r.text(row, 0), ID: row.ColumnInt(1), Title: r.text(row, 2)})
		switch row.ColumnText(3) {
		case "failed":
			r.host.Failed = append(r.host.Failed, check)
		case "passed":
			r.host.Passed = append(r.host.Passed, check)
		}
	})

	lacksSummary := r.has("sca_check WHERE policy_id NOT IN (SELECT policy_id FROM sca_scan_info)")
	lacksResults := r.has("sca_scan_info AS scan WHERE total_checks > (SELECT count(*) FROM sca_check WHERE policy_id = scan.policy_id)")
	switch {
	case lacksSummary, lacksResults:
		return Stale
	case rows == 0 && !r.has("sca_scan_info"):
		return NotReported
	}
	return NoGap
}

// tableGap returns the gap that the database itself shows for a table of the inventory.
func (r *reader) tableGap(table, component string) Gap {
	hasTwoScans := r.has(table + " WHERE scan_id > (SELECT min(scan_id) FROM " + table + ")")
	switch {
	case hasTwoScans, r.isSynchronising(table):
		return Stale
	case r.wasChecked(component):
		return NoGap
	case !r.has(table):
		return NotReported
	case !r.has("sys_osinfo"): // the database has only the changes since it was lost
		return Stale
	}
	return NoGap
}

// wasChecked reports whether the agent has ever sent a table's checksum, or ended a scan of its packages.
func (r *reader) wasChecked(component string) bool {
	return r.has("sync_info WHERE component = 'syscollector-" + component + "' AND n_attempts > 0")
}

func (r *reader) isSynchronising(table string) (differs bool) {
	if r.comparesSums && r.err == nil {
		differs, r.err = agenttable.IsSynchronising(r.conn, table)
	}
	return differs
}

// sortedSet returns the distinct values in order, without spare capacity.
func sortedSet[T comparable](list []unique.Handle[T], compare func(a, b unique.Handle[T]) int) []unique.Handle[T] {
	slices.SortFunc(list, compare)
	return slices.Clone(slices.Compact(list))
}

func comparePackages(x, y unique.Handle[Package]) int {
	if order := strings.Compare(x.Value().Name, y.Value().Name); order != 0 {
		return order
	}
	a, b := x.Value(), y.Value()
	return cmp.Or(
		cmp.Compare(a.Version, b.Version),
		cmp.Compare(a.Architecture, b.Architecture),
		cmp.Compare(a.Source, b.Source),
		cmp.Compare(a.Format, b.Format),
		cmp.Compare(a.Vendor, b.Vendor),
	)
}

func comparePorts(x, y unique.Handle[Port]) int {
	a, b := x.Value(), y.Value()
	return cmp.Or(
		cmp.Compare(a.Number, b.Number),
		cmp.Compare(a.Protocol, b.Protocol),
		cmp.Compare(a.Address, b.Address),
		cmp.Compare(a.Process, b.Process),
	)
}
