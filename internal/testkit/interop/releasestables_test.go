//go:build interop

package interop

import (
	"crypto/sha1"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

// tableServer is a server of per-agent databases: wazuh-db or Testudo's.
type tableServer struct {
	t   *testing.T
	dir string
	// ask returns all messages of the reply to a command, one on each line.
	ask   func(id agent.ID, command string) string
	close func(id agent.ID)
}

// realTables starts the wazuh-db of a release such as "4.14", with the agents 1 to 9.
func realTables(t *testing.T, minor string) *tableServer {
	t.Helper()
	n := &node{cluster: &cluster{t: t}, home: filepath.Join(shortdir.New(t), "h")}
	mkhome := exec.Command(filepath.Join(needRelease(t, minor), "mkhome"), n.home, master, "m", key, "1516", "127.0.0.1", "wazuh")
	if output, err := mkhome.CombinedOutput(); err != nil {
		t.Fatalf("mkhome: %v: %s", err, output)
	}
	db := n.runRealDatabase()
	t.Cleanup(func() { db.end(t) })
	conn, err := n.dialDatabase()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.conn.Close() })
	ask := func(request string) string {
		word, rest, err := conn.ask(request)
		reply := word + " " + rest
		for err == nil && word == string(wdb.StatusMore) {
			word, rest, err = conn.receive()
			reply += "\n" + word + " " + rest
		}
		if err != nil {
			t.Fatalf("%.80s: %v", request, err)
		}
		return strings.TrimSpace(reply)
	}
	for id := 1; id <= 9; id++ {
		ask(fmt.Sprintf(`global insert-agent {"id":%d,"name":"a%[1]d","date_add":1}`, id))
	}
	s := &tableServer{t: t, dir: filepath.Join(n.home, "queue/db")}
	s.ask = func(id agent.ID, command string) string { return ask("agent " + id.String() + " " + command) }
	s.close = func(id agent.ID) { s.ask(id, "close") }
	return s
}

func ourTables(t *testing.T, r wazuhversion.Release) *tableServer {
	t.Helper()
	dir := t.TempDir()
	store, err := inventory.Open(inventory.Options{Dir: dir, Release: wazuhversion.NewCurrent(r)})
	check.Must(t, err)
	t.Cleanup(func() { check.Must(t, store.Close()) })
	return &tableServer{
		t: t, dir: dir, close: func(id agent.ID) { check.Must(t, store.CloseFile(t.Context(), id)) },
		ask: func(id agent.ID, command string) string {
			if statement, ok := strings.CutPrefix(command, "sql "); ok {
				rows, err := store.SQL(t.Context(), id, statement)
				check.Must(t, err)
				return "ok " + string(rows)
			}
			reply, err := store.Exec(t.Context(), id, command)
			check.Must(t, err)
			return strings.TrimSpace(reply)
		},
	}
}

// give copies an agent's file to another server, as the file of the agent newID.
func (s *tableServer) give(id agent.ID, to *tableServer, newID agent.ID) {
	s.t.Helper()
	s.close(id)
	data, err := os.ReadFile(filepath.Join(s.dir, id.String()+".db"))
	if err != nil {
		s.t.Fatal(err)
	}
	var dir syscall.Stat_t
	path := filepath.Join(to.dir, newID.String()+".db")
	for _, err := range []error{os.WriteFile(path, data, 0o640), syscall.Stat(to.dir, &dir), os.Chown(path, int(dir.Uid), int(dir.Gid))} {
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

// run sends the commands and returns one text for each, holding the command and its reply.
func (s *tableServer) run(id agent.ID, commands []string) []string {
	replies := make([]string, len(commands))
	for i, command := range commands {
		replies[i] = fmt.Sprintf("%.90s\n    %s", command, s.ask(id, command))
	}
	return replies
}

func compareReplies(t *testing.T, what string, got, want []string) {
	t.Helper()
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("%s:\n got %s\nwant %s", what, got[i], want[i])
		}
	}
}

// tableShape holds the queries that describe an agent database's schema: its version, its
// synchronised components, its triggers and the columns of all tables in order.
var tableShape = []string{
	"sql SELECT value FROM metadata WHERE key = 'db_version'",
	"sql SELECT component FROM sync_info ORDER BY 1",
	"sql SELECT name FROM sqlite_master WHERE type = 'trigger' ORDER BY 1",
	`sql SELECT t.name, (SELECT group_concat(name || ' ' || type || iif(pk, ' key', '') || iif("notnull", ' required', ''))` +
		` FROM pragma_table_info(t.name)) c FROM sqlite_master t WHERE type = 'table' AND name NOT GLOB 'sqlite_*' ORDER BY 1`,
}

// inventoryTables maps the name of a table in commands to its SQL name and its key in the
// synchronisation.
var inventoryTables = []struct{ name, table, key string }{
	{"osinfo", "sys_osinfo", "os_name"},
	{"hwinfo", "sys_hwinfo", "board_serial"},
	{"packages", "sys_programs", "item_id"},
	{"hotfixes", "sys_hotfixes", "hotfix"},
	{"ports", "sys_ports", "item_id"},
	{"users", "sys_users", "user_name"},
	{"groups", "sys_groups", "group_name"},
	{"browser_extensions", "sys_browser_extensions", "item_id"},
	{"services", "sys_services", "item_id"},
}

// sampleRow returns a row for a table of Wazuh's database, or a minimal row if the database
// lacks the table. Each string ends with n, and each number is its column's index
// multiplied by sign.
func sampleRow(wazuh *tableServer, table string, n, sign int) string {
	var columns []struct{ Name, Type string }
	reply := wazuh.ask(9, "sql SELECT name, type FROM pragma_table_info('"+table+"')")
	if err := json.Unmarshal([]byte(strings.TrimPrefix(reply, "ok ")), &columns); err != nil {
		wazuh.t.Fatal(reply, err)
	}
	row := map[string]any{"checksum": fmt.Sprint("checksum", n)}
	for i, c := range columns {
		switch name := strings.ToLower(c.Name); {
		case c.Type == "TEXT":
			row[name] = fmt.Sprint(name, n)
		case c.Type == "REAL":
			row[name] = (float64(i) + 0.5) * float64(sign)
		case table == "sys_services" && name == "process_pid": // keep it positive: Wazuh stores a negative pid, and Testudo doesn't
			row[name] = n
		default:
			row[name] = i * sign
		}
	}
	text, _ := json.Marshal(row) // can't fail for these types
	return string(text)
}

// tableScript returns commands that store all kinds of data. Their rows are numbered n to
// n+3.
func tableScript(wazuh *tableServer, n int) (commands []string) {
	for _, t := range inventoryTables {
		row := func(i, sign int) string { return sampleRow(wazuh, t.table, n+i, sign) }
		sync, list := "syscollector_"+t.name, "sql SELECT * FROM "+t.table+" ORDER BY checksum"
		if strings.HasSuffix(wazuh.ask(9, "sql SELECT 1 FROM sqlite_master WHERE name = '"+t.table+"'"), "[]") {
			list = "sql SELECT 1"
		}
		signs := []int{1}
		if agenttable.Oldest.LacksTable(sync) {
			signs = []int{0, -1, 1}
		}
		for _, sign := range signs {
			commands = append(commands, "dbsync "+t.name+" INSERTED "+row(0, sign), "dbsync "+t.name+" MODIFIED "+row(0, sign),
				sync+` save2 {"attributes":`+row(1, sign)+`}`, list)
		}
		request := func(side, sum string) string {
			return fmt.Sprintf(`%s integrity_check_%s {"id":%d,"begin":"%s%d","end":"%[4]s%[6]d","checksum":"%x"}`,
				sync, side, 1000+n, t.key, n+1, n+3, sha1.Sum([]byte(sum)))
		}
		commands = append(commands, "dbsync "+t.name+" INSERTED "+row(2, 1), "dbsync "+t.name+" DELETED "+row(2, 1),
			request("right", "wrong"), request("global", fmt.Sprint("checksum", n+1)), list)
	}
	return append(commands,
		"osinfo get ", "package get ", "package get not_triaged", "hotfix get ", "osinfo set_triaged",
		`vuln_cves update_status {"old_status":"*","new_status":"VALID"}`,
		`syscollector_groups integrity_clear {"id":2000}`,
		`syscollector_users save2 {"attributes":{"checksum":"c"}}`,
		fmt.Sprintf(`fim_file save2 {"path":"/f%d","timestamp":1,"attributes":{"type":"file","inode":7,"checksum":"c"}}`, n),
		fmt.Sprintf(`sca insert {"id":1,"policy_id":"p","check":{"id":%d,"title":"T","result":"passed"}}`, n),
		"sca query_results p", "sql SELECT file, inode || '' FROM fim_entry ORDER BY 1",
		"sql SELECT * FROM sync_info WHERE component NOT IN ('syscollector-packages', 'syscollector-hotfixes') ORDER BY 1")
}

// oldAgentScript holds the commands that store two scans of an agent older than 4.2.
var oldAgentScript = []string{
	"package save 1|t|deb|vim|p|s|5|v|i|1.0|amd64|m|src|d|/l|item", "package del 1",
	"package save 2|t|deb|vim|p|s|5|v|i|1.0|amd64|m|src|d|/l|item", "package del 2", "package get ",
	"hotfix save 2|t|KB1", "hotfix del 2", "hotfix get ",
	"osinfo set 2|t|h|a|n|v|c|1|2|b|p|s|r|v|o|p|d", "osinfo get ",
}

// newestScript holds commands that only the wazuh-db of 4.14 accepts.
var newestScript = []string{
	`fim_file save2 {"path":"/big","timestamp":1,"attributes":{"type":"file","inode":"9007199254740993","size":5000000000,"checksum":"c"}}`,
	"sql SELECT inode || '', size FROM fim_entry WHERE file = '/big'",
	`sca insert {"id":0,"policy_id":"p","check":{"id":0,"title":"T","result":"failed"}}`, "sca query 0",
}

func TestReleases_Tables(t *testing.T) {
	for _, r := range []wazuhversion.Release{wazuhversion.Baseline, {Major: 4, Minor: 9}, {Major: 4, Minor: 11}, {Major: 4, Minor: 13}, wazuhversion.Newest} {
		minor := fmt.Sprintf("%d.%d", r.Major, r.Minor)
		t.Run(minor, func(t *testing.T) {
			wazuh, our := realTables(t, minor), ourTables(t, r)
			first, second, third := tableScript(wazuh, 1), tableScript(wazuh, 3), tableScript(wazuh, 5)
			if r == wazuhversion.Newest {
				first = append(first, newestScript...)
			}
			first = slices.Concat(tableShape, first)
			compareReplies(t, "a new file", our.run(1, first), wazuh.run(1, first))
			compareReplies(t, "an old agent", our.run(8, oldAgentScript), wazuh.run(8, oldAgentScript))

			// Pass a file through a Testudo node of an earlier release, which must keep the
			// file's schema version.
			earlier := ourTables(t, wazuhversion.Baseline)
			wazuh.give(1, earlier, 2)
			our.give(1, wazuh, 3)
			wantSecond := wazuh.run(1, second)
			compareReplies(t, "their file here", earlier.run(2, second), wantSecond)
			compareReplies(t, "our file there", wazuh.run(3, second), wantSecond)
			earlier.give(2, wazuh, 2)
			compareReplies(t, "their file given back", wazuh.run(2, third), wazuh.run(1, third))
		})
	}
}

// Testudo and wazuh-db both upgrade the 4.7.5 files that either of them has created, and
// wazuh-db can use the results.
func TestReleases_TableUpgrades(t *testing.T) {
	for _, r := range []wazuhversion.Release{{Major: 4, Minor: 11}, {Major: 4, Minor: 13}, wazuhversion.Newest} {
		minor := fmt.Sprintf("%d.%d", r.Major, r.Minor)
		t.Run(minor, func(t *testing.T) {
			oldWazuh, oldOur := realTables(t, "4.7"), ourTables(t, wazuhversion.Baseline)
			wazuh, our := realTables(t, minor), ourTables(t, r)
			before := tableScript(oldWazuh, 1)
			oldWazuh.run(1, before)
			oldOur.run(1, before)
			oldWazuh.give(1, wazuh, 1)
			oldOur.give(1, wazuh, 2)
			oldWazuh.give(1, our, 3)
			oldOur.give(1, our, 4)
			our.give(3, wazuh, 3)
			our.give(4, wazuh, 4)

			// Also compare the reply to the agent's next integrity check, since it decides
			// whether the agent resends its packages.
			next := fmt.Sprintf(`syscollector_packages integrity_check_global {"id":1500,"begin":"item_id2","end":"item_id4","checksum":"%x"}`,
				sha1.Sum([]byte("checksum2")))
			after := slices.Concat(tableShape, []string{"package get ", next})
			for _, table := range inventoryTables {
				after = append(after, "syscollector_"+table.name+` integrity_check_global {"id":1600,"begin":"a","end":"z","checksum":"x"}`)
			}
			after = append(after, tableScript(wazuh, 3)...)
			want := wazuh.run(1, after)
			compareReplies(t, "our file, their upgrade", wazuh.run(2, after), want)
			compareReplies(t, "their file, our upgrade", wazuh.run(3, after), want)
			compareReplies(t, "our file, our upgrade", wazuh.run(4, after), want)
			compareReplies(t, "all ours", our.run(4, after), want)
		})
	}
}
