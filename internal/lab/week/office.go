package week

import (
	"fmt"
	"time"
)

const browser = "Mozilla/5.0 (Windows NT 10.0; Win64; x64; rv:128.0) Gecko/20100101 Firefox/128.0"

var administrators = []string{"admin-1", "admin-2", "admin-3"}

var adminCommands = []string{
	"/usr/bin/systemctl status", "/usr/bin/journalctl -n 200", "/usr/bin/apt-get update", "/usr/bin/du -sh /var/log", "/usr/bin/ss -lntp",
}

// addOfficeHours adds the firm's ordinary work: backups each night, and people on working days.
func (w *Week) addOfficeHours() {
	for _, day := range w.Days() {
		for _, h := range w.With(Database, Server) {
			w.sudo(w.between(day, 23, 24), h, BackupAccount, "/usr/local/bin/made-up-backup")
		}
		if isWeekend(day) {
			continue
		}
		for _, h := range w.With(Desktop) {
			w.addDesktopDay(day, h)
		}
		for _, h := range w.linuxHosts() {
			if h.Role != JumpHost && !w.oneIn(3) {
				w.addAdminVisit(w.between(day, 9, 17), h)
			}
		}
		for _, h := range w.With(WebServer) {
			for range 3 + w.random.IntN(8) {
				w.request(w.between(day, 8, 18), h, ProxyAddress, pick(w, "/offers/spring", "/manuals/old.pdf", "/basket/7"), 404, browser)
			}
		}
		w.addRelease(w.between(day, 14, 16))
		if w.oneIn(2) {
			w.windowsEvent(w.between(day, 8, 11), w.With(DomainController)[0], passwordReset,
				"TargetUserName", clerkOf(pick(w, w.With(Desktop)...)), "TargetDomainName", "EXAMPLE", "SubjectUserName", pick(w, administrators...))
		}
	}
}

// BackupAccount runs the nightly backup on the servers, with sudo.
const BackupAccount = "backup-job"

func clerkOf(desktop *Host) string { return fmt.Sprint("clerk-", desktop.Number) }

// addDesktopDay adds a clerk's logons, some after a typing error.
func (w *Week) addDesktopDay(day time.Time, h *Host) {
	account := []string{"TargetUserName", clerkOf(h), "TargetDomainName", "EXAMPLE"}
	controller := w.With(DomainController)[0]
	for _, hours := range [][2]int{{7, 10}, {10, 12}, {12, 14}, {14, 18}} {
		at := w.between(day, hours[0], hours[1])
		if w.oneIn(12) {
			w.windowsEvent(at.Add(-6*time.Second), h, failedLogon,
				append(account, "Status", "0xc000006d", "SubStatus", "0xc000006a", "LogonType", "2", "IpAddress", "127.0.0.1")...)
		}
		w.windowsEvent(at, h, logon, append(account, "LogonType", "2", "IpAddress", "127.0.0.1")...)
		w.windowsEvent(at.Add(time.Second), controller, logon, append(account, "LogonType", "3", "IpAddress", h.Address)...)
	}
}

// passJumpHost logs an administrator in on a host, by way of the jump host.
func (w *Week) passJumpHost(at time.Time, h *Host, account string) {
	jump := w.With(JumpHost)[0]
	w.logIn(at.Add(-time.Second), jump, "publickey", account, w.With(Desktop)[0].Address)
	if h != jump {
		w.logIn(at, h, "publickey", account, jump.Address)
	}
}

func (w *Week) addAdminVisit(at time.Time, h *Host) {
	account := pick(w, administrators...)
	w.passJumpHost(at, h, account)
	for range 1 + w.random.IntN(3) {
		at = w.after(at, 4*time.Minute)
		w.sudo(at, h, account, pick(w, adminCommands...))
	}
}

// addRelease adds the ordinary use of the account that the intruder takes over.
func (w *Week) addRelease(at time.Time) {
	for _, h := range w.With(WebServer)[:2] {
		w.logIn(at, h, "publickey", w.BreakIn.Account, builderAddress)
		at = w.after(at, 30*time.Second)
		w.sudo(at, h, w.BreakIn.Account, "/usr/bin/systemctl reload nginx")
	}
}

// updates are the Debian packages of the patch day, with the programs that they replace.
var updates = []struct {
	name, version string
	programs      []string
}{
	{"curl", "7.88.1-10", []string{"/usr/bin/curl"}},
	{"openssh-client", "1:9.2p1-2", []string{"/usr/bin/ssh", "/usr/bin/scp", "/usr/bin/ssh-keygen"}},
	{"tar", "1.34-2", []string{"/usr/bin/tar"}},
	{"tzdata", "2026a-1", nil},
}

// addPatchDay updates all hosts on one working day.
func (w *Week) addPatchDay() {
	w.PatchDay = w.midnight(1 + w.random.IntN(5))
	for isWeekend(w.PatchDay) {
		w.PatchDay = w.midnight(1 + w.random.IntN(5))
	}
	for _, h := range w.Hosts {
		at := w.between(w.PatchDay, 10, 15)
		if h.IsWindows() {
			w.updateWindows(at, h)
		} else {
			w.updateLinux(at, h)
		}
	}
}

func (w *Week) updateLinux(at time.Time, h *Host) {
	w.passJumpHost(at, h, administrators[0])
	at = w.after(at, 20*time.Second)
	w.sudo(at, h, administrators[0], "/usr/bin/apt-get -y upgrade")
	for _, update := range updates {
		at = w.after(at, 15*time.Second)
		for _, program := range update.programs {
			w.changeFile(at, h, file{program, "rwxr-xr-x", update.version})
		}
		w.install(at.Add(time.Second), h, update.name, update.version)
	}
}

func (w *Week) updateWindows(at time.Time, h *Host) {
	w.windowsEvent(at.Add(4*time.Minute), h, updateInstalled, "updateTitle", "Made-up Cumulative Update")
	w.windowsEvent(at.Add(5*time.Minute), h, serviceInstalled,
		"ServiceName", "Browser Updater", "ImagePath", `C:\Program Files\Browser\updater.exe`, "StartType", "auto start", "AccountName", "LocalSystem")
}
