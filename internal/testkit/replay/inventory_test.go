package replay

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/testkit/recording"
)

// fixedAnswer is a fake database that always gives the same answer, and a fake sender that
// discards all messages.
type fixedAnswer string

func (a fixedAnswer) Query(context.Context, string) (string, error) { return string(a), nil }
func (fixedAnswer) Post(context.Context, string) error              { return nil }
func (fixedAnswer) Send(module.Socket, string)                      {}

func (a fixedAnswer) env() module.Env {
	return module.Env{Database: a, Sender: a, Log: slog.New(slog.DiscardHandler)}
}

func TestDecode_InventoryAndPoliciesOfRealAgent(t *testing.T) {
	home, settings := newHome(t, false)
	env := fixedAnswer("ok not found").env()
	modules := builtin.New(builtin.Options{Env: env, Settings: settings, Home: home}).Worker()
	decoded := 0
	for _, name := range []string{"inventory", "events-of-modules"} {
		for _, line := range recording.Lines[struct{ Datagram string }](t, "golden/agent/"+name+".manager.jsonl") {
			var e event.Event
			if e.Parse(line.Datagram, time.Now(), host) != nil || !strings.ContainsRune("dpe", rune(e.Kind)) {
				continue
			}
			if toRules, err := modules.Decode(t.Context(), &e); !toRules || err != nil {
				t.Errorf("%s: got %v, %v", line.Datagram, toRules, err)
			}
			decoded++
		}
	}
	if decoded == 0 {
		t.Error("the recordings have no such message")
	}
}

const (
	inventoryHeader = `d:[001] (web-01) any->syscollector:{"data":{"checksum":"5e68cc97df4c3592165b74578364dc6421f89979",`
	itemAndTime     = `"item_id":"b835e059ca62f68f6bdef7aaffb37a118a9376da","scan_time":"2026/12/18 22:14:24"`

	packageDelta = inventoryHeader + `"architecture":"amd64","description":"Secure Sockets Layer toolkit - shared libraries",` +
		`"format":"deb","groups":"libs","install_time":" ","location":" ","multiarch":"same","name":"libssl3","priority":"optional",` +
		`"size":6021,"source":"openssl","vendor":"Debian OpenSSL Team <team@example.org>","version":"3.0.11-1~deb12u2",` +
		itemAndTime + `},"operation":"INSERTED","type":"dbsync_packages"}`
	processDelta = inventoryHeader + `"argvs":"-D -o AuthorizedKeysCommand none","cmd":"/usr/sbin/sshd","egroup":"root","euser":"root",` +
		`"fgroup":"root","name":"sshd","nice":0,"nlwp":1,"pgrp":812,"pid":"812","ppid":1,"priority":20,"processor":1,"resident":9216,` +
		`"rgroup":"root","ruser":"root","scan_time":"2026/12/18 22:14:24","session":812,"sgroup":"root","share":1920,"size":3858,` +
		`"start_time":1797630434,"state":"S","stime":12,"suser":"root","tgid":812,"tty":0,"utime":7,"vm_size":15432},` +
		`"operation":"MODIFIED","type":"dbsync_processes"}`
	portDelta = inventoryHeader + `"inode":18233,"local_ip":"10.0.0.5","local_port":22,"pid":812,"process":"sshd","protocol":"tcp",` +
		`"remote_ip":"10.0.0.77","remote_port":50122,"rx_queue":0,"state":"established","tx_queue":0,` +
		itemAndTime + `},"operation":"INSERTED","type":"dbsync_ports"}`

	sentence    = "A separate partition keeps users from filling the file system, and allows options that stop programs from running there. "
	policyCheck = `p:[001] (web-01) any->sca:{"type":"check","id":829222157,"policy":"Hardening of Debian Linux 12","policy_id":"debian12",` +
		`"check":{"id":33001,"title":"Ensure that /tmp is a separate partition.","description":"` + sentence + `",` +
		`"rationale":"` + sentence + sentence + sentence + `","remediation":"` + sentence + sentence + `Run \"mount /tmp\".",` +
		`"compliance":{"cis":"1.1.2.1","cis_csc_v8":"3.3","cis_csc_v7":"14.6","cmmc_v2.0":"AC.L1-3.1.1,AC.L1-3.1.2",` +
		`"hipaa":"164.308(a)(3)(i),164.312(a)(1)","pci_dss_v4.0":"1.3.1,7.1","nist_sp_800-53":"AC-5,AC-6","mitre_techniques":"T1499,T1499.001"},` +
		`"rules":["c:findmnt --kernel /tmp -> r:^/tmp\\s","c:systemctl is-enabled tmp.mount -> r:generated|enabled"],"condition":"all",` +
		`"command":"findmnt --kernel /tmp,systemctl is-enabled tmp.mount","result":"failed"}}`
)

// BenchmarkInventoryAndPolicies measures decoding, matching the shipped rules and rendering
// the alert as text and JSON. It excludes the database.
func BenchmarkInventoryAndPolicies(b *testing.B) {
	home, settings := newHome(b, false)
	rules, problems, err := ruleset.Load(home, service.RulesetSettings(settings))
	if err != nil {
		b.Fatal(err, problems)
	}
	analysis, err := engine.New(rules, engine.Options{Home: home})
	if err != nil {
		b.Fatal(err)
	}
	defer analysis.Close()
	worker, renderer := analysis.Worker(), alert.New(alert.Options{Manager: host, LogLevel: 3})
	for _, c := range []struct {
		name, message string
		database      fixedAnswer
	}{
		{"package", packageDelta, "ok"},
		{"process", processDelta, "ok"},
		{"port", portDelta, "ok"},
		{"new check", policyCheck, "ok not found"},
		{"changed check", policyCheck, "ok found passed"},
		{"same check", policyCheck, "ok found failed"},
	} {
		b.Run(c.name, func(b *testing.B) {
			modules := builtin.New(builtin.Options{Env: c.database.env(), Settings: settings, Home: home}).Worker()
			e, now := new(event.Event), time.Now()
			var out []byte
			b.ReportAllocs()
			for b.Loop() {
				if err := e.Parse(c.message, now, host); err != nil {
					b.Fatal(err)
				}
				if _, err := modules.Decode(b.Context(), e); err != nil {
					b.Fatal(err)
				}
				if v := worker.Evaluate(e); renderer.IsAlert(v.Rule) {
					out, _ = renderer.AppendJSON(out[:0], e, &v, nil, alert.Alert)
					out, _ = renderer.AppendText(out, e, &v, nil)
				}
			}
		})
	}
}
