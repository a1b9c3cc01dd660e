package agenttable

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"testudo/internal/lab/fakeagent"
)

// syncedSet describes a synchronised table (see component) for the tests. state is the
// template of a row. In it, KEY and SUM stand for the row's key and checksum. ALT is empty,
// except in a stale duplicate of the row.
type syncedSet struct {
	verb, rows, key, state string
	maxRows                int
}

func fimSet(verb, kind, filter, key string) syncedSet {
	return syncedSet{
		verb, "fim_entry WHERE " + filter, key,
		`{"path":"KEY","index":"KEY","version":3,"timestamp":1,"attributes":{"type":"` + kind + `","new":1,"checksum":"SUM"}}`, 40,
	}
}

func inventorySet(name, table, key, members string, maxRows int) syncedSet {
	return syncedSet{"syscollector_" + name, table + " WHERE TRUE", key, `{"attributes":{` + members + `,"checksum":"SUM"}}`, maxRows}
}

var syncedSets = []syncedSet{
	fimSet("syscheck", "file", "TRUE", "file"),
	fimSet("fim_file", "file", "type = 'file'", "file"),
	fimSet("fim_registry", "registry_value", "type <> 'file'", "full_path"),
	fimSet("fim_registry_key", "registry_key", "type = 'registry_key'", "full_path"),
	fimSet("fim_registry_value", "registry_value", "type = 'registry_value'", "full_path"),
	inventorySet("osinfo", "sys_osinfo", "os_name", `"os_name":"KEY"`, 1),
	inventorySet("hwinfo", "sys_hwinfo", "board_serial", `"board_serial":"KEY"`, 1),
	inventorySet("packages", "sys_programs", "item_id", `"name":"KEYALT","version":"1","item_id":"KEY"`, 40),
	inventorySet("hotfixes", "sys_hotfixes", "hotfix", `"hotfix":"KEY"`, 40),
	inventorySet("processes", "sys_processes", "pid", `"pid":"KEY"`, 40),
	inventorySet("ports", "sys_ports", "item_id", `"protocol":"tcp","local_ip":"::ALT","local_port":KEY,"item_id":"KEY"`, 40),
	inventorySet("network_iface", "sys_netiface", "item_id", `"name":"KEYALT","item_id":"KEY"`, 40),
	inventorySet("network_protocol", "sys_netproto", "item_id", `"iface":"KEYALT","dhcp":"unknown","item_id":"KEY"`, 40),
	inventorySet("network_address", "sys_netaddr", "item_id", `"iface":"e","address":"KEYALT","item_id":"KEY"`, 40),
	inventorySet("users", "sys_users", "user_name", `"user_name":"KEY"`, 40),
	inventorySet("groups", "sys_groups", "group_name", `"group_name":"KEY"`, 40),
	inventorySet("browser_extensions", "sys_browser_extensions", "item_id", `"package_name":"KEYALT","item_id":"KEY"`, 40),
	inventorySet("services", "sys_services", "item_id", `"service_id":"KEYALT","file_path":"","item_id":"KEY"`, 40),
}

// fakeAgent plays the agent's side of the synchronisation of one component.
type fakeAgent struct {
	syncedSet
	db     testDB
	random *rand.Rand
	sums   map[string]string // the agent's rows: checksums by key
	keys   []string          // keys of sums at the start of the round, sorted
	lossy  bool              // whether some messages get lost
	saved  int               // number of rows sent

	// impostor is true if the table may hold a wrong row with the same sync key as a
	// correct one. Repairing that takes two rounds: the first adds the correct row, and the
	// second removes the wrong one.
	impostor bool
}

func (a *fakeAgent) send(command string) string {
	if a.lossy && a.random.IntN(5) == 0 {
		return ""
	}
	reply := a.db.run(a.verb + " " + command)
	if !strings.HasPrefix(reply, "ok") {
		a.db.t.Errorf("%s: %s", command, reply)
	}
	return reply
}

func (a *fakeAgent) save(key, sum, alt string) {
	a.saved++
	a.send("save2 " + strings.NewReplacer("KEY", key, "SUM", sum, "ALT", alt).Replace(a.state))
}

// Len, Key and Checksum implement fakeagent.Rows.
func (a *fakeAgent) Len() int              { return len(a.keys) }
func (a *fakeAgent) Key(i int) string      { return a.keys[i] }
func (a *fakeAgent) Checksum(i int) string { return a.sums[a.keys[i]] }

// synchronise runs one round.
func (a *fakeAgent) synchronise() {
	a.keys = slices.Sorted(maps.Keys(a.sums))
	a.check(fakeagent.FirstCheck(a, 1))
}

// check sends the checksum of a range and acts on the reply.
func (a *fakeAgent) check(c fakeagent.Check) {
	reply := a.send(c.Type + " " + string(c.Data()))
	checks, states := fakeagent.React(a, c, strings.TrimPrefix(reply, "ok "))
	for _, half := range checks {
		a.check(half)
	}
	for _, i := range states {
		a.save(a.Key(i), a.Checksum(i), "")
	}
}

func (a *fakeAgent) randomKey() string { return fmt.Sprint(a.random.IntN(3 * a.maxRows)) }

func (a *fakeAgent) randomSum() string { return sha1Hex(fmt.Sprint(a.random.Int())) }

// change alters the agent's rows without telling the manager.
func (a *fakeAgent) change() {
	for range a.random.IntN(a.maxRows + 1) {
		if key := a.randomKey(); a.sums[key] != "" && a.random.IntN(2) == 0 {
			delete(a.sums, key)
		} else if a.sums[key] != "" || len(a.sums) < a.maxRows {
			a.sums[key] = a.randomSum()
		}
	}
	if a.random.IntN(15) == 0 {
		clear(a.sums)
	}
}

// damage alters the manager's rows.
func (a *fakeAgent) damage() {
	table, filter, _ := strings.Cut(a.rows, " WHERE ")
	for range a.random.IntN(6) {
		where := fmt.Sprintf(" WHERE %s AND rowid %% %d = 0", filter, 1+a.random.IntN(12))
		switch kind := a.random.IntN(5); {
		case kind == 0:
			a.db.rows("DELETE FROM " + table + where)
		case kind == 1:
			a.save(a.randomKey(), a.randomSum(), "")
		case kind == 2:
			a.save(a.randomKey(), a.randomSum(), "stale")
			a.impostor = strings.Contains(a.state, "ALT")
		case table == "fim_entry": // rows as an agent before 3.11 leaves them
			a.db.rows("UPDATE fim_entry SET checksum = NULL" + where)
		case kind == 3: // rows as an agent before 4.2 leaves them
			a.db.rows("UPDATE OR REPLACE " + table + " SET checksum = 'legacy', scan_id = 77" + where)
		default:
			a.db.rows("UPDATE " + table + " SET " + a.key + " = NULL" + where)
		}
	}
}

// After the upgrade to version 15, a synchronisation makes the agent resend each row once,
// and deletes the rows that the agent no longer has.
func TestUpgrade_AgentResendsInventory(t *testing.T) {
	for _, set := range syncedSets {
		if !strings.HasPrefix(set.verb, syncPrefix) || Oldest.LacksTable(set.verb) {
			continue
		}
		inTransaction(t, newFile(t), func(db testDB) {
			a := &fakeAgent{syncedSet: set, db: db, sums: map[string]string{}}
			for i := range min(set.maxRows, 5) {
				a.sums[fmt.Sprint(i)] = sha1Hex(fmt.Sprint(i))
			}
			a.synchronise()
			db.upgrade(withIndexedInventory)
			delete(a.sums, "2")
			a.saved = 0
			a.synchronise()
			if rows := db.rows("SELECT checksum FROM " + a.rows); a.saved != len(a.sums) || len(rows) != len(a.sums) {
				t.Errorf("%s: the agent has %d rows and sent %d; stored: %v", set.verb, len(a.sums), a.saved, rows)
			}
		})
	}
}

// However the table was damaged, a synchronisation without lost messages must make it equal
// to the agent's. The next synchronisation must send no rows.
func TestRun_SynchronisationConverges(t *testing.T) {
	for i, set := range syncedSets {
		t.Run(set.verb, func(t *testing.T) {
			inTransaction(t, newFileOf(t, Newest), func(db testDB) {
				a := &fakeAgent{syncedSet: set, db: db, random: rand.New(rand.NewPCG(13, uint64(i))), sums: map[string]string{}}
				for round := 0; round < 60 && !t.Failed(); round++ {
					if round%2 == 0 { // odd rounds test that damage is found although the agent's checksum is unchanged
						a.change()
					}
					a.damage()
					if a.lossy = round%3 == 0; a.lossy {
						a.synchronise()
					}
					a.lossy = false
					a.synchronise()
					if a.impostor {
						a.impostor = false
						a.synchronise()
					}
					var want []string
					for _, key := range slices.Sorted(maps.Keys(a.sums)) {
						want = append(want, fmt.Sprintf(`{"k":%q,"checksum":%q}`, key, a.sums[key]))
					}
					if got := db.rows("SELECT " + a.key + " AS k, checksum FROM " + a.rows + " ORDER BY k"); !slices.Equal(got, want) {
						t.Errorf("round %d:\n got %v\nwant %v", round, got, want)
					}
					a.saved = 0
					a.synchronise()
					if a.saved > 0 {
						t.Errorf("round %d: %d rows were sent again", round, a.saved)
					}
				}
			})
		})
	}
}
