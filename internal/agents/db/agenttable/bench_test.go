package agenttable

import (
	"fmt"
	"strings"
	"testing"
)

// In the benchmarks' commands, # stands for the row's number and @ for a 40-digit hash.
const (
	benchFile = `syscheck save2 {"path":"/usr/lib/x86_64-linux-gnu/@.so","version":3,"timestamp":1700000000,` +
		`"attributes":{"type":"file","size":18504,"perm":"rw-r--r--","uid":"0","gid":"0","user_name":"root",` +
		`"group_name":"root","inode":#,"mtime":1690000000,"hash_md5":"0cc175b9c0f1b6a831c399e269772661",` +
		`"hash_sha1":"@","hash_sha256":"ca978112ca1bbdcafac231b3@","checksum":"@"}}`
	benchPackage = `{"architecture":"amd64","checksum":"@","description":"shared library for something","format":"deb",` +
		`"groups":"libs","install_time":" ","item_id":"@","location":" ","multiarch":"same","name":"lib#",` +
		`"priority":"optional","scan_time":"2023/11/14 22:13:20","size":1234,"source":"src","vendor":"Debian","version":"1.2-3"}`
	benchProcess = `{"argvs":"-D","checksum":"@","cmd":"/usr/sbin/sshd","egroup":"root","euser":"root","fgroup":"root",` +
		`"name":"sshd","nice":0,"nlwp":1,"pgrp":812,"pid":"#","ppid":1,"priority":20,"processor":1,"resident":9000,` +
		`"rgroup":"root","ruser":"root","scan_time":"2023/11/14 22:13:20","session":812,"sgroup":"root","share":1900,` +
		`"size":3800,"start_time":1690000000,"state":"S","stime":3,"suser":"root","tgid":812,"tty":0,"utime":5,"vm_size":15400}`
)

var benchCheck = `sca insert {"type":"check","id":61,"policy":"CIS","policy_id":"cis","check":{"id":#,"title":"Ensure it is set.",` +
	`"description":"` + strings.Repeat("Some words. ", 25) + `","rationale":"` + strings.Repeat("Some words. ", 20) +
	`","remediation":"Run:\n` + strings.Repeat("Some words. ", 25) + `","compliance":{"cis":"1.1","pci_dss":"2.2"},` +
	`"rules":["f:/etc/fstab -> r:nodev"],"condition":"all","file":"/etc/fstab","result":"failed"}}`

// BenchmarkRun runs each command on a table of up to 3000 rows, inside one transaction. A
// case either fills the table first with the command in setup, or names in clear the table
// to empty whenever it is full.
func BenchmarkRun(b *testing.B) {
	for _, c := range []struct{ name, setup, command, clear string }{
		{"file/new", "", benchFile, "fim_entry"},
		{"file/known", benchFile, strings.Replace(benchFile, `"checksum":"`, `"checksum":"x`, 1), ""},
		{"package/new", "", "dbsync packages INSERTED " + benchPackage, "sys_programs"},
		{"package/known", "dbsync packages INSERTED " + benchPackage, "dbsync packages MODIFIED " + benchPackage, ""},
		{"package/state", "", `syscollector_packages save2 {"attributes":` + benchPackage + `,"index":"@"}`, "sys_programs"},
		{"process/new", "", "dbsync processes INSERTED " + benchProcess, "sys_processes"},
		{"process/known", "dbsync processes INSERTED " + benchProcess, "dbsync processes MODIFIED " + benchProcess, ""},
		{"sca/query", benchCheck, "sca query #", ""},
		{"sca/insert", "", benchCheck, "sca_check"},
		{"sca/update", benchCheck, "sca update #|passed||62", ""},
		{"sca/insert_rules", "", "sca insert_rules #|file|f:/etc/fstab -> r:nodev", "sca_check_rules"},
		{"sca/insert_compliance", "", "sca insert_compliance #|cis|1.1", "sca_check_compliance"},
		{"rootcheck/known", "rootcheck save 1 Trojaned file @", "rootcheck save 2 Trojaned file @", ""},
		{"check/3000 files", benchFile, `fim_file integrity_check_global {"id":1,"begin":"/","end":"/z","checksum":"@"}`, ""},
	} {
		b.Run(c.name, func(b *testing.B) {
			inTransaction(b, newFile(b), func(db testDB) {
				for _, command := range numbered(c.setup) {
					db.run(command)
				}
				commands := numbered(c.command)
				b.ReportAllocs()
				for i := 0; b.Loop(); i++ {
					if i%len(commands) == 0 && c.clear != "" {
						b.StopTimer()
						db.rows("DELETE FROM " + c.clear)
						b.StartTimer()
					}
					if reply, err := Run(db.conn, Oldest, commands[i%len(commands)], testTime); err != nil || reply[0] != 'o' {
						b.Fatal(reply, err)
					}
				}
			})
		})
	}
}

func numbered(template string) (commands []string) {
	for i := 1; i <= 3000 && template != ""; i++ {
		n := fmt.Sprint(i)
		commands = append(commands, strings.NewReplacer("#", n, "@", sha1Hex(n)).Replace(template))
	}
	return commands
}
