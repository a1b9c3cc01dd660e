package syscollector

import (
	"strings"
	"testing"

	"testudo/internal/analysis/module"
	"testudo/internal/testkit/moduletest"
)

const header = "d:[001] (web) any->syscollector:"

func newDecoder(env module.Env) module.Decoder { return New(env) }

func TestDecode_Deltas(t *testing.T) {
	const hotfix = `{"type":"dbsync_hotfixes","operation":"DELETED","data":{"hotfix":"KB5"}}`
	long := strings.Repeat("x", 60000)
	moduletest.Run(t, header, newDecoder, []moduletest.Case{{
		Name:    "package",
		Text:    `{"data": {"name": "vim", "GROUPS": "editors", "size": 2400.0, "checksum": "1"}, "operation": "INSERTED", "type": "dbsync_packages"}`,
		Traffic: []string{`post dbsync packages INSERTED {"name":"vim","GROUPS":"editors","size":2400,"checksum":"1"}`},
		Fields:  []string{"type=dbsync_packages", "program.name=vim", "program.section=editors", "program.size=2400", "operation_type=INSERTED"},
	}, {
		Name:    "user",
		Text:    `{"type":"dbsync_users","operation":"INSERTED","data":{"user_name":"root","user_id":0,"login_tty":"tty1"}}`,
		Traffic: []string{`post dbsync users INSERTED {"user_name":"root","user_id":0,"login_tty":"tty1"}`},
		Fields:  []string{"type=dbsync_users", "user.user_name=root", "user.user_id=0", "user.login_tty=tty1", "operation_type=INSERTED"},
	}, {
		Name:    "browser extension",
		Text:    `{"type":"dbsync_browser_extensions","operation":"DELETED","data":{"package_name":"x"}}`,
		Traffic: []string{`post dbsync browser_extensions DELETED {"package_name":"x"}`},
		Fields:  []string{"type=dbsync_browser_extensions", "browser_extension.package_name=x", "operation_type=DELETED"},
	}, {
		Name:    "numbers and other types",
		Text:    `{"type":"dbsync_hwinfo","operation":"MODIFIED","data":{"board_serial":true,"cpu_name":["a"],"cpu_mhz":2.5,"ram_total":4294967296}}`,
		Traffic: []string{`post dbsync hwinfo MODIFIED {"board_serial":true,"cpu_name":["a"],"cpu_mhz":2.5,"ram_total":4294967296}`},
		Fields:  []string{"type=dbsync_hwinfo", "hardware.cpu_mhz=2.500000", "hardware.ram_total=4294967296", "operation_type=MODIFIED"},
	}, {
		Name:    "protocol number",
		Text:    `{"type":"dbsync_network_address","operation":"INSERTED","data":{"iface":0,"proto":1,"address":"::1"}}`,
		Traffic: []string{`post dbsync network_address INSERTED {"iface":0,"proto":"ipv6","address":"::1"}`},
		Fields:  []string{"type=dbsync_network_address", "netinfo.addr.iface=0", "netinfo.addr.proto=ipv6", "netinfo.addr.address=::1", "operation_type=INSERTED"},
	}, {
		Name: "this node", Header: "d:syscollector:", Text: hotfix,
		Traffic: []string{`post agent 000 dbsync hotfixes DELETED {"hotfix":"KB5"}`},
		Fields:  []string{"type=dbsync_hotfixes", "hotfix=KB5", "operation_type=DELETED"},
	}, {
		Name:    "huge, with another agent's id",
		Text:    `{"type":"dbsync_hotfixes","agent_id":"002","operation":"DELETED","data":{"hotfix":"` + long + `"}}`,
		Traffic: []string{`post dbsync hotfixes DELETED {"hotfix":"` + long + `"}`},
		Fields:  []string{"type=dbsync_hotfixes", "hotfix=" + long, "operation_type=DELETED"},
	}, {
		Name: "unreachable database", Text: hotfix,
		Answers: map[string]string{`dbsync hotfixes DELETED {"hotfix":"KB5"}`: moduletest.Unreachable},
		Traffic: []string{`post dbsync hotfixes DELETED {"hotfix":"KB5"}`}, Err: moduletest.Unreachable,
		Fields: []string{"type=dbsync_hotfixes", "hotfix=KB5", "operation_type=DELETED"},
	}})
}

func TestDecode_Malformed(t *testing.T) {
	moduletest.Run(t, header, newDecoder, []moduletest.Case{
		{Name: "other location", Header: "d:[001] (web) any->other:", Text: `{}`, Ends: true, Err: "location"},
		{Name: "no JSON", Text: `{"type":`, Ends: true, Err: "valid JSON"},
		{Name: "nested too deeply", Text: strings.Repeat("[", 60000), Ends: true, Err: "valid JSON"},
		{Name: "array", Text: `["type"]`, Ends: true, Err: "unknown message type"},
		{Name: "type is a number", Text: `{"type":5}`, Ends: true, Err: "unknown message type"},
		{Name: "end of a single row", Text: `{"type":"OS_end","ID":1}`, Ends: true, Err: "unknown message type"},
		{Name: "no scan id", Text: `{"type":"port_end","ID":"1 sql"}`, Ends: true, Err: "no scan ID"},
		{Name: "words in the table", Text: `{"type":"dbsync_ports DELETED","operation":"x","data":{}}`, Ends: true, Err: "(1287)"},
		{Name: "row in the operation", Text: `{"type":"dbsync_ports","operation":"DELETED {\"inode\":1}","data":{}}`, Ends: true, Err: "(1284)"},
		{Name: "operation is a number", Text: `{"type":"dbsync_ports","operation":1,"data":{}}`, Ends: true, Err: "(1284)"},
		{Name: "row is an array", Text: `{"type":"dbsync_ports","operation":"DELETED","data":[]}`, Ends: true, Err: "(1284)"},
	})
}
