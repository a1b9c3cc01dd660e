package week

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"
)

// policy is a security policy, as for Wazuh's SCA module.
type policy struct {
	id, name string
	firstID  int
	checks   []check
}

type check struct {
	title, remedy string
	failsOn       int // percent of the hosts
}

// passwordCheck is the index of the Linux check that would have stopped the break-in.
const passwordCheck = 0

var linuxPolicy = policy{"made_up_linux", "Made-up Baseline for Linux", 1000, []check{
	passwordCheck: {"SSH refuses passwords.", "Set PasswordAuthentication to no in /etc/ssh/sshd_config.", 10},
	{"Security updates are installed automatically.", "Install the package unattended-upgrades.", 60},
	{"A firewall refuses unknown ports.", "Enable nftables with a policy that drops.", 35},
	{"Programs in /tmp can't be run.", "Mount /tmp with noexec.", 85},
	{"The clock is synchronised.", "Enable systemd-timesyncd.", 0},
	{"Only root can read /etc/shadow.", "Run chmod 640 /etc/shadow.", 0},
	{"No account has an empty password.", "Lock such accounts with passwd -l.", 0},
	{"No Telnet server is installed.", "Remove the package telnetd.", 0},
}}

var windowsPolicy = policy{"made_up_windows", "Made-up Baseline for Windows", 2000, []check{
	{"The system disk is encrypted.", "Turn on BitLocker.", 40},
	{"The screen locks after 15 minutes.", "Set the machine inactivity limit by group policy.", 70},
	{"SMB version 1 is off.", "Remove the feature SMB1Protocol.", 10},
	{"The firewall is on.", "Turn on Windows Firewall for all profiles.", 0},
	{"The guest account is disabled.", "Disable the account Guest.", 0},
	{"Accounts lock after ten wrong passwords.", "Set the account lockout threshold by group policy.", 0},
}}

func (h *Host) policy() *policy {
	if h.IsWindows() {
		return &windowsPolicy
	}
	return &linuxPolicy
}

// addPolicyScans decides which checks each host passes. The first scans come early in the week,
// as after a roll-out of the agents.
func (w *Week) addPolicyScans() {
	for _, h := range w.Hosts {
		for _, c := range h.policy().checks {
			h.results = append(h.results, w.random.IntN(100) >= c.failsOn)
		}
		if h == w.BreakIn.First || h == w.BreakIn.Second {
			h.results[passwordCheck] = false
		}
		at := w.after(w.Start.Add(time.Hour), 3*time.Hour)
		for _, text := range h.policyScan(at) {
			w.add(at, h, policyQueue, "sca", text)
		}
	}
}

// FailedChecks returns the number of failing checks, each counted once for each host.
func (w *Week) FailedChecks() (failed int) {
	for _, h := range w.Hosts {
		for _, passes := range h.results {
			if !passes {
				failed++
			}
		}
	}
	return failed
}

// policyScan returns the messages of a scan with all results.
func (h *Host) policyScan(at time.Time) (messages []string) {
	p := h.policy()
	results := make([]string, len(p.checks))
	passed := 0
	for i, c := range p.checks {
		results[i] = "failed"
		if h.results[i] {
			results[i] = "passed"
			passed++
		}
		messages = append(messages, fmt.Sprintf(
			`{"type":"check","id":1,"policy":%q,"policy_id":%q,"check":{"id":%d,"title":%q,"remediation":%q,"result":%q}}`,
			p.name, p.id, p.firstID+i, c.title, c.remedy, results[i]))
	}
	summary := fmt.Sprintf(`{"type":"summary","scan_id":1,"name":%q,"policy_id":%q,"file":"%[2]s.yml",`+
		`"passed":%d,"failed":%d,"invalid":0,"total_checks":%d,"score":%d,"start_time":%d,"end_time":%d,"hash":"%x","hash_file":"%x"}`,
		p.name, p.id, passed, len(results)-passed, len(results), 100*passed/len(results), at.Unix(), at.Unix(),
		sha256.Sum256([]byte(strings.Join(results, ":"))), sha256.Sum256([]byte(p.id)))
	return append(messages, summary, fmt.Sprintf(`{"type":"policies","policies":[%q]}`, p.id))
}

// PolicyScan returns the messages with which the host's agent reports the same results again.
func (h *Host) PolicyScan(at time.Time) (messages [][]byte) {
	for _, text := range h.policyScan(at) {
		messages = append(messages, fmt.Appendf(nil, "%c:sca:%s", policyQueue, text))
	}
	return messages
}
