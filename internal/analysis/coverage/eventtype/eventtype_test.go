package eventtype

import (
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/installation/agent"
)

func parse(t testing.TB, kind, text string) *event.Event {
	t.Helper()
	e := new(event.Event)
	if err := e.Parse(kind+":[001] (web) any->place:"+text, time.Now(), "node"); err != nil {
		t.Fatal(err)
	}
	return e
}

const (
	header  = "Mar  3 08:15:02 web "
	syscall = "type=SYSCALL msg=audit(1.0:2): arch=c000003e syscall=59 "
)

// The tests of package rulemap cover the events of Windows.
func TestOf(t *testing.T) {
	for _, c := range []struct {
		kind, text string
		want       Type
	}{
		{"1", header + "sshd-session[1]: Accepted publickey for root from 192.0.2.1 port 1 ssh2", UnixLogin},
		{"1", header + "login[1]: pam_unix(login:session): session opened for user root", UnixLogin},
		{"1", header + "sshd[1]: Server listening on :: port 22.", AuthLog},
		{"1", header + "CRON[1]: pam_unix(cron:session): session opened for user root", AuthLog},
		{"1", header + "CRON[1]: (root) CMD (true)", CronCommand},
		{"1", header + "sudo: user : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/bin/id", SudoCommand},
		{"1", header + "dovecot: Failed password", None},
		{"1", syscall + `type=EXECVE msg=audit(1.0:2): argc=1 a0="id"`, AuditExecve},
		{"1", "node=web " + syscall + `comm="EXECVE"`, AuditSyscall},
		{"1", "type=SERVICE_START msg=audit(1.0:2): pid=1", AuditLog},
		{"1", "type=traffic srcip=192.0.2.1", None},
		{"8", `{"type":"scan_end","data":{"timestamp":1}}`, FileIntegrity},
		{"5", `{"component":"fim_file","type":"integrity_check_global","data":{"begin":"/syscollector"}}`, FileIntegrity},
		{"5", `{"component": "fim_file", "type": "integrity_clear"}`, None},
		{"5", `{"component": "syscollector_processes", "type": "state"}`, Inventory},
		{"d", `{"type":"dbsync_processes"}`, Inventory},
		{"p", `{"type":"summary"}`, PolicyScan},
		{"p", `{"type":"policies","policies":[]}`, None},
	} {
		e := parse(t, c.kind, c.text)
		if got := Of(e); got != c.want {
			t.Errorf("%s has the type %q, want %q", c.text, got, c.want)
		}
		if n := testing.AllocsPerRun(10, func() { Of(e) }); n > 0 {
			t.Errorf("%s costs %v allocations", c.text, n)
		}
	}
}

const now = 1_800_000_000

func TestTable_KeepsOnlyTheLastWeekOfTheLastHolder(t *testing.T) {
	var table Table
	table.Note(1, 7, UnixLogin, now-Week-1)
	table.Note(2, 7, UnixLogin, now+3600)
	table.Note(3, 7, UnixLogin, now)
	table.Note(3, 8, Inventory, now)
	table.Note(4, 7, PolicyScan, now-Week)
	rows := table.Rows(now, 0, 10)
	if len(rows) != 2 || rows[0].Name != 8 || rows[0].Times.Set() != SetOf(Inventory) || rows[1].ID != 4 {
		t.Errorf("got %+v", rows)
	}
	if rows = table.Rows(now, 3, 1); len(rows) != 1 || rows[0].ID != 4 {
		t.Errorf("after agent 3: %+v", rows)
	}
}

func TestTable_IsBounded(t *testing.T) {
	var table Table
	for i := range MaxAgents/shards + 5 {
		table.Note(agent.ID((i+1)*shards), 1, Inventory, now)
	}
	if n := len(table.Rows(now, 0, MaxAgents)); n != MaxAgents/shards {
		t.Errorf("one shard has %d rows", n)
	}
}

func FuzzTimes(f *testing.F) {
	seed, _ := Times{UnixLogin: now, Count - 1: 1}.MarshalText()
	f.Add(seed)
	f.Add([]byte("/wAAAAE="))
	f.Add([]byte("HwAAAAE=")) // the number before those of Sysmon
	f.Fuzz(func(t *testing.T, text []byte) {
		var first, second Times
		if first.UnmarshalText(text) != nil {
			return
		}
		again, _ := first.MarshalText()
		if err := second.UnmarshalText(again); err != nil || first != second {
			t.Errorf("%q became %q: %v", text, again, err)
		}
	})
}

func BenchmarkOf(b *testing.B) {
	windows := parse(b, "f", "{}")
	for _, name := range []string{
		"providerName", "providerGuid", "eventID", "version", "level", "task", "opcode", "keywords", "systemTime",
		"eventRecordID", "processID", "threadID",
	} {
		windows.Dynamic = append(windows.Dynamic, event.DynamicField{Name: "win.system." + name, Value: "1"})
	}
	windows.Dynamic = append(windows.Dynamic, event.DynamicField{Name: "win.system.channel", Value: SysmonChannel})
	for name, e := range map[string]*event.Event{
		"web":    parse(b, "1", `192.0.2.1 - - [03/Mar/2026:08:15:02 +0000] "GET / HTTP/1.1" 200 1`),
		"sshd":   parse(b, "1", header+"sshd[1]: Accepted password for root from 192.0.2.1 port 1 ssh2"),
		"sysmon": windows,
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				Of(e)
			}
		})
	}
}
