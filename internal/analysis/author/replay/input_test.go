package replay

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(text)) // a buffer can't fail
	w.Close()
	return b.String()
}

func zstdOf(text string) string { return string(zstd.EncodeTo(nil, []byte(text))) }

const (
	journalEntry = `{"TIMESTAMP":"2020-01-01T00:00:00Z","__REALTIME_TIMESTAMP":"1772877600250000","_HOSTNAME":"hall","SYSLOG_IDENTIFIER":"door","_PID":"7","MESSAGE":[115,104,117,116,32,97,10,98]}`
	exportEntry  = "__CURSOR=s=1\n__REALTIME_TIMESTAMP=1772877600250000\n_HOSTNAME=hall\nSYSLOG_IDENTIFIER=door\n_PID=7\nMESSAGE\n\x08\x00\x00\x00\x00\x00\x00\x00shut a\nb\n\n"
	failedLogon  = `<Event xmlns='x'><System><Provider Name='Microsoft-Windows-Security-Auditing'/><EventID>4625</EventID><Level>0</Level><Keywords>0x8010000000000000</Keywords>` +
		`<TimeCreated SystemTime='2026-03-07T10:00:00.25Z'/><Channel>Security</Channel></System><EventData><Data Name='IpAddress'>192.0.2.7</Data></EventData></Event>`
	archiveStart = `{"timestamp":"2026-03-07T11:00:00.250+0100","agent":{"id":"007","name":"web","ip":"192.0.2.1"},"manager":{"name":"m"},`
)

// formatCases has logs, and "TIME LOCATION TEXT" of their alerts. A text may be cut short.
var formatCases = map[string]struct {
	log  string
	want []string
}{
	"gzip, two members": {gzipped(log("10:00:00 door: a b")) + gzipped(log("10:00:01 door: c d")), []string{"10:00:00.000 /var/log/test Mar", "10:00:01.000"}},
	"zstd in gzip":      {gzipped(zstdOf(log("10:00:00 door: a b"))), []string{"10:00:00.000"}},
	"bzip2": {"\x42\x5a\x68\x39\x31\x41\x59\x26\x53\x59\x01\xcb\xf5\x10\x00\x00\x09\x5d\x80\x00\x10\x40\x00\x60\x90\x00\x02\x34\x44\x90\x00\x20\x00\x21\xa9\x89" +
		"\xa6\xca\x32\x10\x00\x00\xe7\x37\x4a\xc8\x80\xca\x45\x40\x51\x7e\x7d\x15\x78\xed\xf1\x77\x24\x53\x85\x09\x00\x1c\xbf\x51\x00", []string{"10:00:00.000"}},
	"UTF-16":                     {strings.Join(strings.Split(log("10:00:00 door: a b"), ""), "\x00") + "\x00", []string{"10:00:00.000 /var/log/test Mar  7 10:00:00 hall door: a b"}},
	"archives.json, reformatted": {strings.ReplaceAll(archiveStart+`"full_log":"Jan  1 00:00:00 h door: a b","location":"/a"}`, `":`, `": `), []string{"10:00:00.250 /a Jan  1"}},
	"journalctl": {
		"-- Journal begins at Sat 2026-03-07 09:00:00 UTC, ends at Sat 2026-03-07 11:00:00 UTC. --\nMar 07 10:00:00 hall door[7]: shut a\n" + strings.Repeat(" ", 31) + "b\n-- Boot 0123abcd --\n",
		[]string{"10:00:00.000 /var/log/test Mar 07 10:00:00 hall door[7]: shut a\n b"},
	},
	"journalctl -o short-iso":         {"2026-03-07T11:00:00+0100 hall door[7]: shut a\n-- No entries --", []string{"10:00:00.000"}},
	"journalctl -o json":              {journalEntry, []string{"10:00:00.250 journald Mar 07 10:00:00 hall door[7]: shut a\nb"}},
	"journalctl -o export":            {exportEntry + exportEntry, []string{"10:00:00.250 journald Mar 07 10:00:00 hall door[7]: shut a\nb", "10:00:00.250"}},
	"Windows, one a line":             {failedLogon + "\r\n" + failedLogon, []string{`10:00:00.250 EventChannel {"win":`, "10:00:00.250"}},
	"Windows, indented":               {"- " + strings.ReplaceAll(failedLogon, "><", ">\n  <") + "\n" + log("10:00:01 door: a b"), []string{"10:00:00.250 EventChannel", "10:00:01.000"}},
	"Windows, saved":                  {"<?xml version=\"1.0\"?>\n<Events>" + failedLogon + failedLogon + "</Events>\n", []string{"10:00:00.250 EventChannel", "10:00:00.250"}},
	"Windows, saved with line breaks": {"<?xml version=\"1.0\"?><Events>" + strings.Repeat(strings.Replace(failedLogon, "192", "\n192", 1), 2) + "\n</Events>", []string{"10:00:00.250 EventChannel", "10:00:00.250"}},
	"a log after archives.log":        {"2026 Mar 07 10:00:00 m->192.0.2.1 door: a b\n" + log("10:00:01 door: a b"), []string{"10:00:00.000 192.0.2.1", "10:00:01.000 /var/log/test"}},
	"archives.json":                   {archiveStart + `"full_log":"Jan  1 00:00:00 h door: a b","location":"/a:b"}`, []string{"10:00:00.250 /a:b Jan  1"}},
	"archives.log": {
		"2026 Mar 07 10:00:00 (web) any->C:\\My Logs\\a.log Jan  1 00:00:00 h door: a b\nmore\n2026 Mar 07 10:00:01 m->192.0.2.1 door: a b\n",
		[]string{"10:00:00.000 C:\\My Logs\\a.log Jan  1 00:00:00 h door: a b\nmore", "10:00:01.000 192.0.2.1 door: a b"},
	},
}

func TestRun_Formats(t *testing.T) {
	for name, test := range formatCases {
		t.Run(name, func(t *testing.T) {
			r := replay(t, Options{}, test.log)
			var got []string
			for _, text := range r.json {
				var a struct {
					Timestamp, Location string
					Log                 string `json:"full_log"`
				}
				if err := json.Unmarshal([]byte(text), &a); err != nil {
					t.Fatal(err)
				}
				got = append(got, a.Timestamp[11:23]+" "+a.Location+" "+a.Log)
			}
			says(t, got, test.want...)
			same(t, "events", r.Events, len(test.want))
			says(t, slices.Concat(r.Faults, r.Notes))
		})
	}
}

func TestRun_JoinsTheRecordsOfAnAuditEvent(t *testing.T) {
	r := replay(t, Options{}, "type=SYSCALL msg=audit(1772877600.250:1): a\ntype=CWD msg=audit(1772877600.250:1): b\ntype=SYSCALL msg=audit(1772877600.250:2): c\n")
	same(t, "events", r.Events, 2)
}

func TestRun_AnArchivesLineInAnotherLogSwallowsNothing(t *testing.T) {
	same(t, "events", replay(t, Options{}, "a\n2026 Mar 07 10:00:00 m->/var/log/a b\nc\n").Events, 3)
}

func TestRun_ReportsAHugeLine(t *testing.T) {
	r := replay(t, Options{}, log("10:00:00 door: "+strings.Repeat("x", maxRecord), "10:00:01 door: a b"))
	says(t, r.Faults, "a:1: the line has more than 8 MiB", "a:1: the event has more than 64 KiB")
	same(t, "events", r.Events, 2)
}

func TestRun_ReportsWhatItCannotUse(t *testing.T) {
	one := log("10:00:00 door: a b")
	flipped := []byte(gzipped(one))
	flipped[len(flipped)-6]++
	for name, test := range map[string]struct {
		log, fault, note string
		events           int
	}{
		"truncated gzip":    {log: gzipped(one) + gzipped(one)[:15], fault: "a:2: can't read from here on: the file is truncated", events: 1},
		"gzip's header":     {log: gzipped(one)[:5], fault: "a:1: can't read from here on: the file is truncated"},
		"wrong checksum":    {log: string(flipped), fault: "checksum", events: 1},
		"truncated zstd":    {log: zstdOf(one) + zstdOf(one)[:20], fault: "truncated", events: 1},
		"truncated export":  {log: exportEntry + exportEntry[:len(exportEntry)-5], fault: "truncated", events: 1},
		"truncated archive": {log: archiveStart + `"full_log":"Ja`, fault: "a:1: the entry is damaged"},
		"truncated XML":     {log: failedLogon[:len(failedLogon)-20], fault: "a:1: the entry is damaged"},
		"empty":             {note: "a: it has no events"},
		"indented JSON":     {log: "{\r\n  \"time\": 1772877600\r\n}", fault: "a:1: can't read from here on: it is indented JSON"},
		"xz":                {log: "\xfd7zXZ\x00", fault: "xzcat"},
		"tar":               {log: gzipped(strings.Repeat("\x00", 257) + "ustar"), fault: "tar archive"},
		"long line":         {log: one + log("10:00:00 door: "+strings.Repeat("x", maxMessage)), fault: "a:2: the event has more than 64 KiB", events: 2},
		"without --all":     {log: `{"__REALTIME_TIMESTAMP":"1772877600250000","MESSAGE":null}`, fault: "--all"},
		"leap day":          {log: "Feb 28 10:00:00 a\nFeb 29 10:00:00 b\nMar  1 10:00:00 c\n", fault: "a:2: can't read from here on: the year seems to be 2026", events: 1},
		"zero bytes":        {log: one + log("10:00:00 door: a\x00b"), note: "a:2: replaced zero bytes", events: 2},
		"a module":          {log: archiveStart + `"full_log":"File '/a' modified","location":"syscheck"}`, note: "a:1: left out a message of file integrity"},
	} {
		t.Run(name, func(t *testing.T) {
			r := replay(t, Options{}, test.log)
			says(t, slices.Concat(r.Faults, r.Notes), test.fault+test.note)
			same(t, "is a fault", r.Faults != nil, test.fault != "")
			same(t, "events", r.Events, test.events)
		})
	}
}

func TestOpen_RefusesTheSameEventsTwice(t *testing.T) {
	dir := t.TempDir()
	var inputs []Input
	for _, name := range []string{"auth.log", "auth.log.2.gz", "ossec-archive-18.json.gz", "ossec-archive-19.log"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		in, err := Open(filepath.Join(dir, name), inputs)
		if err != nil {
			t.Fatal(err)
		}
		in.Content.Close()
		inputs = append(inputs, in)
	}
	same(t, "location of a rotated file", inputs[1].Location, inputs[0].Location)
	if err := os.Link(inputs[3].Name, filepath.Join(dir, "archives.log")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "ossec-archive-18.log.gz"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"auth.log", "archives.log", "ossec-archive-18.log.gz"} {
		if _, err := Open(filepath.Join(dir, name), inputs); err == nil || !strings.Contains(err.Error(), "the same events") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// FuzzInput checks that any input gives a report, and that its alerts are valid JSON.
func FuzzInput(f *testing.F) {
	for _, test := range formatCases {
		f.Add(test.log)
	}
	f.Fuzz(func(t *testing.T, log string) {
		r := replay(t, Options{Window: 300, Workers: 1}, log)
		if r.Alerts != len(r.json) || slices.ContainsFunc(r.json, func(text string) bool { return !json.Valid([]byte(text)) }) {
			t.Errorf("%d alerts: %q", r.Alerts, r.json)
		}
	})
}
