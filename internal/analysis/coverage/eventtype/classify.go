package eventtype

import (
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
)

// Of returns the type of a decoded event, or None. It runs for every event, and allocates nothing.
// It doesn't consult the rules, so an event counts even if the ruleset ignores it.
func Of(e *event.Event) Type {
	switch e.Kind {
	case '1', '2', event.HTTPKind:
		return ofLine(e)
	case 'f':
		return ofWindows(e)
	case '8':
		return FileIntegrity
	case 'd':
		return Inventory
	case '5':
		return ofSynchronisation(e.Log)
	case 'p':
		if !strings.Contains(e.Log, `"policies"`) { // an agent lists its policies even if none fits its system
			return PolicyScan
		}
	}
	return None
}

// ofSynchronisation returns the type of a checksum or a row. A host without changes sends only these.
func ofSynchronisation(message string) Type {
	_, component, _ := strings.Cut(message, `"component"`)
	component = strings.TrimLeft(component, `: "`)
	switch {
	case strings.Contains(message, `"integrity_clear"`): // the table is empty, so the module watches nothing
		return None
	case strings.HasPrefix(component, "syscollector"):
		return Inventory
	case strings.HasPrefix(component, "fim_"), strings.HasPrefix(component, "syscheck"):
		return FileIntegrity
	}
	return None
}

func ofLine(e *event.Event) Type {
	switch e.Program {
	case "sshd", "sshd-session", "sshd-auth", "dropbear", "login", "su":
		if isLogin(e.Log) {
			return UnixLogin
		}
		return AuthLog
	case "systemd-logind", "loginwindow":
		return AuthLog
	case "sudo":
		if strings.Contains(e.Log, "COMMAND=") {
			return SudoCommand
		}
		return AuthLog
	case "CRON", "CROND", "cron", "crond":
		return ofCron(e.Log)
	case "sysmon":
		if strings.Contains(e.Log, "<EventID>1</EventID>") {
			return LinuxSysmonProcess
		}
	case "audit": // the journal's copies, of which the rules read only the logins
		if strings.HasPrefix(e.Log, "USER_LOGIN ") {
			return AuditLogin
		}
	case "", "audispd", "audisp-syslog":
		if strings.HasPrefix(e.Log, "type=") || strings.HasPrefix(e.Log, "node=") {
			return ofAudit(e.Log)
		}
	}
	return None
}

func isLogin(log string) bool {
	for _, start := range [...]string{"Failed ", "Accepted ", "Invalid user ", "FAILED ", "Bad password "} {
		if strings.HasPrefix(log, start) {
			return true
		}
	}
	if strings.HasPrefix(log, "pam_") {
		return strings.Contains(log, "session opened") || strings.Contains(log, "authentication failure")
	}
	return strings.HasPrefix(log, "Password auth succeeded") || strings.HasPrefix(log, "Pubkey auth succeeded")
}

func ofCron(log string) Type {
	switch {
	case strings.HasPrefix(log, "pam_"):
		return AuthLog
	case strings.Contains(log, ") CMD ("):
		return CronCommand
	}
	return None
}

// ofAudit returns the type of auditd's records. An agent joins those of one event in one line.
func ofAudit(log string) Type {
	head, rest, isAudit := strings.Cut(log, " msg=audit(")
	switch {
	case !isAudit:
		return None
	case strings.HasSuffix(head, "=USER_LOGIN"):
		return AuditLogin
	case strings.HasSuffix(head, "=EXECVE"):
		return AuditExecve
	case !strings.HasSuffix(head, "=SYSCALL"):
		return AuditLog
	case strings.Contains(rest, "XECVE msg=audit("): // few fields have an X, so the search is fast
		return AuditExecve
	}
	return AuditSyscall
}

// The channels of Windows that have types.
const (
	SecurityChannel   = "Security"
	SysmonChannel     = "Microsoft-Windows-Sysmon/Operational"
	PowerShellChannel = "Microsoft-Windows-PowerShell/Operational"
	ClassicChannel    = "Windows PowerShell"
	pwshChannel       = "PowerShellCore/Operational"
)

func ofWindows(e *event.Event) Type {
	id := e.Field("win.system.eventID")
	switch e.Field("win.system.channel") {
	case SysmonChannel:
		number, _ := strconv.Atoi(id) // 0 is no id
		return Sysmon(number)
	case SecurityChannel:
		return ofSecurity(e, id)
	case PowerShellChannel, pwshChannel:
		return ofPowerShell(e, id)
	case ClassicChannel:
		return PowerShellLog
	}
	return None
}

func ofSecurity(e *event.Event, id string) Type {
	switch id {
	case "4624", "4625", "4634", "4647", "4648", "4768", "4769", "4771", "4776":
		return WindowsLogon
	case "4688":
		if e.Field("win.eventdata.commandLine") == "" {
			return BareProcessCreation
		}
		return ProcessCreation
	}
	return SecurityLog
}

func ofPowerShell(e *event.Event, id string) Type {
	const warning = "3"
	switch {
	case id == "4103":
		return ModuleLog
	case id != "4104":
		return PowerShellLog
	case e.Field("win.system.level") == warning:
		return SuspectScriptBlock
	}
	return ScriptBlock
}
