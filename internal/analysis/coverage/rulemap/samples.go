package rulemap

import (
	"fmt"
	"strings"

	"testudo/internal/analysis/coverage/eventtype"
)

// sample stands for the events of a type, or for some of them.
type sample struct {
	of      eventtype.Type
	message string // as an agent sends it
	decoder string // in place of message: the built-in decoder of a module

	// control is like message, but lacks what makes the type. A rule that can match it too isn't
	// meant for the type, such as one for every line with the word "error".
	control string

	isOpen        bool // events of the type may have further fields
	isWindowsOnly bool
}

func allSamples() (all []sample) {
	for _, some := range [][]sample{loginSamples(), auditSamples(), securitySamples(), sysmonSamples(), scriptSamples(), moduleSamples()} {
		all = append(all, some...)
	}
	return all
}

const sender = ":[001] (sample) any->"

func syslogLine(program, text string) string {
	return "1" + sender + "/var/log/sample:Jan  1 00:00:00 sample " + program + "[1]: " + text
}

func loginSamples() []sample {
	login := func(program, text string) sample {
		return sample{of: eventtype.UnixLogin, message: syslogLine(program, text), control: syslogLine("sample", "sample"), isOpen: true}
	}
	return []sample{
		login("sshd", "Accepted password for root from 192.0.2.1 port 1 ssh2"),
		login("sshd", "pam_unix(sshd:session): session opened for user root by (uid=0)"),
		login("dropbear", "Bad password attempt for 'root' from 192.0.2.1:1"),
		login("login", "FAILED LOGIN (1) on '/dev/tty1' FOR 'root', Authentication failure"),
		login("su", "FAILED SU (to root) user on pts/0"),
	}
}

// auditLine joins records, each given as its type and its fields.
func auditLine(records ...string) string {
	line := "1" + sender + "/var/log/audit/audit.log:"
	for _, record := range records {
		name, fields, _ := strings.Cut(record, " ")
		line += "type=" + name + " msg=audit(1.000:1): " + fields + " "
	}
	return strings.TrimSuffix(line, " ")
}

func auditSamples() []sample {
	const (
		call = "SYSCALL arch=c000003e syscall=59 success=yes exit=0 a0=1 a1=1 a2=1 a3=1 items=1 ppid=1 pid=2 auid=1 uid=1 gid=1 " +
			"euid=1 suid=1 fsuid=1 egid=1 sgid=1 fsgid=1 tty=pts0 ses=1"
		program   = ` comm="a" exe="/a"`
		key       = ` subj=a key="a"`
		directory = `CWD cwd="/"`
		file      = `PATH item=0 name="/a" inode=1 dev=00:00 mode=0100644 ouid=0 ogid=0 rdev=00:00 nametype=`
		title     = `PROCTITLE proctitle="a"`
		address   = "SOCKADDR saddr=00\x1dSADDR={ saddr_fam=inet laddr=192.0.2.1 lport=1 }"
		login     = ` pid=1 uid=0 auid=1 ses=1 msg='op=login acct="a" exe="/a" hostname=a addr=192.0.2.1 terminal=ssh res=failed'`
		process   = `<Data Name="Image">/a</Data>`
	)
	named := call + program + key + "\x1dARCH=x86_64 SYSCALL="
	other := auditLine("SAMPLE pid=1")
	sysmon := func(id string) string {
		return syslogLine("sysmon", "<Event><System><EventID>"+id+"</EventID></System><EventData>"+process+"</EventData></Event>")
	}
	execve := func(name, arguments string) sample {
		run := fmt.Sprintf(`%s comm=%q exe="/bin/%[2]s"%s`, call, name, key)
		command := fmt.Sprintf("EXECVE argc=%d a0=%q %s", strings.Count(arguments, "=")+1, name, arguments)
		return sample{
			of:      eventtype.AuditExecve,
			message: auditLine(run, command, directory, file+"NORMAL", title),
			control: auditLine(call+key, directory, file+"NORMAL"),
		}
	}
	return []sample{
		execve("a", `a1="a" a2="a" a3="a" a4="a" a5="a" a6="a" a7="a"`),
		execve("sh", `a1="-c" a2="/bin/a b"`), // it implies a process with a parent
		execve("cp", `a1="/a" a2="/b"`),       // it implies a write
		{of: eventtype.AuditSyscall, message: auditLine(named+"openat", directory, file+"PARENT", file+"CREATE", title), control: other},
		{of: eventtype.AuditSyscall, message: auditLine(named+"connect", address, title), control: other},
		{of: eventtype.AuditLogin, message: auditLine("USER_LOGIN" + login), control: auditLine("SAMPLE" + login)},
		{of: eventtype.LinuxSysmonProcess, message: sysmon("1"), control: sysmon("0"), isOpen: true},
	}
}

// windowsEvent describes an event of Windows.
type windowsEvent struct {
	channel, provider string
	id, level         int
	keywords          string
	fields            string // names, separated by blanks; one may end with =VALUE
}

func (w windowsEvent) message() string {
	var data strings.Builder
	for field := range strings.FieldsSeq(w.fields) {
		name, value, hasValue := strings.Cut(field, "=")
		if !hasValue {
			value = "a"
		}
		fmt.Fprintf(&data, "<Data Name='%s'>%s</Data>", name, value)
	}
	return fmt.Sprintf(`f%sEventChannel:{"Message":"a","Event":"<Event><System><Provider Name='%s'/><EventID>%d</EventID>`+
		`<Level>%d</Level><Keywords>%s</Keywords><Channel>%s</Channel><Computer>a</Computer></System>`+
		`<EventData>%s</EventData></Event>"}`, sender, w.provider, w.id, w.level, w.keywords, w.channel, &data)
}

// inOwnChannel returns the sample for an event whose channel holds only events of one kind.
func inOwnChannel(of eventtype.Type, w windowsEvent) sample {
	w.keywords = "0x0"
	control := windowsEvent{channel: "Sample", provider: "Sample", level: w.level, keywords: w.keywords}
	return sample{of: of, message: w.message(), control: control.message()}
}

func securitySamples() (all []sample) {
	const (
		success = "0x8020000000000000"
		failure = "0x8010000000000000"
		process = "SubjectUserSid SubjectUserName SubjectDomainName SubjectLogonId NewProcessId NewProcessName TokenElevationType " +
			"ProcessId TargetUserSid TargetUserName TargetDomainName TargetLogonId ParentProcessName MandatoryLabel"
	)
	add := func(of eventtype.Type, id int, keywords, fields string) {
		w := windowsEvent{channel: eventtype.SecurityChannel, provider: "Microsoft-Windows-Security-Auditing", keywords: keywords}
		control := w.message()
		w.id = id
		w.fields = fields
		all = append(all, sample{of: of, message: w.message(), control: control, isOpen: fields == ""})
	}
	add(eventtype.ProcessCreation, 4688, success, process+" CommandLine")
	add(eventtype.BareProcessCreation, 4688, success, process)
	for _, id := range []int{4624, 4634, 4647, 4648, 4768, 4769, 4776} {
		add(eventtype.WindowsLogon, id, success, "")
	}
	for _, id := range []int{4625, 4768, 4769, 4771, 4776} {
		add(eventtype.WindowsLogon, id, failure, "")
	}
	return all
}

// Fields that several of Sysmon's events have.
const (
	ofProcess   = "ProcessGuid ProcessId Image User "
	ofVersion   = "FileVersion Description Product Company OriginalFileName "
	ofSignature = "ImageLoaded Hashes Signed Signature SignatureStatus "
	ofTwo       = "SourceProcessGuid SourceProcessId SourceImage SourceUser TargetProcessGuid TargetProcessId TargetImage TargetUser "
	ofFile      = ofProcess + "TargetFilename "
	ofWMI       = "EventType Operation User "
)

// sysmonFields has the fields of Sysmon's events by their ids, without RuleName and UtcTime.
var sysmonFields = [...]string{
	1: ofProcess + ofVersion + "CommandLine CurrentDirectory LogonGuid LogonId TerminalSessionId IntegrityLevel Hashes " +
		"ParentProcessGuid ParentProcessId ParentImage ParentCommandLine ParentUser",
	2: ofFile + "CreationUtcTime PreviousCreationUtcTime",
	3: ofProcess + "Protocol Initiated SourceIsIpv6 SourceIp SourceHostname SourcePort SourcePortName " +
		"DestinationIsIpv6 DestinationIp DestinationHostname DestinationPort DestinationPortName",
	4:  "State Version SchemaVersion",
	5:  ofProcess,
	6:  ofSignature,
	7:  ofProcess + ofVersion + ofSignature,
	8:  ofTwo + "NewThreadId StartAddress StartModule StartFunction",
	9:  ofProcess + "Device",
	10: ofTwo + "SourceThreadId GrantedAccess CallTrace",
	11: ofFile + "CreationUtcTime",
	12: ofProcess + "EventType=CreateKey EventType=DeleteKey TargetObject",
	13: ofProcess + "EventType TargetObject Details",
	14: ofProcess + "EventType TargetObject NewName",
	15: ofFile + "CreationUtcTime Hash Contents",
	16: "Configuration ConfigurationFileHash",
	17: ofProcess + "EventType PipeName",
	18: ofProcess + "EventType PipeName",
	19: ofWMI + "EventNamespace Name Query",
	20: ofWMI + "Name Type Destination",
	21: ofWMI + "Consumer Filter",
	22: ofProcess + "QueryName QueryStatus QueryResults",
	23: ofFile + "Hashes IsExecutable Archived",
	24: ofProcess + "Session ClientInfo Hashes Archived",
	25: ofProcess + "Type",
	26: ofFile + "Hashes IsExecutable",
	27: ofFile + "Hashes",
	28: ofFile + "Hashes IsExecutable",
	29: ofFile + "Hashes",
}

// Levels of Windows' events.
const (
	warning     = 3
	information = 4
	verbose     = 5
)

func sysmonSamples() (all []sample) {
	for t := range eventtype.AllSysmon.All() {
		all = append(all, inOwnChannel(t, windowsEvent{
			channel:  eventtype.SysmonChannel,
			provider: "Microsoft-Windows-Sysmon",
			id:       t.SysmonID(),
			level:    information,
			fields:   "RuleName UtcTime " + sysmonFields[t.SysmonID()],
		}))
	}
	return all
}

func scriptSamples() []sample {
	const block = "MessageNumber MessageTotal ScriptBlockText ScriptBlockId Path"
	modern := func(of eventtype.Type, id, level int, fields string) sample {
		return inOwnChannel(of, windowsEvent{
			channel: eventtype.PowerShellChannel, provider: "Microsoft-Windows-PowerShell", id: id, level: level, fields: fields,
		})
	}
	classic := func(id int) sample {
		return inOwnChannel(eventtype.PowerShellLog, windowsEvent{
			channel: eventtype.ClassicChannel, provider: "PowerShell", id: id, level: information, fields: "Data",
		})
	}
	return []sample{
		modern(eventtype.ScriptBlock, 4104, verbose, block),
		modern(eventtype.ScriptBlock, 4104, warning, block), // whoever logs all blocks logs these too
		modern(eventtype.SuspectScriptBlock, 4104, warning, block),
		modern(eventtype.ModuleLog, 4103, information, "ContextInfo UserData Payload"),
		classic(400), classic(600), classic(800),
	}
}

func moduleSamples() (all []sample) {
	all = append(all, sample{of: eventtype.Inventory, decoder: "syscollector", isOpen: true})
	all = append(all, sample{of: eventtype.PolicyScan, decoder: "sca", isOpen: true})
	for _, change := range []string{"new_entry", "integrity_changed", "deleted"} {
		all = append(all, sample{of: eventtype.FileIntegrity, decoder: "syscheck_" + change, isOpen: true})
	}
	for _, change := range []string{"key_added", "key_modified", "key_deleted", "value_added", "value_modified", "value_deleted"} {
		all = append(all, sample{of: eventtype.FileIntegrity, decoder: "syscheck_registry_" + change, isOpen: true, isWindowsOnly: true})
	}
	return all
}
