package decoder

import (
	"syscall"
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

// samples holds one event of each of the most common kinds.
var samples = map[string]string{
	"sshd":   "Dec 18 21:00:00 web-01 sshd[2011]: Failed password for invalid user admin from 203.0.113.4 port 52144 ssh2",
	"sudo":   "Dec 18 21:00:00 web-01 sudo:     mary : TTY=pts/1 ; PWD=/home/mary ; USER=root ; COMMAND=/usr/bin/apt update",
	"cron":   "Dec 18 21:00:00 web-01 CRON[4242]: (root) CMD (/usr/lib/sysstat/sa1 1 1)",
	"access": `198.51.100.7 - - [18/Dec/2026:21:00:00 +0000] "GET /index.php?p=17 HTTP/1.1" 404 512 "-" "Mozilla/5.0 (X11; Linux x86_64)"`,
	"json":   `{"timestamp":"2026-12-18T21:00:00.000000+0000","flow_id":17,"event_type":"alert","src_ip":"203.0.113.4","src_port":52144,"dest_ip":"10.0.0.5","proto":"TCP","alert":{"action":"allowed","signature_id":2001219,"signature":"ET SCAN","severity":2}}`,
	"windows": `{"win":{"system":{"providerName":"Microsoft-Windows-Security-Auditing","eventID":"4688","level":"0","computer":"PC17.example.com",` +
		`"message":"\"A new process has been created.\r\n\r\nCreator Subject:\r\n\tSecurity ID:\t\tS-1-5-18\""},"eventdata":{"subjectUserSid":"S-1-5-18",` +
		`"newProcessName":"C:\\Windows\\System32\\svchost.exe","parentProcessName":"C:\\Windows\\System32\\services.exe","processId":"0x2a4"}}}`,
}

// BenchmarkDecode measures Wazuh's stock decoders in two phases. "scan" searches the
// log for the fixed strings that patterns require; decoders and rules share its result.
// "decode" is the rest.
func BenchmarkDecode(b *testing.B) {
	set := newHarness(b, stock(b))
	for name, text := range samples {
		message := "1:[001] (web-01) 10.0.0.5->/var/log/x:" + text
		var parsed event.Event
		if err := parsed.Parse(message, time.Time{}, "node"); err != nil {
			b.Fatal(err)
		}
		b.Run(name+"/scan", func(b *testing.B) {
			measure(b, func() { set.scanner.Scan(parsed.Log, &set.found) })
		})
		b.Run(name+"/decode", func(b *testing.B) {
			set.scanner.Scan(parsed.Log, &set.found)
			measure(b, func() {
				parsed.Static, parsed.Dynamic = event.Fields{}, parsed.Dynamic[:0]
				set.Decode(&parsed, &set.found)
			})
		})
	}
}

func BenchmarkLoad(b *testing.B) {
	files := stock(b)
	measure(b, func() { newHarness(b, files) })
}

// measure runs f b.N times and also reports CPU time, which is less sensitive to other
// load than wall time.
func measure(b *testing.B, f func()) {
	b.Helper()
	b.ReportAllocs()
	start := cpuTime(b)
	for b.Loop() {
		f()
	}
	b.ReportMetric(float64(cpuTime(b)-start)/float64(b.N), "cpu-ns/op")
}

func cpuTime(b *testing.B) int64 {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return u.Utime.Nano() + u.Stime.Nano()
}
