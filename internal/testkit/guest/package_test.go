//go:build guest && linux

package guest

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/check"
)

const (
	ossecConf = "/var/ossec/etc/ossec.conf"
	mainPID   = "systemctl show --value --property MainPID testudo"
	install   = "apt install ./dist/testudo_*_amd64.deb"
)

func TestPackage(t *testing.T) {
	requireTools(t)
	payload := t.TempDir()
	onHost(t, `install -D -t "$1/dist" "$2"`, payload, currentPackage(t))
	sh := boot(t, payload)
	sh.follow(installPackage, "packaging/build", "# done on the host")
	sh.trimRuleset()

	sh.subtest("failed login", testFailedLogin)
	sh.subtest("rights", testRights)
	sh.subtest("reload", testReload)
	sh.subtest("hidden logs", testHiddenLogs)
	sh.subtest("power cut", testPowerCut)
	sh.subtest("firewall and reboot", testFirewall)
	sh.subtest("moved directories", testMovedDirectories)
	sh.subtest("purge", testPurge)
}

func (sh shell) awaitReady() {
	sh.t.Helper()
	sh.run("testudo status --wait " + patience.String())
}

// trimRuleset deletes most shipped rules, whose loading takes half a minute under emulation.
// Those for SSH stay.
func (sh shell) trimRuleset() {
	sh.run("rm /var/ossec/ruleset/*/0[1-9]*")
}

// The commands of a neighbour at 198.51.100.7, which addNeighbour creates.
const (
	reachSSH      = "ip netns exec neighbour timeout 20 bash -c ': </dev/tcp/198.51.100.1/22'"
	wrongPassword = "ip netns exec neighbour sshpass -p wrong ssh -o StrictHostKeyChecking=no -o KexAlgorithms=curve25519-sha256" +
		" -o ConnectTimeout=60 -o ServerAliveInterval=10 root@198.51.100.1"
)

// addNeighbour connects a network namespace to the machine, until the next boot.
func (sh shell) addNeighbour() {
	sh.run(`
		[ ! -e /run/netns/neighbour ] || exit 0
		ip netns add neighbour
		ip link add name cable up type veth peer name cable netns neighbour
		ip address add 198.51.100.1/24 dev cable
		ip -n neighbour address add 198.51.100.7/24 dev cable
		ip -n neighbour link set cable up`)
}

func testFailedLogin(sh shell) {
	sh.addNeighbour()
	sh.fails(wrongPassword)
	sh.await("testudo alerts list --json rule.id:5760", "Failed password for root from 198.51.100.7")
}

// testRights checks that the node, which never was root, can write all its files.
func testRights(sh shell) {
	sh.await("test -s /var/ossec/queue/testudo-reserve")
	sh.fails("grep -E 'permission denied|not permitted|read-only file system' /var/ossec/logs/cluster.log")
}

func testReload(sh shell) {
	process := sh.run(mainPID)
	for file, damage := range map[string]string{"ossec.conf": "<ossec_config><global>", "testudo.yaml": "retention: ["} {
		path := "/var/ossec/etc/" + file
		sh.run("cp " + path + " /tmp/good")
		sh.appendTo(path, damage)
		sh.fails("systemctl reload testudo")
		sh.await("journalctl --unit testudo", file+":")
		sh.run("cp /tmp/good " + path + "; systemctl reload testudo")
	}
	if sh.run(mainPID) != process {
		sh.t.Error("a reload has ended the node")
	}
}

// testHiddenLogs copies the setting that doctor advises into the unit.
func testHiddenLogs(sh shell) {
	defer sh.run("systemctl revert testudo")
	for _, log := range []string{"/home/shop/app.log", "/tmp/shop/app.log"} {
		sh.appendTo(log, "started")
		sh.appendTo(ossecConf, "<ossec_config><localfile><log_format>syslog</log_format><location>"+log+"</location></localfile></ossec_config>")
		sh.run("systemctl reload testudo")
		sh.await("testudo status", log)
		findings := sh.await("testudo doctor || true", log, "systemctl edit testudo")
		setting := regexp.MustCompile(`\w+=[\w-]+`).FindString(findings)

		sh.appendTo("/etc/systemd/system/testudo.service.d/override.conf", "[Service]\n"+setting)
		sh.run("systemctl daemon-reload; systemctl restart testudo")
		sh.await(fmt.Sprintf("echo '%s' >>%s; testudo alerts list --json user:shop", loginLine("shop"), log), log)
		sh.fails("testudo status | grep " + log)
	}
}

// testPowerCut cuts the power while agents enrol, just as one of them has got its key.
func testPowerCut(sh shell) {
	const keysBeforeCut = 50
	ctx, stop := context.WithTimeout(sh.t.Context(), patience)
	defer stop()
	var enrolled atomic.Int64
	enrolment, err := simulate.NewEnrolment(simulate.EnrolOptions{
		Servers: []string{sh.addresses[enrolPort]}, Count: 1000, Clients: 4, Timeout: patience,
		Password: agent.NewSecret(sh.homePassword()),
		Enrolled: func(time.Time) {
			if enrolled.Add(1) == keysBeforeCut {
				sh.cutPower()
				stop()
			}
		},
	})
	check.Must(sh.t, err)
	enrolment.Run(ctx)
	keys := enrolment.Keys()
	if len(keys) < keysBeforeCut {
		sh.t.Fatalf("too few keys: %+v", enrolment.Report())
	}

	sh.powerOn(sh.t)
	sh.awaitReady()
	stored, listed := sh.run("cat /var/ossec/etc/client.keys"), sh.run("testudo agents list --json --limit 0")
	for _, key := range keys {
		if !strings.Contains(stored, key.Line()) || !strings.Contains(listed, `"`+key.Name+`"`) {
			sh.t.Errorf("the agent %s is lost", key.Name)
		}
	}
	sh.connect(keys[len(keys)-1]).reportLogin("survivor")
	sh.await("testudo alerts list --json user:survivor", "full_log")
}

// testFirewall starts both services without a home, as on a new machine.
func testFirewall(sh shell) {
	sh.run("systemctl disable --now testudo; rm -r /var/ossec")
	sh.run("systemctl enable --now testudo-firewall testudo")
	sh.await("testudo firewall list", "No address is blocked.")
	sh.fails("journalctl --unit testudo-firewall | grep Failed")

	sh.appendTo(ossecConf, strings.Replace(blockSettings.text(sh.t), ">600<", ">7200<", 1))
	sh.run("systemctl reload testudo")
	sh.addNeighbour()
	sh.run(reachSSH)
	sh.await("for _ in $(seq 8); do "+wrongPassword+" & done >/dev/null 2>&1; wait; testudo firewall list", "198.51.100.7")
	sh.fails(reachSSH)

	sh.reboot()
	sh.awaitReady()
	sh.fails("journalctl --unit 'testudo*' --boot -1 | grep 'Failed with result'")
	sh.addNeighbour()
	sh.fails(reachSSH)
	sh.run("testudo firewall remove 198.51.100.7")
	sh.run(reachSSH)
}

func testMovedDirectories(sh shell) {
	key := sh.enrol(sh.homePassword())
	sh.run("systemctl start testudo-firewall; mkdir /data")
	sh.follow(moveLogs)
	sh.follow(moveHome)
	sh.awaitReady()
	sh.connect(key).reportLogin("mover")
	sh.await(catAlerts("/data") + " | grep mover")
	sh.run("testudo firewall list; test ! -e /var/ossec")
}

// testPurge checks that a purge leaves only the home and its account, and that they work again.
func testPurge(sh shell) {
	key := sh.enrol(sh.homePassword())
	sh.run("systemctl enable --now testudo-firewall")
	sh.run("apt purge --yes testudo", "and the user wazuh are kept")
	sh.fails("pgrep --list-full --uid wazuh")
	sh.fails("nft list table inet testudo")
	sh.fails("find /etc /usr -name '*testudo*' | grep .")

	sh.run(install + "; systemctl enable --now testudo")
	sh.connect(key)
}
