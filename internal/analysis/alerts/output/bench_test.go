package output

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/analysis/event"
)

// BenchmarkWrite writes alerts in both formats to real files, so its time includes the
// system calls.
func BenchmarkWrite(b *testing.B) {
	o := options(b.TempDir())
	o.ArchivesLog, o.ArchivesJSON = false, false
	out, err := Open(o, hits{})
	if err != nil {
		b.Fatal(err)
	}
	e := &event.Event{
		Kind: '1', AgentID: "001", Location: "(web-01) 10.0.0.5->/var/log/auth.log", Hostname: "web-01",
		Full:  "Oct  1 12:00:00 web sshd[1]: Failed password for root from 10.1.1.9 port 22 ssh2",
		Stamp: "Oct  1 12:00:00", Program: "sshd", HasProgram: true, Decoder: &event.Decoder{Parent: "sshd", Name: "sshd"},
	}
	e.Static.Set(event.SrcIP, "10.1.1.9")
	rule := *loginRule
	rule.Groups = "syslog,sshd,authentication_failed,gdpr_IV_35.7.d,gdpr_IV_32.2,gpg13_7.1,hipaa_164.312.b,nist_800_53_AU.14,pci_dss_10.2.4,tsc_CC6.1,"
	for _, c := range []struct {
		name string
		v    event.Verdict
	}{
		{"alert", event.Verdict{Rule: &rule, Description: rule.Description, Fired: 3}},
		{"no alert", event.Verdict{}},
	} {
		b.Run(c.name, func(b *testing.B) {
			w := out.Worker()
			e.Received = time.Now()
			b.ReportAllocs()
			before := cpuTime(b)
			for b.Loop() {
				w.Write(e, &c.v)
			}
			w.Flush()
			b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
		})
	}
	if err := out.Close(); err != nil {
		b.Error(err)
	}
}

// cpuTime returns the CPU time of the process in ns. On a busy machine it is more
// reliable than wall time.
func cpuTime(b *testing.B) int64 {
	b.Helper()
	var usage unix.Rusage
	if err := unix.Getrusage(unix.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return usage.Utime.Nano() + usage.Stime.Nano()
}
