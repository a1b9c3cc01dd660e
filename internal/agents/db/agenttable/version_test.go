package agenttable

import (
	"slices"
	"testing"
)

func (db testDB) expect(dialogue ...string) {
	db.t.Helper()
	for pair := range slices.Chunk(dialogue, 2) {
		if got := db.run(pair[0]); got != pair[1] {
			db.t.Errorf("version %d: %s\n got %s\nwant %s", db.version(), pair[0], got, pair[1])
		}
	}
}

func (db testDB) upgrade(to Version) {
	db.t.Helper()
	if err := Upgrade(db.conn, db.version(), to); err != nil {
		db.t.Fatal(err)
	}
}

func TestUpgrade_StepByStep(t *testing.T) {
	const (
		addUser = `dbsync users INSERTED {"user_name":"root","checksum":"c"}`
		list    = `due {"name":"vim","format":"deb","item_id":"i","location":"","size":0}` + "\n" + `ok {"status":"SUCCESS"}`
	)
	check := `syscollector_packages integrity_check_global {"id":5,"begin":"i","end":"i","checksum":"` + sha1Hex("c") + `"}`
	inTransaction(t, newFile(t), func(db testDB) {
		db.expect(
			`dbsync packages INSERTED {"name":"vim","format":"deb","item_id":"i","checksum":"c"}`, "ok ",
			`dbsync osinfo INSERTED {"os_name":"Debian","os_patch":"5","checksum":"c"}`, "ok ",
			check, "ok ")
		// Move os_build to the end of the table, where it is in a file that was upgraded
		// from an old release.
		db.rows("ALTER TABLE sys_osinfo DROP os_build")
		db.rows("ALTER TABLE sys_osinfo ADD os_build DEFAULT 'b'")

		db.upgrade(withoutFindings)
		db.expect(
			"osinfo get", `ok [{"scan_id":0,"os_name":"Debian","os_patch":"5","os_build":"b","checksum":"c","reference":""}]`,
			"package get not_triaged", list, "package get not_triaged", list,
			"osinfo set_triaged", "err Invalid osinfo action: set_triaged",
			`vuln_cves remove {"status":"VALID"}`, "err Invalid DB query syntax, near 'vuln_cves'",
			`syscollector_osinfo save2 {"attributes":{"os_name":"Debian","checksum":"d"}}`, "ok",
			`dbsync hotfixes INSERTED {"hotfix":"KB1","checksum":"c"}`, "ok ",
			check, "ok ")

		db.upgrade(withIndexedInventory)
		db.expect(
			"sql SELECT name FROM sys_programs", `ok [{"name":"vim"}]`,
			"package get", `ok {"status":"NOT_SYNCED"}`,
			check, "ok no_data",
			"package save 1|t|deb|vim|p|s|5|v|i|1.0|amd64|m|src|d|/l|item", "ok", "package del 1", "ok",
			addUser, "err",
			`syscollector_users integrity_clear {"id":1}`, "err Invalid Syscollector query syntax, near 'syscollector_users'")

		db.upgrade(Newest)
		db.expect(addUser, "ok ")
		inTransaction(t, newFileOf(t, Newest), func(fresh testDB) {
			const schema = "SELECT sql FROM sqlite_schema ORDER BY name"
			if got, want := db.rows(schema), fresh.rows(schema); !slices.Equal(got, want) {
				t.Errorf("got  %v\nwant %v", got, want)
			}
		})
	})
}

func TestRun_LaterValues(t *testing.T) {
	const user = `{"user_name":"u","user_id":-2,"user_uid_signed":-2,"user_group_id":0,"user_created":0,"user_password_last_change":1.5,"checksum":"c"}`
	const (
		selectUser = "sql SELECT user_id, user_uid_signed, user_group_id, user_created, user_password_last_change, process_pid FROM sys_users"
		wantUser   = `ok [{"user_uid_signed":-2,"user_group_id":0,"user_password_last_change":1.5}]`
	)
	inTransaction(t, newFileOf(t, Newest), func(db testDB) {
		db.expect(
			"dbsync users INSERTED "+user, "ok ", selectUser, wantUser,
			`syscollector_users save2 {"attributes":`+user+`}`, "ok", selectUser, wantUser,
			`syscollector_groups save2 {"attributes":{"checksum":"c"}}`, "err Cannot save Syscollector",

			`dbsync services INSERTED {"service_id":"s","file_path":"/a","checksum":"a"}`, "ok ",
			`dbsync services INSERTED {"service_id":"s","file_path":"/b","checksum":"b"}`, "ok ",
			`dbsync services DELETED {"service_id":"s","file_path":"/a"}`, "ok ",
			"sql SELECT file_path FROM sys_services", `ok [{"file_path":"/b"}]`,

			`fim_file save2 {"path":"/f","timestamp":1,"attributes":{"type":"file","inode":"9007199254740993"}}`, "ok",
			"sql SELECT inode FROM fim_entry", `ok [{"inode":9007199254740993}]`,
			`sca insert {"id":0,"policy_id":"p","check":{"id":0,"title":"T","result":"failed"}}`, "ok", "sca query 0", "ok found failed")
	})
}

// NeedsReindex must notice if just one of our indexes is missing. That happens after an
// upgrade by Wazuh, which rebuilds or adds some tables and leaves the others alone.
func TestNeedsReindex_AfterForeignUpgrade(t *testing.T) {
	inTransaction(t, newFileOf(t, Newest), func(db testDB) {
		for _, name := range []string{"programs_sync", "services_sync"} {
			db.rows("DROP INDEX " + name)
			for _, want := range []bool{true, false} {
				if needed, err := NeedsReindex(db.conn, Newest); needed != want || err != nil {
					t.Errorf("%s: NeedsReindex = %v, %v", name, needed, err)
				}
				if err := Reindex(db.conn, Newest); err != nil {
					t.Error(err)
				}
			}
		}
		db.expect("sql SELECT name FROM sqlite_schema WHERE type = 'trigger'", "ok []")
	})
}
