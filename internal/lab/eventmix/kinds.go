package eventmix

import "sync"

// kind is a category of events, such as "sshd".
type kind struct {
	name      string
	queue     byte
	location  string
	templates func() []template // each event uses one of these, chosen at random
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
	newKind("ids", '1', "/var/log/suricata/eve.json", "", idsRecord),
	newKind("request", '1', "/var/log/app.json", "", requestDone),
	windowsKind("windows", securityEvents),
	windowsKind("security", func() []string { return withoutDetails(securityEvents()) }),
	windowsKind("sysmon", sysmonEvents),
	windowsKind("powershell", func() []string { return []string{scriptBlock()} }),
	newKind("syscheck", '8', "syscheck", "",
		`{"type":"event","data":{"path":"/etc/app/{{500}}.d/{{20}}.conf","version":2,"mode":"realtime","type":"added","timestamp":{{epoch}},"attributes":`+attributes+`}}`,
		changedFile, changedFile),
}

// newKind returns a kind whose templates are each prefixed with start.
func newKind(name string, queue byte, location, start string, templates ...string) kind {
	return kind{name, queue, location, sync.OnceValue(func() []template { return parseAll(start, templates) })}
}

func windowsKind(name string, templates func() []string) kind {
	return kind{name, 'f', "EventChannel", sync.OnceValue(func() []template { return parseAll("", templates()) })}
}

func parseAll(start string, texts []string) []template {
	templates := make([]template, len(texts))
	for i, text := range texts {
		templates[i] = parse(start + text)
	}
	return templates
}

// attributes is the file metadata in a file integrity (syscheck) event.
const attributes = `{"type":"file","size":{{90000}},"perm":"rw-r--r--","uid":"0","gid":"0","user_name":"root","group_name":"root",` +
	`"inode":{{900000}},"mtime":{{epoch}},"hash_md5":"{{hex32}}","hash_sha1":"{{hex40}}","hash_sha256":"{{hex64}}","checksum":"{{hex40}}"}`

const changedFile = `{"type":"event","data":{"path":"/etc/app/{{500}}.d/{{20}}.conf","version":2,"mode":"realtime","type":"modified","timestamp":{{epoch}},` +
	`"attributes":` + attributes + `,"changed_attributes":["size","mtime","md5","sha1","sha256"],"old_attributes":` + attributes + `}}`
