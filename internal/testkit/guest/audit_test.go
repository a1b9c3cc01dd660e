//go:build guest && linux

package guest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

const (
	auditLog = "/var/log/audit/audit.log"

	readAuditLog = "<ossec_config><localfile><log_format>audit</log_format><location>" + auditLog +
		"</location><only-future-events>no</only-future-events></localfile></ossec_config>"

	// earlierRules are on the host before ours: Fedora's default, and a user's watch inside one of ours.
	earlierRules = "-a task,never\n-w " + markers + " -p w -k audit-wazuh-w"
	markers      = "/root/.ssh/markers"

	// loudLevel is the lowest level that an ordinary day shouldn't reach.
	loudLevel = 7
)

// upgradeRules are loud by design: they report each package that is installed or removed, and a
// stop of auditd that they can't match with the command for its restart.
var upgradeRules = []string{"2902", "2903", "80703", "98054"}

// ordinaryWork is what an administrator types on a web server.
const ordinaryWork = `
	id; df -h; ps aux | grep nginx; last -n 5
	sudo ss -tlnp
	sudo journalctl --unit ssh --lines 20
	sudo cp /etc/nginx/nginx.conf /etc/nginx/nginx.conf.bak
	sudo sed -i s/768/1024/ /etc/nginx/nginx.conf
	sudo nginx -t; sudo systemctl reload nginx
	curl --head http://127.0.0.1/
	sudo tar -czf /var/backups/nginx.tar.gz /etc/nginx
	sudo chown -R www-data: /var/www/html
	sudo find /var/log -name '*.gz' -mtime +30 -delete
	sudo sshd -t; sudo nft list ruleset`

// standIns resemble an intruder's steps, but harm nothing and stay in the guest.
var standIns = []struct{ tactic, technique, command string }{
	{"credential access", "T1003.008", "sudo cat /etc/shadow >/dev/null"},
	{"privilege escalation", "T1548.001", "cp /bin/true /tmp/true; chmod u+s /tmp/true"},
	{"persistence", "T1098.004", "echo 'echo \\# no key >>/root/.ssh/authorized_keys' | sudo sh"},
	{"execution", "T1140", "sh -c 'echo dHJ1ZQo= | base64 -d | sh'"},
	{"defence evasion", "T1070.002", "sudo truncate --size 0 /var/log/wtmp"},
	{"discovery by a service", "T1033", "sudo systemd-run --wait --uid www-data whoami"},

	// Root in / looks like a package's script, but has other ancestors.
	{"a root service in the root directory", "T1003.008", "sudo systemd-run --wait sh " + readShadow},
	{"a login shell in the root directory", "T1003.008", "echo 'cd /; . " + readShadow + "' | sudo -i"},
	{"a shell that has run apt", "T1003.008", "echo 'cd /; apt-get check; . " + readShadow + "' | sudo bash"},
	{"a program named dpkg", "T1003.008", "install /bin/dash /tmp/dpkg; cd /; sudo /tmp/dpkg " + readShadow},
}

// readShadow is a script, so that the command which starts it doesn't show what it does.
const readShadow = "/var/tmp/package/DEBIAN/postinst"

// installOwnPackage installs a package whose script is readShadow.
const installOwnPackage = `
	mkdir -p /var/tmp/package/DEBIAN; cd /var/tmp/package
	printf 'Package: example\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: test\n' >DEBIAN/control
	printf '#!/bin/sh\ncat /etc/shadow >/dev/null\ntrue\n' >DEBIAN/postinst
	chmod 755 DEBIAN DEBIAN/postinst
	dpkg-deb --root-owner-group --build . ../example.deb
	sudo dpkg --install ../example.deb`

// TestAudit runs auditd with our rules. There is no agent: the node reads the local audit log itself.
func TestAudit(t *testing.T) {
	requireTools(t)
	payload := t.TempDir()
	onHost(t, `install -D -t "$1/dist" "$2"`, payload, currentPackage(t))
	sh := bootFrom(t, "server", payload)
	sh.follow(installPackage, "packaging/build", "export NEEDRESTART_SUSPEND=1")
	sh.appendTo(ossecConf, readAuditLog)
	sh.run("systemctl reload testudo; mkdir " + markers)
	sh.appendTo("/etc/audit/rules.d/earlier.rules", earlierRules)
	sh.asAdmin("testudo agents setup debian --only host | sh")
	alerts := &alertReader{seen: map[string]bool{}}
	t.Logf("the installation raised %v", alerts.next(sh))

	sh.subtest("ordinary work", alerts.staysQuiet(func(sh shell) { sh.asAdmin(ordinaryWork) }))
	sh.subtest("upgrade", alerts.staysQuiet(upgradeDebian, upgradeRules...))
	sh.subtest("a package's script", alerts.staysQuiet(func(sh shell) { sh.asAdmin(installOwnPackage) }, upgradeRules...))
	sh.subtest("reboot", alerts.staysQuiet(rebootServer))
	sh.subtest("daily jobs", alerts.staysQuiet(runDailyJobs))
	sh.subtest("the agent's commands", testAgentIsLeftOut)
	for _, step := range standIns {
		sh.subtest(step.tactic, func(sh shell) {
			sh.asAdmin(step.command)
			raised := alerts.next(sh)
			sh.t.Log(raised)
			if !slices.ContainsFunc(raised, func(a alert) bool { return a.auditdShows(step.technique) }) {
				sh.t.Errorf("no alert for %s from the audit log", step.technique)
			}
		})
	}
	sh.run("auditctl -s | grep -x 'lost 0'")
}

// upgradeDebian also reinstalls some packages, so that their scripts run on any date.
func upgradeDebian(sh shell) {
	out := sh.asAdmin("sudo DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=a" +
		" apt upgrade --yes --no-download --reinstall $(sudo cat /root/reinstall)")
	sh.t.Log(out)
	if !containsAll(out, []string{"Setting up systemd ", "Setting up auditd ", "Generating /boot/initrd"}) {
		sh.t.Error("the upgrade has left out systemd, auditd or the initramfs")
	}
	sh.run("systemctl restart systemd-journald; auditctl -s", "enabled 1") // Debian's journald would turn auditing off
}

func rebootServer(sh shell) {
	sh.reboot()
	sh.awaitReady()
	sh.fails("journalctl --boot --quiet _TRANSPORT=audit | grep EXECVE")
}

func runDailyJobs(sh shell) {
	sh.run("systemctl start apt-daily-upgrade dpkg-db-backup e2scrub_all fstrim logrotate man-db systemd-tmpfiles-clean")
	sh.run("systemd-run --wait run-parts /etc/cron.daily")
	sh.run("systemd-run --wait logrotate --force /etc/logrotate.conf")
}

// testAgentIsLeftOut runs programs as the agent does, and as others in its group do.
func testAgentIsLeftOut(sh shell) {
	sh.run("systemd-run --wait --gid wazuh nproc")
	sh.run("systemd-run --wait --gid wazuh --uid wazuh hostid")
	sh.run("setpriv --regid wazuh --clear-groups arch")
	logged := sh.await("cat "+auditLog+"* | grep -oE ' comm=.(nproc|hostid|arch). '", "hostid", "arch")
	if strings.Contains(logged, "nproc") {
		sh.t.Error("auditd logs the agent's commands")
	}
}

// asAdmin logs in as an administrator, and types a script, which must succeed.
func (sh shell) asAdmin(script string) string {
	sh.t.Helper()
	sh.log(script)
	client, err := sh.logIn(sh.sshConfig(sh.t, "admin"))
	check.Must(sh.t, err)
	defer client.Close()
	timeout := time.AfterFunc(4*patience, func() { client.Close() })
	defer timeout.Stop()
	session, err := client.NewSession()
	check.Must(sh.t, err)
	session.Stdin = strings.NewReader("set -e; {\n" + script + "\n} </dev/null 2>&1\n")
	out, err := session.Output("bash --login")
	if err != nil {
		sh.t.Fatalf("%v:\n%s", err, out)
	}
	return string(out)
}

type alert struct {
	Location string
	FullLog  string `json:"full_log"`
	Rule     struct {
		ID, Description string
		Level           int
		Groups          []string
		Mitre           struct{ ID []string }
	}
}

func (a alert) String() string {
	return fmt.Sprintf("\nrule %s, level %d, from %s: %s", a.Rule.ID, a.Rule.Level, a.Location, a.Rule.Description)
}

// auditdShows reports whether a Sigma rule has found a technique of ATT&CK in the audit log.
func (a alert) auditdShows(technique string) bool {
	return a.Location == auditLog && slices.Contains(a.Rule.Groups, "sigma") && slices.Contains(a.Rule.Mitre.ID, technique)
}

// isSlowStart reports whether the alert says that the node needed long to load its rules. That is
// true under emulation, so it is no false positive.
func (a alert) isSlowStart() bool {
	return a.Location == "testudo-health" && strings.HasSuffix(a.Rule.Description, "The node isn't ready for agents")
}

// alertReader returns each alert of the guest's node once.
type alertReader struct {
	seen  map[string]bool // lines of the alerts' files
	calls int
}

// next waits until the node has analysed the journal and the audit log, and returns the new alerts
// from loudLevel. Only the user's own audit rule can raise the alert that it waits for.
func (r *alertReader) next(sh shell) (loud []alert) {
	sh.t.Helper()
	r.calls++
	file, user := fmt.Sprintf("%s/%03d", markers, r.calls), fmt.Sprintf("marker%03d", r.calls)
	sh.run(fmt.Sprintf(": >%s; logger --id --tag sshd 'Accepted password for %s from 127.0.0.1 port 4711 ssh2'", file, user))
	lines := sh.await(catAlerts("/var/ossec"), file+" was created", `"dstuser":"`+user)
	for line := range strings.SplitSeq(lines, "\n") {
		var a alert
		check.Must(sh.t, json.Unmarshal([]byte(line), &a))
		if a.Rule.Level >= loudLevel && !r.seen[line] {
			r.seen[line] = true
			loud = append(loud, a)
		}
	}
	return loud
}

// staysQuiet returns a test that the work raises no loud alert, except of the tolerated rules.
// It logs how much auditd wrote meanwhile.
func (r *alertReader) staysQuiet(work func(shell), tolerated ...string) func(shell) {
	const measure = `cat %s* | awk -F '[()]' '$2+0 >= %s && $2+0 <= %s { bytes += length + 1; events += !seen[$2]++ }
		END { print events, "events in", bytes, "bytes" }'`
	return func(sh shell) {
		start := sh.run("date +%s.%N")
		work(sh)
		end := sh.run("date +%s.%N")
		counts := map[string]int{}
		for _, a := range r.next(sh) {
			counts[a.Rule.ID]++
			if !slices.Contains(tolerated, a.Rule.ID) && !a.isSlowStart() {
				sh.t.Errorf("a false positive: %v\n%s", a, a.FullLog)
			}
		}
		sh.t.Log("loud alerts by rule:", counts)
		sh.t.Log("auditd wrote", sh.run(fmt.Sprintf(measure, auditLog, start, end)))
	}
}
