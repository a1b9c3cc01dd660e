package week

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The first bytes of agents' messages.
const (
	logQueue     = '1'
	fileQueue    = '8'
	windowsQueue = 'f'
	policyQueue  = 'p'
)

// authLog adds a line of a program to /var/log/auth.log.
func (w *Week) authLog(at time.Time, h *Host, program, format string, values ...any) {
	header := fmt.Sprintf("%s %s %s[%d]: ", at.Format(time.Stamp), h.Name, program, 1000+w.random.IntN(60_000))
	w.add(at, h, logQueue, "/var/log/auth.log", header+fmt.Sprintf(format, values...))
}

func (w *Week) port() int { return 32_768 + w.random.IntN(28_000) }

// logIn adds a login through SSH. method is "password" or "publickey".
func (w *Week) logIn(at time.Time, h *Host, method, account, from string) {
	w.authLog(at, h, "sshd", "Accepted %s for %s from %s port %d ssh2", method, account, from, w.port())
	w.authLog(at.Add(20*time.Millisecond), h, "sshd", "pam_unix(sshd:session): session opened for user %s(uid=1001) by (uid=0)", account)
}

// failLogin adds a wrong SSH password. An unknown account begins with "invalid user".
func (w *Week) failLogin(at time.Time, h *Host, account, from string) {
	w.authLog(at, h, "sshd", "Failed password for %s from %s port %d ssh2", account, from, w.port())
}

func (w *Week) sudo(at time.Time, h *Host, account, command string) {
	w.authLog(at, h, "sudo", "%[1]s : TTY=pts/0 ; PWD=/home/%[1]s ; USER=root ; COMMAND=%[2]s", account, command)
}

// request adds a line to nginx's access log.
func (w *Week) request(at time.Time, h *Host, from, path string, status int, userAgent string) {
	line := fmt.Sprintf(`%s - - [%s] "GET %s HTTP/1.1" %d 153 "-" %q`, from, at.Format("02/Jan/2006:15:04:05 -0700"), path, status, userAgent)
	w.add(at, h, logQueue, "/var/log/nginx/access.log", line)
}

// install adds the line with which dpkg ends the installation of a package.
func (w *Week) install(at time.Time, h *Host, name, version string) {
	w.add(at, h, logQueue, "/var/log/dpkg.log", fmt.Sprintf("%s status installed %s:amd64 %s", at.Format(time.DateTime), name, version))
}

// file is a version of a file that belongs to root.
type file struct{ path, permissions, version string }

// attributes returns what an agent reports about the file. Equal versions have equal hashes on all hosts.
func (f file) attributes(modified time.Time) string {
	sum := sha256.Sum256([]byte(f.path + f.version))
	return fmt.Sprintf(`{"type":"file","size":%d,"perm":%q,"uid":"0","gid":"0","user_name":"root","group_name":"root","inode":%d,`+
		`"mtime":%d,"hash_md5":"%x","hash_sha1":"%x","hash_sha256":"%x","checksum":"%x"}`,
		900+int(sum[0])*7, f.permissions, 130_000+int(sum[1]), modified.Unix(), sum[:16], sum[:20], sum, sum[12:])
}

const fileEvent = `{"type":"event","data":{"path":%q,"version":2,"mode":"realtime","type":%q,"timestamp":%d,"attributes":%s%s}}`

func (w *Week) addFile(at time.Time, h *Host, f file) {
	w.add(at, h, fileQueue, "syscheck", fmt.Sprintf(fileEvent, f.path, "added", at.Unix(), f.attributes(at), ""))
}

func (w *Week) changeFile(at time.Time, h *Host, f file) {
	old := file{f.path, f.permissions, "old"}
	change := `,"changed_attributes":["size","mtime","md5","sha1","sha256"],"old_attributes":` + old.attributes(w.Start.AddDate(0, -1, 0))
	w.add(at, h, fileQueue, "syscheck", fmt.Sprintf(fileEvent, f.path, "modified", at.Unix(), f.attributes(at), change))
}

// eventKind is a kind of event in a Windows event log.
type eventKind struct {
	channel, provider string
	id                int
	keywords, message string
}

const (
	auditProvider = "Microsoft-Windows-Security-Auditing"
	auditSuccess  = "0x8020000000000000"
	auditFailure  = "0x8010000000000000"
	classicEvent  = "0x8080000000000000"
)

var (
	logon            = eventKind{"Security", auditProvider, 4624, auditSuccess, "An account was successfully logged on."}
	failedLogon      = eventKind{"Security", auditProvider, 4625, auditFailure, "An account failed to log on."}
	passwordReset    = eventKind{"Security", auditProvider, 4724, auditSuccess, "An attempt was made to reset an account's password."}
	serviceInstalled = eventKind{"System", "Service Control Manager", 7045, classicEvent, "A service was installed in the system."}
	updateInstalled  = eventKind{"System", "Microsoft-Windows-WindowsUpdateClient", 19, classicEvent, "An update was installed."}
)

// windowsEvent adds an event of a Windows host. data holds alternating names and values.
func (w *Week) windowsEvent(at time.Time, h *Host, kind eventKind, data ...string) {
	level := 4
	if kind.provider == auditProvider {
		level = 0
	}
	var xml strings.Builder
	fmt.Fprintf(&xml, `<Event xmlns='http://schemas.microsoft.com/win/2004/08/events/event'><System><Provider Name='%s'/>`+
		`<EventID>%d</EventID><Version>0</Version><Level>%d</Level><Task>0</Task><Opcode>0</Opcode><Keywords>%s</Keywords>`+
		`<TimeCreated SystemTime='%s'/><EventRecordID>%d</EventRecordID><Channel>%s</Channel><Computer>%s.example.org</Computer></System><EventData>`,
		kind.provider, kind.id, level, kind.keywords, at.UTC().Format("2006-01-02T15:04:05.0000000Z"), at.Unix()-w.Start.Unix(), kind.channel, h.Name)
	for pair := range slices.Chunk(data, 2) {
		fmt.Fprintf(&xml, "<Data Name='%s'>%s</Data>", pair[0], pair[1])
	}
	xml.WriteString("</EventData></Event>")
	w.add(at, h, windowsQueue, "EventChannel", `{"Message":`+strconv.Quote(kind.message)+`,"Event":`+strconv.Quote(xml.String())+`}`)
}
