package wdb

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// generator makes random commands, about a fifth of them malformed. It avoids those
// that crash Wazuh, and the differences listed in docs/internals/agentdb.md#the-actor-agent.
type generator struct{ *rand.Rand }

func (g generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

func (g generator) oneIn(n int) bool { return g.IntN(n) == 0 }

// fill replaces each <a,b,c> in template by one of the choices, <#> by a small number,
// and <$> by some text.
func (g generator) fill(template string) string {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(template, "<")
		b.WriteString(before)
		if !found {
			return b.String()
		}
		choices, after, _ := strings.Cut(rest, ">")
		template = after
		switch choices {
		case "#":
			b.WriteString(g.pick("0", "1", "2", "7", "99", "101", "65536", "-1", "-20"))
		case "$":
			b.WriteString(g.pick("a", "b c", "é", "it's", "12", "%s", "NULL", ""))
		default:
			b.WriteString(g.pick(strings.Split(choices, ",")...))
		}
	}
}

// object returns a JSON object with all fixed members and most of the optional ones, which
// are given as "name:template". An optional member sometimes gets a value of the wrong
// type.
func (g generator) object(fixed string, optional ...string) string {
	members := strings.Fields(g.fill(fixed))
	for _, m := range optional {
		name, template, _ := strings.Cut(m, ":")
		switch {
		case g.oneIn(15):
			continue
		case g.oneIn(60):
			template = g.pick("null", "true", "[1]", `{"a":1}`, `"x"`, `"5"`, `""`, "3", "2.5")
		case g.oneIn(60): //nolint:gocritic // a second random draw
			name = strings.ToUpper(name)
		}
		members = append(members, `"`+name+`":`+g.fill(template))
	}
	g.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return "{" + strings.Join(members, g.pick(",", ", ")) + "}"
}

// withTemplate returns "name:template" for each of the names.
func withTemplate(template, names string) (list []string) {
	for name := range strings.FieldsSeq(names) {
		list = append(list, name+":"+template)
	}
	return list
}

// damage sometimes cuts a command short or misspells a word.
func (g generator) damage(command string) string {
	words := strings.SplitN(command, " ", 3)
	switch g.IntN(24) {
	case 0, 1, 2:
		return command[:g.IntN(len(command))+1]
	case 3:
		return strings.Join(words[:g.IntN(len(words))+1], " ") + g.pick("", " ")
	case 4:
		words[g.IntN(min(2, len(words)))] += "x"
		return strings.Join(words, " ")
	}
	return command
}

// inventoryKinds describes the rows of the inventory. K stands for the row's number.
var inventoryKinds = []struct{ name, key, texts, numbers string }{
	{"osinfo", `"os_name":"K"`, "scan_time hostname architecture os_version os_codename os_major os_minor os_patch " +
		"os_build os_platform sysname release version os_release os_display_version reference", "triaged"},
	{"hwinfo", `"board_serial":"K"`, "scan_time cpu_name", "cpu_cores cpu_mhz ram_total ram_free ram_usage"},
	{"packages", `"name":"nK" "version":"1" "architecture":"a" "format":"deb" "location":"/" "item_id":"K"`,
		"scan_time priority groups vendor install_time multiarch source description cpe", "size scan_id"},
	{"hotfixes", `"hotfix":"K"`, "scan_time", ""},
	{"processes", `"pid":"K"`, "scan_time name state cmd argvs euser ruser suser egroup rgroup sgroup fgroup",
		"ppid utime stime priority nice size vm_size resident share start_time pgrp session nlwp tgid tty processor"},
	{"ports", `"protocol":"tcp" "local_ip":"::" "local_port":K "inode":5 "item_id":"K"`,
		"scan_time remote_ip state process", "remote_port tx_queue rx_queue pid"},
	{"network_iface", `"name":"ethK" "item_id":"K"`, "scan_time adapter type state mac",
		"mtu tx_packets rx_packets tx_bytes rx_bytes tx_errors rx_errors tx_dropped rx_dropped"},
	{"network_protocol", `"iface":"ethK" "type":"<ipv4,ipv6>" "dhcp":"<enabled,BOOTP,unknown,no>" "item_id":"K"`, "gateway", "metric"},
	{"network_address", `"iface":"eth0" "proto":<0,1> "address":"K" "item_id":"K"`, "netmask broadcast", ""},
}

// inventoryRow returns the name of a random table and a row for it.
func (g generator) inventoryRow() (name, row string) {
	kind := inventoryKinds[g.IntN(len(inventoryKinds))]
	fixed := strings.ReplaceAll(kind.key, "K", g.key()) + ` "checksum":"c<#>"`
	number := "<#>"
	if kind.name == "hwinfo" {
		number = "<0,4,100,101,2400.5>" // no negative values: Wazuh would store them, and we don't
	}
	optional := append(withTemplate(`"<$>"`, kind.texts), withTemplate(number, kind.numbers)...)
	if kind.name == "osinfo" && g.oneIn(2) {
		optional = nil // repeat the same OS, to test that it keeps its "triaged" flag
	}
	return kind.name, g.object(fixed, optional...)
}

func (g generator) key() string { return fmt.Sprint(g.IntN(30)) }

func (g generator) fimEntry() string {
	kind := g.pick("file", "file", "file", "registry", "registry_key", "registry_value", "registry_x", "x")
	attributes := g.fill(`{"type":"` + kind + `","size":<#>,"perm":<"rw-","644",{"S-1":{"name":"a"}},null>,"uid":"<$>",` +
		`"gid":"0","user_name":"<$>","group_name":"g","inode":<#>,"mtime":<#>,"hash_md5":"m","hash_sha1":"s",` +
		`"hash_sha256":"h","attributes":"<$>","value_type":"<$>","symbolic_path":<"/l",[]>,"checksum":"c<#>"}`)
	key := g.key()
	path := `"/` + key + `"`
	if kind != "file" {
		path = `"HKEY\\a:` + key + `"`
	}
	return g.object(`"path":`+path+` "index":"`+key+`"`, "attributes:"+attributes, "timestamp:<5,6.5>", "version:<2,3,3,4>",
		`arch:"[x<32,64>]"`, `value_name:"<v,a:b,c\\d>"`)
}

// sharedCommand returns a random command that applies to agents of every version.
func (g generator) sharedCommand() string {
	vulnerability := g.object("", `cve:"CVE-<1,2,3>"`, `reference:"`+g.key()+`"`, `name:"<$>"`, `version:"1"`, `architecture:"a"`,
		`type:"<OS,PACKAGE,PACKAGE,x>"`, `status:"<VALID,PENDING>"`, "check_pkg_existence:<true,false>", `severity:"<High,Low,x>"`,
		"cvss2_score:<7.5,0>", "cvss3_score:<#>", `external_references:["<$>"]`, `condition:"<$>"`, `title:"<$>"`, `published:"p"`, `updated:"u"`)
	check := g.fill(`{"id":<1,2,3,4,5,6,7,8>,"title":"<$>"<,;"result":"passed",;"result":"failed">` +
		`<,;"description":"d\n";"rationale":"r";"remediation":"m";"references":"x"><,;"file":"f";"directory":"d";"process":"p">` +
		`<,;"registry":"r";"command":"c";"reason":"n";"condition":"all">}`)
	return g.fill(g.pick(
		"rootcheck save <#> <Trojan,File,x\\ y><, {CIS: 1.4}, {PCI_DSS: 2} {CIS: 3, {CIS: }>", "rootcheck <save 5 a,save 6 a,delete,delete x>",
		"ciscat save <1,2,NULL>|<$>|<$>|<$>|<#>|<#>|<NULL,3>|<#>|<x,4>|<#>",
		"sca query <1,2,3,4,x>", "sca query_<scan,policy,policy_sha256,results,policies> p<1,2>",
		"sca insert "+g.object(`"check":`+strings.ReplaceAll(check, ";", ","), "id:<5,6>", `policy_id:"p<1,2>"`),
		"sca update <1,2,3,4>|<passed,failed,not applicable,>|<$>|<5,6,NULL>",
		"sca insert_<rules,compliance> <1,2,3,9>|<$>|<$>|x", "sca insert_policy <$>|<$>|p<1,2>|<$>|<$>|<$>",
		"sca insert_scan_info <#>|<#>|<5,6,7,NULL>|p<1,2>|<#>|<#>|<#>|<NULL,3>|<#>|<$>",
		"sca update_scan_info_start p<1,2>|<#>|<#>|<5,6,7>|<#>|<#>|<#>|<#>|<x,33>|<$>", "sca update_scan_info p9|55",
		"sca <delete_policy p1,delete_check p2,delete_check_distinct p1|5,delete_check_distinct p2|NULL>",
		"syscheck scan_info_<get,update> <first_start,first_end,start_scan,end_scan,fim_first_check,fim_third_check,module><, 4, 9>",
		"syscheck control <#>", "vuln_cves insert "+vulnerability, "vuln_cves insert "+vulnerability,
		"vuln_cves update_status "+g.object("", `new_status:"<VALID,OBSOLETE>"`, g.pick(`old_status:"<*,VALID,PENDING>"`, `type:"OS"`)),
		"vuln_cves remove "+g.object("", `status:"<OBSOLETE,x>"`), "osinfo <get,set_triaged>", "package get< not_triaged, ,>", "hotfix get",
	))
}

// currentCommand returns a random command for a current agent, other than an integrity
// check.
func (g generator) currentCommand() string {
	table, row := g.inventoryRow()
	switch g.IntN(8) {
	case 0, 1:
		return g.fill("dbsync "+table+" <INSERTED,INSERTED,MODIFIED,MODIFIED,DELETED,x> ") + row + g.pick("", "", "", " ", "x")
	case 2, 3:
		return "syscollector_" + table + ` save2 {"index":"1","attributes":` + row + "}"
	case 4, 5:
		return g.pick("syscheck", "fim_file", "fim_registry", "fim_registry_key", "fim_registry_value") + " save2 " + g.fimEntry()
	case 6:
		return g.fill("syscheck <delete ,delete /,load /,updatedate />") + g.key()
	}
	return g.sharedCommand()
}

// oldCommand returns a random command for an agent older than Wazuh 3.11.
func (g generator) oldCommand() string {
	const scan, text, number = "<1,1,2,NULL>|<t,NULL>", "|<$>", "|<0,1,7,99,-1,NULL,x,2.5>"
	n := strings.Repeat
	return g.fill(g.pick(
		"port save "+scan+"|tcp|<::,NULL>|<22,23,NULL>"+text+n(number, 4)+text+number+text,
		"package save "+scan+"|<deb,NULL>|n<1,2,3>"+n(text, 2)+number+"|<v,NULL>"+text+"|1|<a,NULL>"+n(text, 3)+"|<,NULL>|<1,2,3>",
		"hotfix save "+scan+"|<KB1,KB2,NULL,>|", "osinfo set "+scan+text+"|x|<Linux,NULL>"+n("|v", 11)+text,
		"hardware save "+scan+n(text, 2)+number+"|<2400.500000,NULL,0>"+n("|<0,1024.000000,NULL>", 2)+number,
		"process save "+scan+number+n(text, 2)+n(number, 3)+n(text, 9)+n(number, 13),
		"netinfo save "+scan+n(text, 4)+number+text+n(number, 8),
		"netproto save <1,2>"+text+"|<0,1>"+text+"|<enabled,unknown,NULL,x>"+number, "netaddr save <1,2>"+text+"|<0,1>"+n(text, 3),
		"<port,package,hotfix,process,netinfo,netproto,hardware> del <1,2,NULL>",
		`syscheck save <file,registry> <10,,-1>:<33188,0,,S-1\ (allowed)\:\ delete>:0:<0,>:m:s<,:a\ b:g,:u:g:5:6,:u:g:5:0:h,:u:g:5:6:h:,:u:g:5:6:h:HIDDEN>`+
			`<,!1,!2:5,!0:5:,!1:5:/a\ b\:c> /f<1,2,3, x>`,
		"syscheck <load,load,updatedate,delete> /f<1,2,3, x>", "syscheck cleandb ",
		`syscollector_<packages,processes,ports,hotfixes,network_iface,osinfo> integrity_check_<right,right,right,global> `+
			`{"id":4,"begin":"1","end":"z","checksum":"x"}`,
		"sql update sys_programs set cpe = 'c', triaged = 1 where scan_id = 1", g.sharedCommand(),
	))
}

// taskCommand returns a command for the actor "task".
func (g generator) taskCommand() string {
	verb := g.pick("upgrade", "upgrade_custom", "upgrade_get_status", "upgrade_update_status", "upgrade_update_status",
		"upgrade_update_status", "upgrade_result", "upgrade_cancel_tasks", "set_timeout", "delete_old")
	return verb + " " + g.object("", "agent:<1,2,3>", `node:"<a,a,b>"`, `module:"<$>"`, `error_msg:"<$>"`, "now:<5,2000>", "interval:900",
		`status:"<In progress,In progress,Done,Failed,Legacy,Pending>"`, "timestamp:<#>")
}
