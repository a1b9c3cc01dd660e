package home

import (
	"io/fs"
	"os"
	"os/exec"
	"slices"
)

// LocalLog is a <localfile> section of a new ossec.conf.
type LocalLog struct{ Format, Location string }

// Journal is the LocalLog that reads systemd's journal.
var Journal = LocalLog{"journald", "journald"}

// FindLogs returns this machine's logs: the systemd journal if journald is running,
// otherwise the syslog files. It adds the common log files that programs write directly.
// hasLogins is false if none of the logs records logins.
func FindLogs() (logs []LocalLog, hasLogins bool) {
	_, err := exec.LookPath("journalctl")
	return findLogs(os.DirFS("/"), err == nil)
}

func findLogs(machine fs.FS, hasJournalctl bool) (logs []LocalLog, hasLogins bool) {
	exists := func(path string) bool {
		_, err := fs.Stat(machine, path[1:])
		return err == nil
	}
	add := func(format string, paths ...string) {
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return !exists(path) }) {
			logs = append(logs, LocalLog{format, path})
		}
	}
	switch {
	case hasJournalctl && exists("/run/systemd/journal/socket"):
		logs = append(logs, Journal)
	case exists("/var/log/syslog"): // this file also holds the lines of /var/log/messages, mail.log and kern.log
		add("syslog", "/var/log/auth.log", "/var/log/secure", "/var/log/syslog")
	default:
		add("syslog", "/var/log/auth.log", "/var/log/secure", "/var/log/messages", "/var/log/maillog", "/var/log/mail.log")
	}
	hasLogins = len(logs) > 0
	add("syslog", "/var/log/dpkg.log")
	add("apache", "/var/log/nginx/access.log", "/var/log/nginx/error.log", "/var/log/apache2/access.log", "/var/log/apache2/error.log")
	return logs, hasLogins
}
