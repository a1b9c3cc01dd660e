package alert

import (
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

// failedLogin returns a failed ssh login, the most common kind of alert.
func failedLogin() (*event.Event, *event.Verdict, *Labels) {
	e := &event.Event{
		Kind: '1', AgentID: "001", Location: "(web-01) 10.0.0.5->/var/log/auth.log", Hostname: "web-01",
		Received: time.Date(2026, 12, 18, 21, 38, 4, 134e6, time.UTC),
		Full:     "Oct  1 12:00:00 web sshd[1]: Failed password for root from 10.1.1.9 port 22 ssh2",
		Stamp:    "Oct  1 12:00:00", Program: "sshd", HasProgram: true,
		Decoder: &event.Decoder{Parent: "sshd", Name: "sshd"},
	}
	e.Static.Set(event.SrcIP, "10.1.1.9")
	e.Static.Set(event.SrcPort, "22")
	e.Static.Set(event.DstUser, "root")
	rule := &event.Rule{
		ID: 5760, Level: 5, Description: "sshd: authentication failed.",
		Groups: "syslog,sshd,authentication_failed,gdpr_IV_35.7.d,gdpr_IV_32.2,gpg13_7.1,hipaa_164.312.b," +
			"nist_800_53_AU.14,nist_800_53_AC.7,pci_dss_10.2.4,pci_dss_10.2.5,tsc_CC6.1,tsc_CC6.8,tsc_CC7.2,tsc_CC7.3,",
	}
	return e, &event.Verdict{Rule: rule, Description: rule.Description, Fired: 3}, NewLabels([]Label{{Key: "team", Value: "dev"}}, false)
}

func BenchmarkAlert(b *testing.B) {
	e, v, labels := failedLogin()
	r := New(Options{Manager: "vm", Cluster: &Cluster{"wazuh", "node01"}, MailLevel: 12})
	dst := make([]byte, 0, 4096)
	run := func(name string, render func(dst []byte) []byte) {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				dst = render(dst[:0])
			}
			b.SetBytes(int64(len(dst)))
		})
	}
	run("json", func(dst []byte) []byte {
		dst, _ = r.AppendJSON(dst, e, v, labels, Alert)
		return dst
	})
	run("log", func(dst []byte) []byte {
		dst, _ = r.AppendText(dst, e, v, labels)
		return dst
	})
	fields := *e
	for _, name := range []string{"aws.eventName", "aws.region", "aws.user.name", "aws.user.type", "source", "aws.source"} {
		fields.Dynamic = append(fields.Dynamic, event.DynamicField{Name: name, Value: "something"})
	}
	run("json fields", func(dst []byte) []byte {
		dst, _ = r.AppendJSON(dst, &fields, v, labels, Alert)
		return dst
	})
}
