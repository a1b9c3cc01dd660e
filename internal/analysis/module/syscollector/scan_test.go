package syscollector

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/testkit/moduletest"
)

func nulls(n int) string { return strings.Repeat("|NULL", n) }

func TestDecode_Scans(t *testing.T) {
	moduletest.Run(t, header, newDecoder, []moduletest.Case{{
		Name:    "port with values of wrong types",
		Text:    `{"type":"port","ID":41,"timestamp":"T","port":{"protocol":"udp","local_ip":5,"local_port":53.5,"remote_port":"1","PID":9}}`,
		Traffic: []string{"query port save 41|T|udp|NULL|53" + nulls(6) + "|9|NULL"},
		Fields:  []string{"type=port", "port.protocol=udp", "port.local_port=53", "port.pid=9"},
	}, {
		Name:    "package",
		Text:    `{"type":"program","ID":41,"timestamp":"T","program":{"name":"vim","version":"9","architecture":"amd64","multi-arch":"same"}}`,
		Traffic: []string{"query package save 41|T|NULL|vim" + nulls(5) + "|9|amd64|same" + nulls(3) + "|b835e059ca62f68f6bdef7aaffb37a118a9376da"},
		Fields:  []string{"type=program", "program.name=vim", "program.version=9", "program.architecture=amd64", "program.multiarch=same"},
	}, {
		Name:    "process with a bar in its arguments",
		Text:    `{"type":"process","ID":41,"process":{"pid":7,"argvs":["-c","a|b",1],"euser":"root"}}`,
		Traffic: []string{"query process save 41|NULL|7" + nulls(6) + "|-c,a¦b|root" + nulls(19)},
		Fields:  []string{"type=process", "process.pid=7", `process.args=["-c", "a|b", 1]`, "process.euser=root"},
	}, {
		Name:    "hardware needs no id",
		Text:    `{"type":"hardware","timestamp":"T","inventory":{"board_serial":"S","cpu_MHz":2400,"ram_usage":9}}`,
		Traffic: []string{"query hardware save NULL|T|S|NULL|NULL|2400.000000|NULL|NULL|9"},
		Fields:  []string{"type=hardware", "hardware.serial=S", "hardware.cpu_mhz=2400.000000", "hardware.ram_usage=9"},
	}, {
		Name:    "system",
		Text:    `{"type":"OS","ID":5,"timestamp":"T","inventory":{"os_version":"12","version":"#1","os_patch":"3"}}`,
		Traffic: []string{"query osinfo set 5|T" + nulls(3) + "|12" + nulls(7) + "|#1|NULL|3|NULL"},
		Fields:  []string{"type=OS", "os.version=12", "os.release_version=#1", "os.patch=3"},
	}, {
		Name:    "hotfix",
		Text:    `{"type":"hotfix","ID":41,"timestamp":"T","hotfix":"KB7"}`,
		Traffic: []string{"query hotfix save 41|T|KB7|"},
		Fields:  []string{"type=hotfix", "hotfix=KB7"},
	}, {
		Name: "interface",
		Text: `{"type":"network","ID":41,"timestamp":"T","iface":{"name":"eth0","IPv4":5,` +
			`"IPv6":{"address":["::1","::2",3,"::4"],"netmask":["ff::"],"broadcast":{"a":"b"},"DHCP":"enabled","metric":1}}}`,
		Traffic: []string{
			"query netinfo save 41|T|eth0" + nulls(13),
			"query netproto save 41|eth0|1|NULL|enabled|1",
			"query netaddr save 41|eth0|1|::1|ff::|NULL",
			"query netaddr save 41|eth0|1|::2|NULL|NULL",
		},
		Fields: []string{
			"type=network", "netinfo.iface.name=eth0", "netinfo.iface.ipv6.dhcp=enabled", "netinfo.iface.ipv6.metric=1",
			`netinfo.iface.ipv6.address=["::1", "::2"]`, `netinfo.iface.ipv6.netmask=["ff::"]`,
		},
	}, {
		Name: "end of a scan", Text: `{"type":"network_end","ID":41}`,
		Traffic: []string{"query netinfo del 41"}, Fields: []string{"type=network_end"},
	}, {
		Name: "no row", Text: `{"type":"port","ID":41,"port":[]}`, Fields: []string{"type=port"},
	}})
}

// A scan with a missing row must not replace the previous scan.
func TestDecode_FailedScan(t *testing.T) {
	node := new(moduletest.Node)
	d := New(node.Env())
	save := "port save 41" + nulls(12)
	for _, c := range []moduletest.Case{
		{
			Text: `{"type":"port","ID":41,"port":{}}`, Answers: map[string]string{save: "err full"},
			Traffic: []string{"query " + save}, Ends: true, Err: "err full",
		},
		{Text: `{"type":"port","ID":41,"port":{"protocol":"udp"}}`, Fields: []string{"type=port"}},
		{Text: `{"type":"port_end","ID":41}`, Fields: []string{"type=port_end"}},
		{Text: `{"type":"process_end","ID":41}`, Traffic: []string{"query process del 41"}, Fields: []string{"type=process_end"}},
		{
			Header: "d:[002] (db) any->syscollector:", Text: `{"type":"port_end","ID":41}`,
			Traffic: []string{"query agent 002 port del 41"}, Fields: []string{"type=port_end"},
		},
		{Text: `{"type":"port_end","ID":42}`, Traffic: []string{"query port del 42"}, Fields: []string{"type=port_end"}},
	} {
		node.Check(t, d, header, c)
	}
	if len(d.failed) != 0 {
		t.Errorf("the decoder still remembers %v", d.failed)
	}
}

func TestDecode_FailedScansAreBounded(t *testing.T) {
	node := new(moduletest.Node)
	d := New(node.Env())
	for id := 1000; id < 1100+maxFailed; id++ {
		node.Answers = map[string]string{fmt.Sprintf("agent %d port del 1", id): "err Agent not found"}
		e := moduletest.Parse(t, fmt.Sprintf(`d:[%d] (a) any->syscollector:{"type":"port_end","ID":1}`, id))
		if _, err := d.Decode(t.Context(), e); err == nil {
			t.Fatal("no error")
		}
	}
	if len(d.failed) != maxFailed {
		t.Errorf("the decoder remembers %d scans, want %d", len(d.failed), maxFailed)
	}
}

func TestDecode_AddressesAreBounded(t *testing.T) {
	node := new(moduletest.Node)
	text := `{"type":"network","ID":1,"iface":{"IPv4":{"address":[` + strings.Repeat(`"",`, 20000) + `""]}}}`
	_, err := New(node.Env()).Decode(t.Context(), moduletest.Parse(t, header+text))
	if want := 2 + maxAddresses; err == nil || len(node.Traffic) != want {
		t.Errorf("got %d requests and the error %v, want %d and an error", len(node.Traffic), err, want)
	}
}
