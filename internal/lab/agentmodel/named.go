package agentmodel

// Package is a Debian package of an inventory that people will read.
type Package struct{ Name, Source, Version, Vendor string }

// Port is a listening TCP port of such an inventory.
type Port struct {
	Number  int
	Process string
}

// NamedInventory is like Inventory, but has the given packages and ports.
func NamedInventory(seed uint32, installed []Package, listening []Port) []*Table {
	namedPackages := inventoryKind("packages", packages.table, packages.keyColumn, row.id,
		`"architecture":"amd64","description":"A made-up installation","format":"deb","name":%q,"source":%q,"vendor":%q,"version":%q`,
		func(r row) []any {
			p := installed[r.number-1]
			return []any{p.Name, p.Source, p.Vendor, p.Version}
		})
	namedPorts := inventoryKind("ports", ports.table, ports.keyColumn, row.id,
		`"inode":%d,"local_ip":"0.0.0.0","local_port":%d,"pid":%d,"process":%q,"protocol":"tcp","state":"listening"`,
		func(r row) []any {
			p := listening[r.number-1]
			return []any{20_000 + r.number, p.Number, r.pid(), p.Process}
		})
	tables := Inventory(seed, MinRows)
	for i, t := range tables {
		switch t.kind {
		case packages:
			tables[i] = newTable(namedPackages, seed, len(installed))
		case ports:
			tables[i] = newTable(namedPorts, seed, len(listening))
		}
	}
	return tables
}

// Windows is a version of Windows, such as "Microsoft Windows 11 Pro" with the build "26100.200".
type Windows struct{ Name, Release, Build string }

// System returns the description of the system in keep-alives.
func (w Windows) System() string { return w.Name + " [Ver: 10.0." + w.Build + "]" }

// WindowsInventory returns the inventory of a Windows host with one application.
func WindowsInventory(seed uint32, host string, version Windows) []*Table {
	windows := inventoryKind("osinfo", system.table, system.keyColumn, func(row) string { return version.Name },
		`"architecture":"x86_64","hostname":%[1]q,"os_build":%[2]q,"os_display_version":%[3]q,"os_major":"10","os_minor":"0",`+
			`"os_name":%[4]q,"os_platform":"windows","os_version":"10.0.%[2]s"`,
		func(row) []any { return []any{host, version.Build, version.Release, version.Name} })
	applications := inventoryKind("packages", packages.table, packages.keyColumn, row.id,
		`"architecture":"x86_64","format":"win","name":"Made-up Browser","vendor":"Made-up Software","version":"128.0"`,
		func(row) []any { return nil })
	return []*Table{
		newTable(applications, seed, 1), newTable(hotfixes, seed, 2), newTable(windows, seed, 1), newTable(hardware, seed, 1),
	}
}
