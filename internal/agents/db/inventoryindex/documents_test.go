package inventoryindex

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// samples has a row for each kind, as an agent sends it, with the id and the own fields of
// its document.
var samples = map[string]struct{ table, row, id, want string }{
	"system": {"osinfo", `"hostname":"web","architecture":"x86_64","os_name":"Alpine Linux","os_version":"3.20","os_codename":" ",
		"os_platform":"alpine","sysname":"Linux","release":"6.6.1","version":"#1 SMP"`, "007_Alpine Linux",
		`"host":{"architecture":"x86_64","hostname":"web","os":{"name":"Alpine Linux","version":"3.20","platform":"alpine",
		"kernel":{"name":"Linux","release":"6.6.1","version":"#1 SMP"}}}`},
	"hardware": {"hwinfo", `"board_serial":"","cpu_name":"Z80","cpu_cores":2,"cpu_mhz":2399.9,"ram_total":4000,"ram_free":1000,"ram_usage":75`,
		"007_unknown", `"host":{"serial_number":"unknown","cpu":{"name":"Z80","cores":2,"speed":2399},
		"memory":{"total":4096000,"free":1024000,"used":3072000,"usage":0.75}}`},
	"packages": {"packages", `"item_id":"p","name":"curl","version":"8.9","architecture":"amd64","format":"deb","vendor":"A <a@example.org>",
		"size":512,"install_time":"2024/02/29 13:14:15","description":"a \"tool\"\n","location":" ","priority":"optional"`, "007_p",
		`"package":{"name":"curl","version":"8.9","architecture":"amd64","type":"deb","vendor":"A <a@example.org>","size":512,
		"installed":"2024-02-29T13:14:15.000Z","description":"a \"tool\"\n"}`},
	"hotfixes": {"hotfixes", `"hotfix":"KB1"`, "007_KB1", `"package":{"hotfix":{"name":"KB1"}}`},
	"processes": {"processes", `"pid":"42","ppid":1,"name":"a.exe","cmd":"C:\\a.exe","argvs":"-v  --all","start_time":1700000000,"utime":5`, "007_42",
		`"process":{"pid":42,"parent":{"pid":1},"name":"a.exe","command_line":"C:\\a.exe","args":["-v","--all"],"args_count":2,
		"start":"2023-11-14T22:13:20.000Z"}`},
	"ports": {"ports", `"item_id":"o","protocol":"tcp6","local_ip":":::","local_port":22,"remote_ip":"fe80::1%eth0","remote_port":9,
		"tx_queue":1,"rx_queue":2,"inode":77,"state":"listening","pid":3,"process":"sshd"`, "007_o",
		`"source":{"ip":"::","port":22},"destination":{"ip":"fe80::1","port":9},"file":{"inode":"77"},"interface":{"state":"listening"},
		"host":{"network":{"egress":{"queue":1},"ingress":{"queue":2}}},"network":{"transport":"tcp6"},"process":{"name":"sshd","pid":3}`},
	"interfaces": {"network_iface", `"item_id":"i","name":"eth0","adapter":"NIC","type":"ethernet","state":"up","mtu":1500,"mac":"02:00:00:00:00:01",
		"tx_packets":1,"rx_packets":2,"tx_bytes":5000000000,"rx_bytes":4,"tx_errors":5,"rx_errors":6,"tx_dropped":7,"rx_dropped":8`, "007_i",
		`"interface":{"name":"eth0","alias":"NIC","type":"ethernet","state":"up","mtu":1500},"host":{"mac":"02:00:00:00:00:01","network":{
		"egress":{"packets":1,"bytes":5000000000,"errors":5,"drops":7},"ingress":{"packets":2,"bytes":4,"errors":6,"drops":8}}}`},
	"networks": {"network_address", `"item_id":"n","iface":"eth0","proto":"ipv4","address":"10.0.0.7","netmask":"255.0.0.0","broadcast":" "`, "007_n",
		`"interface":{"name":"eth0"},"network":{"type":"IPv4","ip":"10.0.0.7","netmask":"255.0.0.0"}`},
	"protocols": {"network_protocol", `"item_id":"r","iface":"eth0","type":"ipv4","gateway":"10.0.0.1,10.0.0.2","dhcp":"enabled","metric":"100"`, "007_r",
		`"interface":{"name":"eth0"},"network":{"type":"ipv4","gateway":["10.0.0.1","10.0.0.2"],"dhcp":true,"metric":100}`},
	"users": {"users", `"user_name":"ops","user_id":1000,"user_uid_signed":1000,"user_group_id":50,"user_group_id_signed":50,"user_groups":"adm:staff",
		"user_roles":"sudo","user_is_hidden":0,"user_is_remote":1,"login_status":-1,"host_ip":"10.0.0.9","user_created":1700000000.25,
		"user_auth_failed_count":3,"user_password_max_days_between_changes":90,"user_password_expiration_date":-1`, "007_ops",
		`"host":{"ip":["10.0.0.9"]},"user":{"name":"ops","id":"1000","uid_signed":1000,"group":{"id":50,"id_signed":50},"groups":["adm","staff"],
		"roles":["sudo"],"is_hidden":false,"is_remote":true,"created":"2023-11-14T22:13:20.250Z","auth_failures":{"count":3},
		"password":{"max_days_between_changes":90}}`},
	"groups": {"groups", `"group_name":"staff","group_id":4294967294,"group_id_signed":-2,"group_description":"All of us","group_users":"a:b"`, "007_staff",
		`"group":{"name":"staff","id":4294967294,"id_signed":-2,"description":"All of us","is_hidden":false,"users":["a","b"]}`},
	"services": {"services", `"item_id":"s","service_id":"cron","service_state":"active","service_exit_code":0,"process_args":"-f,-L",
		"service_target_ephemeral_id":9,"file_path":"/lib/cron.service","error_log_file_path":"/e","service_starts_on_mount":1`, "007_s",
		`"service":{"id":"cron","state":"active","exit_code":0,"inetd_compatibility":false,"starts":{"on_mount":true},"target":{"ephemeral_id":"9"}},
		"process":{"args":["-f","-L"]},"file":{"path":"/lib/cron.service"},"error":{"log":{"file":{"path":"/e"}}}`},
	"browser-extensions": {"browser_extensions", `"item_id":"b","browser_name":"firefox","user_id":"1000","package_name":"Ink","package_version":"1",
		"browser_profile_path":"/p","package_permissions":"tabs,storage","package_enabled":1,"package_installed":"1700000000","file_hash_sha256":"ab"`, "007_b",
		`"browser":{"name":"firefox","profile":{"path":"/p","referenced":false}},"user":{"id":"1000"},"file":{"hash":{"sha256":"ab"}},
		"package":{"name":"Ink","version":"1","permissions":["tabs","storage"],"enabled":true,"visible":false,"autoupdate":false,
		"persistent":false,"from_webstore":false,"installed":"2023-11-14T22:13:20.000Z"}`},
}

func insert(table, members string) string {
	return "dbsync " + table + ` INSERTED {"checksum":"c",` + members + "}"
}

func kindNamed(name string) int {
	return slices.IndexFunc(kinds[:], func(k kind) bool { return k.name == name })
}

// snapshotOf returns a table of agent 007 after the commands.
func snapshotOf(t *testing.T, name string, commands ...string) snapshot {
	t.Helper()
	c, err := sqlitedb.OpenMemory()
	check.Must(t, err)
	defer c.Close()
	check.Must(t, agenttable.Create(c, agenttable.Newest))
	for _, command := range commands {
		reply, err := agenttable.Run(c, agenttable.Newest, command, start)
		change, ok := agenttable.ChangeOf(command)
		if err != nil || !strings.HasPrefix(reply, "ok") || !ok || !change.Affects(kinds[kindNamed(name)].table) {
			t.Fatalf("%.200s: %q, %v, %+v", command, reply, err, change)
		}
	}
	s, err := kinds[kindNamed(name)].read(c, origin{"007", "web", "v4.14.0", "any", "Prod", "a"}, func(string) bool { return true })
	check.Must(t, err)
	return s
}

func decode(t *testing.T, text []byte) (object map[string]any) {
	t.Helper()
	if err := json.Unmarshal(text, &object); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return object
}

func TestRead_EveryKind(t *testing.T) {
	for _, k := range kinds[:findingsAt] {
		sample := samples[k.name]
		d := snapshotOf(t, k.name, insert(sample.table, sample.row)).documents[0]
		want := `{"agent":{"id":"007","name":"web","version":"v4.14.0"},
			"wazuh":{"cluster":{"name":"Prod","node":"a"},"schema":{"version":"1.0"}},` + sample.want + "}"
		if diff := cmp.Diff(decode(t, []byte(want)), decode(t, d.source)); diff != "" || d.id != sample.id || d.leftOut != nil {
			t.Errorf("%s: id %q, without %v\n%s", k.name, d.id, d.leftOut, diff)
		}
	}
}

func TestRead_EveryRowGetsItsOwnUsableID(t *testing.T) {
	s := snapshotOf(t, "packages",
		insert("packages", `"name":"a","item_id":"same"`), insert("packages", `"name":"b","item_id":"same"`),
		insert("packages", `"name":"c","item_id":"`+strings.Repeat("x", 600)+`"`), insert("packages", "\"name\":\"d\",\"item_id\":\"\xff\""),
		"package save 1|now|deb|old|||1|||1|all|||||", "package save 1|now|deb|older|||1|||1|all|||||")
	ids := map[string]bool{}
	for _, d := range s.documents {
		ids[d.id] = true
		if len(d.id) > maxIDBytes || !utf8.ValidString(d.id) || len(d.id) <= len("007_") {
			t.Errorf("id %q", d.id)
		}
	}
	if len(ids) != 6 || !ids["007_same"] {
		t.Errorf("ids: %v", ids)
	}
}

func TestRead_CountsRowsBeyondTheLimit(t *testing.T) {
	commands := make([]string, 5)
	for i := range commands { // each of these bytes takes six in a document
		commands[i] = insert("packages", fmt.Sprintf(`"name":"%d","vendor":"%s"`, i, strings.Repeat("\xff", maxTableBytes/6/2)))
	}
	if s := snapshotOf(t, "packages", commands...); len(s.documents) != 2 || s.excess != 3 {
		t.Errorf("%d documents, %d rows beyond", len(s.documents), s.excess)
	}
}

func TestAppendValue(t *testing.T) {
	for _, c := range []struct {
		of         *fieldType
		text, want string
		fits       bool
	}{
		{date, "20230115", `"2023-01-15T00:00:00.000Z"`, true},
		{date, "2023-01-15T01:00:00+02:00", `"2023-01-14T23:00:00.000Z"`, true},
		{date, "86400", `"1970-01-02T00:00:00.000Z"`, true},
		{date, "0", "", true},
		{date, "13350000000000000", "", false},
		{date, "NaN", "", false},
		{date, "last Tuesday", "", false},
		{address, "10.0.0.256", "", false},
		{address, "unknown", "", true},
		{address.list(","), "nowhere, 10.0.0.1,,", `["10.0.0.1"]`, false},
		{address.list(","), " , ", "", true},
		{addresses, "10.0.0.1", `"10.0.0.1"`, true},
		{short, "32768", "", false},
		{integer, "3221225477", "", false},
		{unsigned, "-1", "", false},
		{long, "9.4e+21", "", false},
		{wordCount, "", "0", true},
		{keyword, "a\xffb", `"a\ufffdb"`, true},
	} {
		if got, fits := c.of.appendValue(nil, c.text); string(got) != c.want || fits != c.fits {
			t.Errorf("%s %q: %s, %v; want %s, %v", c.of.mapping, c.text, got, fits, c.want, c.fits)
		}
	}
}

// FuzzAppendValue checks that every value is valid JSON.
func FuzzAppendValue(f *testing.F) {
	for _, seed := range []string{"1700000000.5", "2024/02/29 13:14:15", "::1%\",x", "-0", "0x1p-2", "\xff,\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, of := range []*fieldType{keyword.list(","), address.list(","), date, boolean, fraction, float, short, wordCount} {
			if value, _ := of.appendValue(nil, text); len(value) > 0 && (!json.Valid(value) || !utf8.Valid(value)) {
				t.Errorf("%s: %s", of.mapping, value)
			}
		}
	})
}

func TestMapping_HasWazuhsFields(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(need.Recordings.Require(t), "data/indexer/state-fields.tsv"))
	check.Must(t, err)
	want := slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return !strings.Contains(line, "wazuh-states-") })
	var got []string
	for _, k := range kinds {
		var index struct{ Mappings property }
		text, err := json.Marshal(k.mapping())
		check.Must(t, err, json.Unmarshal(text, &index))
		pattern := "wazuh-states-inventory-" + k.name + "*"
		if k.name == findingsKind.name {
			pattern = "wazuh-states-vulnerabilities-*"
		}
		for _, f := range k.fields {
			got = append(got, pattern+"\t"+f.path+"\t"+index.Mappings.at(f.path).Type)
		}
	}
	if diff := cmp.Diff(slices.Sorted(slices.Values(want)), slices.Sorted(slices.Values(got))); diff != "" {
		t.Error(diff)
	}
}
