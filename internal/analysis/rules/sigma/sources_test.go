package sigma_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/home"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// windows returns an agent's message for a Windows event. data has names and values in turn.
func windows(channel string, id int, data ...string) string {
	xml := fmt.Sprintf("<Event><System><Provider Name='P'/><EventID>%d</EventID><Channel>%s</Channel><Computer>pc</Computer></System><EventData>", id, channel)
	for pair := range slices.Chunk(data, 2) {
		xml += strings.Replace("<Data Name='"+pair[0]+"'>"+pair[1]+"</Data>", " Name=''", "", 1)
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(map[string]string{"Message": "The rendered text.", "Event": xml + "</EventData></Event>"})
	return "f:EventChannel:" + strings.TrimSpace(text.String())
}

// execve returns an agent's message for a program that root runs in /srv.
func execve(success, exe string, arguments ...string) string {
	var fields strings.Builder
	for i, argument := range arguments {
		fmt.Fprintf(&fields, " a%d=%X", i, argument)
	}
	return fmt.Sprintf(`1:x:type=SYSCALL msg=audit(1.5:7): success=%s pid=2 uid=0 exe=%q type=EXECVE msg=audit(1.5:7):%s type=CWD msg=audit(1.5:7): cwd="/srv"`,
		success, exe, &fields)
}

// openat returns an agent's message for a script that opens /etc/a.
func openat(success, flags string) string {
	return fmt.Sprintf(`1:x:type=SYSCALL msg=audit(1.5:7): arch=c000003e syscall=257 success=%s a2=%s comm="ufw" exe="/usr/bin/python3.11" `+
		`type=PATH msg=audit(1.5:7): name="/etc/a" mode=0100644 nametype=NORMAL type=PROCTITLE msg=audit(1.5:7): proctitle=610062`, success, flags)
}

const (
	process = "product: linux, category: process_creation"
	write   = "product: linux, category: file_write"
	sudo    = "1:x:Mar  1 10:00:00 h sudo:      ann : "
	cron    = "1:x:Mar  1 10:00:00 h CRON[1]: (ann) CMD ("
)

const (
	sysmon = "Microsoft-Windows-Sysmon/Operational"
	audit  = `1:/var/log/audit/audit.log:node=h type=SYSCALL msg=audit(1.5:7): syscall=59 a0=55d ppid=1 pid=2 auid=1000 uid=33 exe="/usr/bin/sh"` + "\x1d" +
		`SYSCALL=execve UID="www-data" node=h type=EXECVE msg=audit(1.5:7): argc=3 a0="sh" a1="-c" a2_len=5 a2[0]=6964 ` +
		`type=EXECVE msg=audit(1.5:7):  a2[1]=203E78 type=CWD msg=audit(1.5:7): cwd="/srv" ` +
		`type=PATH msg=audit(1.5:7): item=0 name="/etc" nametype=PARENT type=PATH msg=audit(1.5:7): item=1 name=6120622E7368 nametype=CREATE`
	access = `1:/var/log/nginx/access.log:192.0.2.7 - ann [01/Mar/2026:10:00:00 +0000] "GET /a/b.php?q=\x22x HTTP/1.1" 200 512 "http://r/" "Tool \"1\""`
)

// sourceCases has a message, a logsource, and selections. A selection after "!" must not match.
var sourceCases = [][]string{
	{
		windows(sysmon, 1, "Image", `C:\a.exe`, "CommandLine", `a "b" 2&gt;&amp;1 `, "ID", "-", "Empty", ""), "product: windows, category: process_creation",
		`{Image: 'c:\a.exe', CommandLine: 'a "b" 2>&1 ', ID: '-', Empty: '', Missing: null}`, "!{Empty: null}",
		"{EventID: 1, Channel|endswith: /Operational, ComputerName: pc, Provider_Name: P}", "[a.exe]", "![win.eventdata]",
	},
	{windows(sysmon, 11, "Image", "a"), "product: windows, category: process_creation", "!{Image: a}"},
	{windows("Application", 1, "Channel", sysmon, "Image", "a"), "product: windows, category: process_creation", "!{Image: a}"},
	{windows("Security", 4688, "NewProcessName", "a", "ParentProcessName", "b"), "product: windows, category: process_creation", "{Image: a, ParentImage: b}"},
	{windows("Security", 4688, "NewProcessName", "a"), "product: windows, service: security", "{NewProcessName: a}", "!{Image: a}", "[rendered text]"},
	{windows("Security", 4688, "CommandLine", "a"), "product: windows, category: process_creation, service: commands", "{CommandLine: a}"},
	{windows("PowerShellCore/Operational", 4104, "ScriptBlockText", "a"), "product: windows, category: process_creation, service: commands", "{CommandLine: a}"},
	{windows("PowerShellCore/Operational", 4104, "ScriptBlockText", "a"), "product: windows, category: process_creation", "!{CommandLine: a}"},
	{windows(sysmon, 12, "EventType", "DeleteKey"), "product: windows, category: registry_add", "!{EventID: 12}"},
	{windows(sysmon, 12, "EventType", "DeleteKey"), "product: windows, category: registry_delete", "{EventID: 12}"},
	{windows("System", 104, "Channel", "Setup"), "product: windows, service: system", "{Channel: Setup}", "!{Channel: System}"},
	{windows("Windows PowerShell", 400, "", "one", "", "two"), "product: windows, category: ps_classic_start", "{Data: two}", "{'|startswith': tw}"},
	{windows("Microsoft-Windows-Windows Defender/Operational", 1116, "Threat Name", "X"), "category: antivirus", "{Signature: x}"},
	{
		windows("Microsoft-Windows-PowerShell/Operational", 4104, "ScriptBlockText", strings.Repeat(`"\`, 12000)+"Invoke-X"), "product: windows, category: ps_script",
		"{ScriptBlockText|endswith: Invoke-X}",
	},
	{
		`1:x:{"win":{"system":{"eventID":"1","channel":"` + sysmon + `","providerName":"P"},"eventdata":{"commandLine":"C:\\\\new \\\"a\\\" &gt;"}}}`,
		"product: windows, category: process_creation", `{CommandLine: 'C:\new "a" >', Provider_Name: P}`,
	},
	{
		audit, "product: linux, service: auditd", "{type: EXECVE, a0: sh, a2: 'id >x'}", "{type: PATH, name: a b.sh, nametype: CREATE}",
		"{type: SYSCALL, SYSCALL: execve}", "!{type: PATH, name: /etc, nametype: CREATE}", "!{type: EXECVE, a0: 55d}", "['id >x']",
	},
	{"1:x:type=SERVICE_STOP msg=audit(1.5:8): pid=1 msg='unit=ufw res=success'", "product: linux, service: auditd", "{type: SERVICE_STOP, unit: ufw, res: success}"},
	{audit, "product: linux, category: process_creation", "{Image: /usr/bin/sh, CommandLine: 'sh -c id >x', User: www-data, CurrentDirectory: /srv, ParentImage: null}"},
	{audit, "product: linux, category: file_event", "{TargetFilename: /srv/a b.sh}", "!{TargetFilename: /etc}"},
	{
		"1:x:type=SYSCALL msg=audit(1.5:9): exe=\"/bin/nc\"\x1dSYSCALL=connect type=SOCKADDR msg=audit(1.5:9): saddr=02\x1dSADDR={ saddr_fam=inet laddr=192.0.2.1 lport=4444 }",
		"product: linux, category: network_connection", "{Image: /bin/nc, DestinationIp: 192.0.2.1, DestinationPort: 4444, Initiated: true}",
	},
	{
		`1:x:Mar  1 10:00:00 h sysmon: <Event><System><EventID>1</EventID></System><EventData><Data Name="CommandLine">a &amp;&amp; b</Data><Data Name="User"/></EventData></Event>`,
		"product: linux, category: process_creation", "{CommandLine: 'a && b', User: ''}",
	},
	{execve("no", "/usr/bin/id", "id"), process, "!{Image: /usr/bin/id}"},
	{execve("yes", "/usr/bin/nc.openbsd", "nc", "-l"), process, "{Image: /usr/bin/nc.openbsd, Program: nc}", "{Image: /usr/bin/nc, CommandLine: nc -l, User: root}"},
	{execve("yes", "/usr/bin/busybox", "sh", "-c", "id"), process, "{Program: id, ParentImage: /usr/bin/sh, ProcessId: null}"},
	{execve("yes", "/usr/bin/dash", "false-name", "-c", "id"), process, "{Program: id}"},
	{execve("yes", "/usr/bin/python3.11", "python3", "-I", "/usr/sbin/ufw", "disable"), process, "{Program: python}", "{Image: /usr/sbin/ufw, ProcessId: 2}"},
	{execve("yes", "/usr/bin/bash", "bash", "a.sh", "-c", "id"), process, "{Image: /srv/a.sh}", "!{Program: id}"},
	{execve("yes", "/usr/bin/sudo", "sudo", "id"), process, "{Program: sudo}", "!{Program: id}"},
	{
		sudo + `TTY=pts/0 ; PWD=/srv ; USER=root ; COMMAND=/opt/a#040b 'it\'s #0121' c\\d`, process,
		`{Image: /opt/a b, CommandLine: "/opt/a b it's \n1 c\\d", User: root, ParentUser: ann, CurrentDirectory: /srv, ParentImage: /usr/bin/sudo}`,
	},
	{sudo + "PWD=/ ; USER=root ; COMMAND=/bin/sh -c id; uname -a", process, "{CommandLine: uname -a, srcuser: ann, command|startswith: /bin/sh}"},
	{sudo + "command not allowed ; PWD=/ ; USER=root ; COMMAND=/bin/id", process, "!{Program: id}"},
	{sudo + "PWD=/ ; USER=root ; COMMAND=list /bin/id", process, "!{CommandLine|contains: id}"},
	{sudo + " PWD=/ ; USER=root ; COMMAND=/bin/id", process, "{Program: id}"},
	{sudo + "PWD=/a ; USER=root ; COMMAND=list ; USER=root ; COMMAND=/bin/id", process, "{Program: id}"},
	{`1:x:type=SYSCALL msg=audit(1.5:7): syscall=2 type=PATH msg=audit(1.5:7): name="/nametype=" nametype=CREATE`, "product: linux, category: file_write",
		"{TargetFilename: /nametype=}"},
	{sudo + "(command continued) /tmp/a b; id'", process, "{Program: id}", "{CommandLine|contains: /tmp/a b}", "!{Image: /tmp/a}"},
	{
		cron + `cd /tmp && A=1 nice -n 5 ./a "b c" 2>&1 >>log | sudo -u ann tee x)`, process, "{Image: /bin/sh, User: ann, ParentImage: /usr/sbin/cron}",
		"{Image: /tmp/a, CommandLine: ./a b c}", "{Program: nice, Redirection: '>>/tmp/log'}", "{Image: /tee, PipedFrom: a, User: null}",
	},
	{cron + "if a; then echo 'b; c' \"$(d `e`)\"; fi # f; g)", process, "{Program: a}", "{Program: d}", "{Program: e}", "!{Program: [c, f, g, fi]}"},
	{execve("yes", "/bin/sh", "sh", "-ec", "cat <<E\nid\nE\nls"), process, "{Program: ls}", "!{Program: [id, E]}"},
	{
		cron + "cd /etc; echo >a; cp /tmp/b cron.d; sed -i s/x/y/ c; sed s/x/y/ d; curl -so e u; cat <f)", write, "{TargetFilename: /etc/a, Program: echo}",
		"{TargetFilename: /etc/cron.d/b}", "{TargetFilename: /etc/c}", "{TargetFilename: /etc/e}", "!{TargetFilename: [/etc/d, /etc/f, /tmp/b]}",
	},
	{cron + "echo >/etc/a)", "product: linux, category: file_event", "!{TargetFilename: /etc/a}"},
	{openat("yes", "441"), write, "{TargetFilename: /etc/a, Program: ufw, CommandLine: a b}"},
	{openat("yes", "441"), "product: linux, category: file_event", "!{TargetFilename: /etc/a}"},
	{openat("yes", "80000"), write, "!{TargetFilename: /etc/a}"},
	{openat("no", "441"), write, "!{TargetFilename: /etc/a}"},
	{
		`1:x:type=SYSCALL msg=audit(1.5:7): syscall=82 type=PATH msg=audit(1.5:7): name="/a+" nametype=DELETE ` +
			`type=PATH msg=audit(1.5:7): name="/a" nametype=DELETE type=PATH msg=audit(1.5:7): name="/a" nametype=CREATE`,
		write, "{TargetFilename: /a, SourceFilename: /a+}",
	},
	{"1:x:Mar  1 10:00:00 h sshd[1]: fatal: bad string", "product: linux, service: sshd", "[bad string]"},
	{`1:x:Mar  1 10:00:00 h bash[1]: {"eventType":1,"published":1} ; evil.sh`, "product: linux", "[evil.sh]"},
	{"1:x:Mar  1 10:00:00 h sshd[1]: fatal: bad string", "product: linux, service: cron", "![bad string]"},
	{"1:x:Mar  1 10:00:00 h sudo: ann : TTY=pts/0 ; PWD=/ ; USER=#-1 ; COMMAND=/bin/id", "product: linux, service: sudo", "{USER: '#-*'}"},
	{
		access, "category: webserver", `{c-ip: 192.0.2.7, cs-username: ann, cs-method: GET, sc-status: 200, sc-bytes: 512, cs-referer: 'http://r/', cs-user-agent: 'Tool "1"'}`,
		`{cs-uri-stem: /a/b.php, c-uri-extension: php, cs-uri-query: 'q="x', cs-uri-query|startswith: /a/}`,
	},
	{
		"1:x:2026-03-01 10:00:00 192.0.2.1 GET /a.aspx q=x 443 ann 192.0.2.7 Tool+1 http://r/ 200 0 0 5", "category: webserver",
		"{c-ip: 192.0.2.7, cs-username: ann, cs-uri-stem: /a.aspx, cs-uri-query: q=x, cs-referer: 'http://r/', cs-user-agent: Tool+1}",
	},
	{access, "category: proxy", "!{cs-method: GET}"},
	{
		"1:x:1700000000.123    92 192.0.2.7 TCP_MISS/200 507 GET http://h.example:81/a.exe - HIER_DIRECT/198.51.100.1 text/html", "category: proxy",
		"{cs-host: h.example, c-uri-extension: exe, sc-status: 200, dst_ip: 198.51.100.1, cs-method: GET}",
	},
	{"1:x:2026/03/01 10:00:00 [alert] 1#1: worker exited on signal 6", "service: nginx", "[signal 6]"},
	{
		`1:Wazuh-AWS:{"integration":"aws","aws":{"source":"cloudtrail","eventName":"StopLogging","recipientAccountId":123456789012}}`, "product: aws, service: cloudtrail",
		"{eventName: StopLogging, recipientAccountId: 123456789012}",
	},
	{`1:x:{"eventSource":"s3","eventName":"X","awsRegion":"r"}`, "product: aws, service: cloudtrail", "{eventName: X}"},
	{`1:x:{"aws":{"source":"guardduty","eventName":"X"}}`, "product: aws, service: cloudtrail", "!{eventName: X}"},
	{`1:Azure:{"azure_tag":"azure-log-analytics","Type":"AzureActivity","OperationNameValue":"A/WRITE"}`, "product: azure, service: activitylogs", "{operationName: a/write}"},
	{`1:x:{"integration":"ms-graph","ms-graph":{"relationship":"signIns","status":{"errorCode":50053}}}`, "product: azure, service: signinlogs", "{ResultType: 50053}"},
	{`1:x:{"category":"AuditLogs","properties":{"activityDisplayName":"Add user","result":"success"}}`, "product: azure, service: auditlogs", "{properties.message: Add user, Status: Success}"},
	{`1:x:{"integration":"gcp","gcp":{"protoPayload":{"methodName":"m"}}}`, "product: gcp, service: gcp.audit", "{gcp.audit.method_name: m}"},
	{`1:office365:{"integration":"office365","office365":{"Parameters":[{"Name":"ForwardTo"}]}}`, "product: m365, service: audit", "{Parameters|contains: ForwardTo}"},
	{`1:github:{"integration":"github","github":{"action":"repo.destroy"}}`, "product: github, service: audit", "{action: repo.destroy}"},
	{`1:x:{"eventType":"e","published":"p","target":[{"displayName":"a"},{"displayName":"b"}]}`, "product: okta, service: okta", "{target.displayName: b}"},
	{`1:x:{"apiVersion":"audit.k8s.io/v1","verb":"create"}`, "product: kubernetes, category: application, service: audit", "{verb: create}"},
	{`1:[001] (z) any->/zeek/rdp.log:{"ts":1,"id.orig_h":"192.0.2.7"}`, "product: zeek, service: rdp", "{id.orig_h|cidr: 192.0.2.0/24, Computer: z}"},
	{`1:x:{"id.orig_h":"192.0.2.7","trans_id":1,"qtype_name":"TXT"}`, "category: dns", "{record_type: TXT}"},
	{`1:/myapp/rdp.log:{"ts":1,"msg":"started"}`, "product: zeek, service: rdp", "!{id.orig_h: null}"},
	{`1:x:{"detail-type":"AWS API Call via CloudTrail","detail":{"eventName":"X"}}`, "product: aws, service: cloudtrail", "{eventName: X}"},
	{
		"1:x:Mar  1 10:00:00 fw filterlog[1]: 5,,,1,igb0,match,pass,in,4,0x0,,64,1,0,DF,6,tcp,60,203.0.113.5,192.0.2.1,5555,23,0,S,1,,1,,mss", "category: firewall",
		"{dst_port: 23, src_ip: 203.0.113.5, action|all: [pass, accept]}",
	},
	{"1:x:CEF:0|Acme|FW|1.0|100|blocked|1|src=192.0.2.1 dst=192.0.2.2 dpt=23 act=deny", "category: firewall", "{dst_port: 23}", "!{action: accept}"},
	{`1:/var/log/shop.json:{"data":{"who":"ann"}}`, "product: shop", "{User: ann}"},
	{`1:/var/log/other.json:{"data":{"who":"ann"}}`, "product: shop", "!{User: ann}"},
}

const shopSource = "sources: [{logsource: {product: shop}, format: json, when: {_location|endswith: shop.json}, root: data, fields: {User: [name, who]}}]\n"

// sourceWorker returns a worker with the shipped decoders, and a Sigma rule for each selection
// of sourceCases. Its title is the case's index and the selection.
func sourceWorker(t testing.TB) *engine.Worker {
	text := shopSource
	for i, c := range sourceCases {
		for _, selection := range c[2:] {
			text += fmt.Sprintf("---\ntitle: %q\nlogsource: {%s}\ndetection: {s: %s, condition: s}\n", fmt.Sprint(i, selection), c[1], strings.TrimPrefix(selection, "!"))
		}
	}
	return workerWith(t, text)
}

// workerWith returns a worker with the shipped decoders and one Sigma file.
func workerWith(t testing.TB, text string) *engine.Worker {
	dir := t.TempDir()
	_, err := home.Init(dir, home.Spec{Role: "master", Name: "m"}, false)
	check.Must(t, err)
	source, err := ruleset.Read(dir, ruleset.Settings{})
	check.Must(t, err)
	source.Sigma = []ruleset.File{{Name: "a.yml", Text: []byte(text)}}
	rules, problems, err := source.Compile()
	if err != nil || len(problems) > 0 {
		t.Fatal(err, problems)
	}
	e, err := engine.New(rules, engine.Options{})
	check.Must(t, err)
	return e.Worker()
}

func matching(t testing.TB, w *engine.Worker, message string) (titles []string) {
	e := new(event.Event)
	if e.Parse(message, time.Now(), "manager") != nil {
		return nil
	}
	if e.Kind != 'f' {
		w.Process(e)
	} else if toRules, _ := winevent.New().Decode(t.Context(), e); !toRules {
		return nil
	}
	for _, f := range w.Sigma(e) {
		titles = append(titles, f.Rule.Description)
	}
	return titles
}

func TestSources(t *testing.T) {
	long.SkipUnderRace(t)
	w := sourceWorker(t)
	for i, c := range sourceCases {
		titles := matching(t, w, c[0])
		for _, selection := range c[2:] {
			if slices.Contains(titles, fmt.Sprint(i, selection)) == strings.HasPrefix(selection, "!") {
				t.Errorf("%.300s\nas {%s} fails %s", c[0], c[1], selection)
			}
		}
	}
}

// FuzzSources checks that no event makes a reader panic, or leaves something for the next event.
func FuzzSources(f *testing.F) {
	for _, c := range sourceCases {
		f.Add(c[0][:min(len(c[0]), 1000)])
	}
	w := sourceWorker(f)
	want := matching(f, w, audit)
	f.Fuzz(func(t *testing.T, message string) {
		matching(t, w, message)
		if got := matching(t, w, audit); !slices.Equal(got, want) {
			t.Errorf("the next event matches %q", got)
		}
	})
}
