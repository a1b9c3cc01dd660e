package week

import (
	"fmt"
	"math/rand/v2"
	"time"
)

var (
	logoff         = eventKind{"Security", auditProvider, 4634, auditSuccess, "An account was logged off."}
	processCreated = eventKind{"Security", auditProvider, 4688, auditSuccess, "A new process has been created."}
	scriptBlock    = eventKind{"Microsoft-Windows-PowerShell/Operational", "Microsoft-Windows-PowerShell", 4104, "0x0", "Creating Scriptblock text."}
)

// HalfBlind returns the desktop that reports neither command lines nor scripts.
func (w *Week) HalfBlind() *Host { return w.With(Desktop)[1] }

// Routine returns messages that the agent of an idle host sends at some time. They raise no alert,
// but show that the host reports logins, processes and scripts.
func (w *Week) Routine(h *Host, at time.Time) (messages [][]byte) {
	moment := &Week{Start: at.Add(-time.Second), End: at.Add(time.Second)}
	moment.random = rand.New(rand.NewPCG(uint64(at.Unix()), uint64(h.Number))) //nolint:gosec // made-up data
	if h.IsWindows() {
		moment.addWindowsRoutine(at, h, h == w.HalfBlind())
	} else {
		moment.addLinuxRoutine(at, h)
	}
	for _, m := range moment.events {
		messages = append(messages, fmt.Appendf(nil, "%c:%s:%s", m.queue, m.location, m.text))
	}
	return messages
}

func (w *Week) addLinuxRoutine(at time.Time, h *Host) {
	w.authLog(at, h, "CRON", "pam_unix(cron:session): session closed for user root")
	w.add(at, h, logQueue, "/var/log/audit/audit.log", fmt.Sprintf(
		`type=SYSCALL msg=audit(%[1]d.000:7): success=yes pid=%[2]d auid=0 uid=0 exe="/usr/bin/df" type=EXECVE msg=audit(%[1]d.000:7): a0="df" a1="-P"`,
		at.Unix(), w.port()))
}

func (w *Week) addWindowsRoutine(at time.Time, h *Host, isHalfBlind bool) {
	w.windowsEvent(at, h, logoff, "TargetUserName", "SYSTEM", "TargetDomainName", "NT AUTHORITY", "LogonType", "5")
	process := []string{"SubjectUserName", "SYSTEM", "NewProcessName", `C:\Windows\System32\taskhostw.exe`}
	if !isHalfBlind {
		process = append(process, "CommandLine", "taskhostw.exe")
		w.windowsEvent(at, h, scriptBlock, "MessageNumber", "1", "MessageTotal", "1", "ScriptBlockText", "Get-Date")
	}
	w.windowsEvent(at, h, processCreated, process...)
}
