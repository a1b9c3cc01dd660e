package eventmix

import "strings"

// kind is a category of events, such as "sshd".
type kind struct {
	name      string
	queue     byte
	location  string
	templates []template // each event uses one of these, chosen at random
}

// kinds lists all categories of events. In a template, {{...}} is a placeholder (see
// fillers). A template that is listed several times is chosen more often.
var kinds = []kind{
	newKind("sshd", '1', "/var/log/auth.log", "{{syslogtime}} {{host}} sshd[{{32768}}]: ",
		"Failed password for invalid user {{user}}{{1000}} from {{outside}} port {{port}} ssh2",
		"Failed password for invalid user {{user}}{{1000}} from {{outside}} port {{port}} ssh2",
		"Failed password for {{user}} from {{outside}} port {{port}} ssh2",
		"Failed password for {{user}} from {{outside}} port {{port}} ssh2",
		"Accepted publickey for {{user}} from {{inside}} port {{port}} ssh2: ED25519 SHA256:{{hex43}}",
		"Accepted publickey for {{user}} from {{inside}} port {{port}} ssh2: ED25519 SHA256:{{hex43}}",
		"pam_unix(sshd:session): session opened for user {{user}}(uid=1000) by (uid=0)",
		"pam_unix(sshd:session): session opened for user {{user}}(uid=1000) by (uid=0)",
		"Connection closed by {{outside}} port {{port}} [preauth]",
		"Received disconnect from {{inside}} port {{port}}:11: disconnected by user"),
	newKind("login", '1', "/var/log/auth.log", "{{syslogtime}} {{host}} sshd[{{32768}}]: ",
		"Accepted publickey for {{user}} from {{inside}} port {{port}} ssh2: ED25519 SHA256:{{hex43}}"),
	newKind("sudo", '1', "/var/log/auth.log", "{{syslogtime}} {{host}} sudo: ",
		"   {{user}} : TTY=pts/{{9}} ; PWD=/srv ; USER=root ; COMMAND=/usr/bin/systemctl reload site{{100}}",
		"   {{user}} : TTY=pts/{{9}} ; PWD=/srv ; USER=root ; COMMAND=/usr/bin/apt-get install package{{100}}",
		"pam_unix(sudo:session): session opened for user root(uid=0) by {{user}}(uid=1000)"),
	newKind("noise", '1', "/var/log/syslog", "{{syslogtime}} {{host}} ",
		"CRON[{{32768}}]: (root) CMD (test -x /usr/sbin/anacron || run-parts /etc/cron.daily)",
		"systemd[1]: Started session-{{9999}}.scope - Session {{9999}} of User {{user}}.",
		"dhclient[{{32768}}]: DHCPREQUEST for {{inside}} on eth0 to 10.0.0.1 port 67",
		"kernel: [{{99999}}.{{999999}}] eth0: Link is Up - 1000Mbps/Full - flow control rx/tx"),
	newKind("web", '1', "/var/log/nginx/access.log", "{{outside}} - - [{{webtime}}] ",
		`"GET {{page}}{{9999}} HTTP/1.1" {{status}} {{90000}} "https://www.example.com/" "Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0"`),
	newKind("suricata", '1', "/var/log/suricata/eve.json", suricataStart, suricataAlert, suricataHTTP, suricataFlow),
	newKind("cloudtrail", '1', "Wazuh-AWS", cloudTrailStart, cloudTrailWrite, cloudTrailRead),
	newKind("docker", '1', "Wazuh-Docker", "", containerStarted),
	newKind("app", '1', "/var/log/shop/requests.json", "", requestServed),
	newKind("windows", 'f', "EventChannel", "",
		logon, logon, logon, logon, failedLogon, failedLogon, process, process, process, process),
	newKind("syscheck", '8', "syscheck", "",
		`{"type":"event","data":{"path":"/etc/app/{{500}}.d/{{20}}.conf","version":2,"mode":"realtime","type":"added","timestamp":{{epoch}},"attributes":`+attributes+`}}`,
		changedFile, changedFile),
}

// newKind parses the templates of a kind, each prefixed with start.
func newKind(name string, queue byte, location, start string, templates ...string) kind {
	k := kind{name: name, queue: queue, location: location}
	for _, t := range templates {
		k.templates = append(k.templates, parse(start+t))
	}
	return k
}

// attributes is the file metadata in a file integrity (syscheck) event.
const attributes = `{"type":"file","size":{{90000}},"perm":"rw-r--r--","uid":"0","gid":"0","user_name":"root","group_name":"root",` +
	`"inode":{{900000}},"mtime":{{epoch}},"hash_md5":"{{hex32}}","hash_sha1":"{{hex40}}","hash_sha256":"{{hex64}}","checksum":"{{hex40}}"}`

const changedFile = `{"type":"event","data":{"path":"/etc/app/{{500}}.d/{{20}}.conf","version":2,"mode":"realtime","type":"modified","timestamp":{{epoch}},` +
	`"attributes":` + attributes + `,"changed_attributes":["size","mtime","md5","sha1","sha256"],"old_attributes":` + attributes + `}}`

var (
	logon = windowsEvent("4624", "12544", "0x8020000000000000", "An account was successfully logged on.",
		"SubjectUserSid", "S-1-5-18", "SubjectUserName", "PC{{300}}$", "SubjectDomainName", "EXAMPLE", "SubjectLogonId", "0x3e7",
		"TargetUserSid", "S-1-5-21-1-2-3-{{1500}}", "TargetUserName", "{{user}}", "TargetDomainName", "EXAMPLE", "TargetLogonId", "0x{{hex6}}",
		"LogonType", "3", "LogonProcessName", "NtLmSsp ", "AuthenticationPackageName", "NTLM", "WorkstationName", "PC{{300}}",
		"ProcessId", "0x0", "ProcessName", "-", "IpAddress", "{{inside}}", "IpPort", "{{port}}")
	failedLogon = windowsEvent("4625", "12544", "0x8010000000000000", "An account failed to log on.",
		"SubjectUserSid", "S-1-0-0", "SubjectUserName", "-", "SubjectDomainName", "-", "SubjectLogonId", "0x0",
		"TargetUserSid", "S-1-0-0", "TargetUserName", "{{user}}", "TargetDomainName", "EXAMPLE", "Status", "0xc000006d",
		"FailureReason", "%%2313", "SubStatus", "0xc000006a", "LogonType", "3", "LogonProcessName", "NtLmSsp ",
		"IpAddress", "{{inside}}", "IpPort", "{{port}}")
	process = windowsEvent("4688", "13312", "0x8020000000000000", "A new process has been created.",
		"SubjectUserSid", "S-1-5-18", "SubjectUserName", "PC{{300}}$", "SubjectDomainName", "EXAMPLE", "SubjectLogonId", "0x3e7",
		"NewProcessId", "0x{{hex4}}", "NewProcessName", `C:\\Windows\\System32\\svchost.exe`, "TokenElevationType", "%%1936",
		"ProcessId", "0x{{hex3}}", "CommandLine", "svchost.exe -k netsvcs -p -s {{hex8}}", "ParentProcessName", `C:\\Windows\\System32\\services.exe`)
)

// windowsEvent returns the template of a Windows security log event in the format that
// agents send. data holds alternating names and values.
func windowsEvent(id, task, keywords, message string, data ...string) string {
	var b strings.Builder
	b.WriteString(`{"Message":"` + message + `\r\n`)
	for i := 0; i+1 < len(data); i += 2 { // Windows repeats the values in the message
		b.WriteString(`\r\n\t` + data[i] + `:\t\t` + data[i+1])
	}
	b.WriteString(`","Event":"<Event xmlns='http://schemas.microsoft.com/win/2004/08/events/event'><System>` +
		`<Provider Name='Microsoft-Windows-Security-Auditing' Guid='{54849625-5478-4994-a5ba-3e3b0328c30d}'/><EventID>` + id +
		`</EventID><Version>2</Version><Level>0</Level><Task>` + task + `</Task><Opcode>0</Opcode><Keywords>` + keywords +
		`</Keywords><TimeCreated SystemTime='{{utctime}}'/><EventRecordID>{{count}}</EventRecordID><Correlation/>` +
		`<Execution ProcessID='624' ThreadID='712'/><Channel>Security</Channel><Computer>PC{{300}}.example.com</Computer><Security/></System><EventData>`)
	for i := 0; i+1 < len(data); i += 2 {
		b.WriteString("<Data Name='" + data[i] + "'>" + data[i+1] + "</Data>")
	}
	b.WriteString(`</EventData></Event>"}`)
	return b.String()
}
