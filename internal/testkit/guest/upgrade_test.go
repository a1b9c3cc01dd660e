//go:build guest && linux

package guest

import (
	"strings"
	"testing"
)

func TestUpgrade(t *testing.T) {
	requireTools(t)
	payload := t.TempDir()
	onHost(t, `install -D -t "$1/dist" "$2"; cp "$3" "$1/released.deb"`, payload, currentPackage(t), releasedPackage(t))
	sh := boot(t, payload)
	sh.run("apt install ./released.deb; systemctl enable --now testudo; systemctl enable --now testudo-firewall")
	sh.awaitReady()

	sh.subtest("from the release", testUpgradeKeepsEverything)
	sh.run(install) // in case that subtest is left out
	sh.trimRuleset()
	sh.subtest("once more", func(sh shell) { sh.keepsAgents(install + " --reinstall") })
	sh.subtest("restart", func(sh shell) { sh.keepsAgents("systemctl restart testudo") })
}

func testUpgradeKeepsEverything(sh shell) {
	const password = "Only-for-this-test-1"
	key := sh.enrol(sh.homePassword())
	sh.run("testudo groups add web; testudo agents add shop-1 --group web")
	sh.run("echo " + password + " | testudo users add analyst-1 --role readonly")
	sh.appendTo("/var/ossec/etc/rules/own.xml", ownRule)
	sh.appendTo("/var/ossec/etc/shared/web/motd", "Welcome")
	sh.appendTo("/var/ossec/etc/testudo.yaml", "trusted_proxies: [203.0.113.1]")
	sh.appendTo("/etc/default/testudo", "SITE=north")
	sh.await("testudo logtest '"+loginLine("probe")+"'", "100100")
	sender := sh.connect(key)
	sender.reportLogin("probe-before")
	oldAlert := sh.await(catAlerts("/var/ossec")+" | grep probe-before", "100100")
	sh.appendTo("/var/ossec/etc/local_internal_options.conf", "auth.open_enrolment=1")
	sh.run("sha256sum /etc/default/testudo /var/ossec/etc/{ossec.conf,testudo.yaml,client.keys,sslmanager.*,rules/own.xml,shared/web/motd} >sums")

	sh.t.Log(sh.run(install))
	sh.awaitReady()
	for _, unit := range []string{"testudo", "testudo-firewall"} {
		sh.run("systemctl is-enabled " + unit)
		sh.run("test /usr/bin/testudo -ef /proc/$(systemctl show --value --property MainPID " + unit + ")/exe")
	}
	sh.run("sha256sum --check sums")
	sh.run("echo "+password+" | testudo agents list --group web --user analyst-1 --password-file -"+
		" --url https://localhost:55000 --ca /var/ossec/api/configuration/ssl/server.crt", "shop-1")
	timestamp, _, _ := strings.Cut(oldAlert[1:], ",")
	sh.run("testudo alerts list --json user:probe-before", timestamp, "100100")

	sh.run("testudo ruleset install; testudo ruleset check")
	sender.reportLogin("probe-after")
	sh.await("testudo alerts list --json user:probe-after", "100100")
}
