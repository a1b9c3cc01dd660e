//go:build guest && linux

package guest

import (
	"archive/zip"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/feedtest"
	"testudo/internal/testkit/mmdbtest"
	"testudo/internal/testkit/need"
)

var nodes = []string{"node1", "node2", "node3"}

func TestCompose(t *testing.T) {
	requireTools(t)
	plugin := need.ComposePlugin.Require(t)
	payload := buildContext(t)
	onHost(t, `cp "$1" "$2"`, plugin, payload)
	writeImports(t, filepath.Join(payload, "packaging/compose"))
	sh := boot(t, payload)
	sh.run("install -D -t /usr/local/lib/docker/cli-plugins docker-compose")
	sh.provideImages("docker", "Containerfile")
	sh.provideImages("docker", "packaging/compose/compose.yaml")
	sh.run("docker build -f Containerfile .") // fills the cache for the three builds of Compose
	// Frequent health checks and heartbeats would take all of an emulated processor.
	sh.run("sed -i 's/interval: 5s, timeout: 10s/interval: 2m, timeout: 2m/' packaging/compose/compose.yaml")
	sh.run("echo 'limits: {election_timeout: 10s}' | tee -a packaging/compose/{settings/testudo,opensearch-settings}.yaml")
	sh.follow(composeUp)
	sh.workDir = "/mnt/packaging/compose"

	sh.subtest("agent and rule", testAgentAndRule)
	sh.subtest("imports", testImports)
	sh.subtest("memory", testMemory)
	sh.subtest("restore", testRestore)
	sh.subtest("upgrade", testNewImage)
	sh.subtest("store keys", testStoreKeys)
	sh.subtest("OpenSearch", testOpenSearch)
}

// writeImports writes the files that the manual imports.
func writeImports(t *testing.T, dir string) {
	var sigma strings.Builder
	archive := zip.NewWriter(&sigma)
	check.Must(t, archive.AddFS(os.DirFS("testdata/sigma")))
	check.Must(t, archive.Close())
	places := map[string]mmdbtest.Record{"203.0.113.0/24": mmdbtest.City("GB", "England", "London")}
	for name, content := range map[string]string{
		"sigma.zip":              sigma.String(),
		"enterprise-attack.json": readFile(t, "testdata/enterprise-attack.json"),
		"all.zip":                readFile(t, feedtest.OSV(t, feedtest.Padding("Debian:12")...)),
		"client.keys":            "900 imported-1 any " + strings.Repeat("0f", 32) + "\n",
		"GeoLite2-City.mmdb":     string(mmdbtest.Build(places)),
	} {
		check.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}
}

func container(node string) string { return "testudo-" + node + "-1" }

// on returns the command that runs testudo in a node's container.
func on(node, arguments string) string {
	return "docker exec " + container(node) + " testudo " + arguments
}

// awaitCluster waits until all nodes are ready and in the election. It returns the master's name.
func (sh shell) awaitCluster() string {
	sh.t.Helper()
	for _, node := range nodes {
		sh.run(on(node, "status --wait "+patience.String()))
	}
	sh.await(on("node1", "ctl masters || true"), "node1:1516", "node2:1516", "node3:1516") // slow nodes count as a problem
	var identities struct{ Master string }
	check.Must(sh.t, json.Unmarshal([]byte(sh.await(on("node1", "ctl identities --json"))), &identities))
	return identities.Master
}

func (sh shell) enrolmentPassword() string {
	return sh.run("cat /var/lib/docker/volumes/testudo_secrets/_data/authd.pass")
}

func testAgentAndRule(sh shell) {
	sh.awaitCluster()
	sh.await("curl --silent --fail --insecure --location --header 'Accept: text/html' https://localhost:55000/", "Testudo")
	sh.appendTo("settings/rules/local.xml", ownRule)
	for _, node := range nodes {
		sh.await(on(node, "logtest '"+loginLine("probe")+"'"), "100100")
	}
	sh.connect(sh.enrol(sh.enrolmentPassword())).reportLogin("probe")
	sh.await(on("node1", "alerts list --json user:probe"), "100100")
	sh.run("docker compose logs", "from: 192.0.2.2") // the host's address, not the balancer's
}

// runOnMaster puts the master's name for MASTER, and runs the command. If the master changes
// meanwhile, it repeats the command, as the error advises. Three nodes that load new rules on one
// emulated core can miss their heartbeats.
func (sh shell) runOnMaster(command string) {
	sh.t.Helper()
	for range 3 {
		script := strings.ReplaceAll(command, "MASTER", sh.awaitCluster())
		sh.log(script)
		out, err := sh.try(script)
		sh.t.Log(out)
		if !strings.Contains(out, "Error 3092") {
			check.Must(sh.t, err)
			return
		}
	}
	sh.t.Fatal("the master keeps changing")
}

func testImports(sh shell) {
	// The report is incomplete, because the agents have no inventory.
	commands := strings.Replace(composeImport.text(sh.t), ">report.html", ">report.html || [ $? = 3 ]", 1)
	for command := range strings.Lines(commands) {
		sh.runOnMaster(command)
	}
	sh.run("cat report.html", "</html>")
	sh.run(on("node1", "vulnerabilities feeds || true"), "debian-12")
	for _, node := range nodes {
		sh.await(on(node, "logtest '"+loginLine("sigma-probe")+"'"), "Imported Sigma rule", "London")
		sh.await(on(node, "agents list --json"), "imported-1")
		sh.await("grep 'Back Door' /var/lib/docker/volumes/testudo_" + node + "/_data/etc/shared/mitre.db")
	}
}

// testMemory checks that each node has sized itself for the limit, and has never reached it.
func testMemory(sh shell) {
	sh.awaitCluster()
	for _, node := range nodes {
		sh.run("docker logs "+container(node), memoryLine)
		sh.await("docker inspect --format '{{.RestartCount}} restarts, {{.State.Health.Status}}' "+container(node), "0 restarts, healthy")
		cgroup := sh.run("docker inspect --format '/sys/fs/cgroup/system.slice/docker-{{.Id}}.scope' " + container(node))
		sh.t.Log(sh.run("cd "+cgroup+"; grep . memory.{max,peak,events}", "memory.max:1073741824", "memory.events:max 0"))
	}
}

func testRestore(sh shell) {
	master := sh.awaitCluster()
	key := sh.enrol(sh.enrolmentPassword())
	awaitKey := func(sh shell) {
		for _, node := range nodes {
			sh.await(on(node, "agents list --keys --json"), key.Name)
		}
	}
	awaitKey(sh)
	sh.follow(composeBackup)

	sh.subtest("cluster", func(sh shell) {
		sh.run(on(master, "agents remove "+key.Name))
		sh.follow(composeRestoreCluster, "MASTER", sh.awaitCluster())
		awaitKey(sh)
	})
	sh.subtest("node", func(sh shell) {
		sh.follow(composeRestoreNode)
		sh.awaitCluster()
		awaitKey(sh)
	})
	sh.subtest("all volumes lost", func(sh shell) {
		sh.run("docker compose down --volumes")
		sh.follow(composeRestoreNode)
		sh.follow(composeRestoreCluster, "MASTER", "node1")
		sh.awaitCluster()
		awaitKey(sh)
		sh.connect(key)
		sh.enrol(sh.enrolmentPassword())
	})
}

func testNewImage(sh shell) {
	sh.run(on(sh.awaitCluster(), "groups add before-upgrade"))
	sh.appendTo("/mnt/Containerfile", "LABEL release=next")
	sh.follow(composeUpgrade)
	sh.follow(composeRenewRules, "MASTER", sh.awaitCluster())
	for _, node := range nodes {
		sh.run("docker inspect --format '{{.Config.Labels.release}}' "+container(node), "next")
		sh.run(on(node, "groups list"), "before-upgrade")
	}
}

// testStoreKeys checks that a node can read the keys: it gets as far as the absent server.
func testStoreKeys(sh shell) {
	sh.appendTo("stores/backup.keys", "AWS_ACCESS_KEY_ID=test\nAWS_SECRET_ACCESS_KEY=only-for-this-test")
	sh.run("chgrp 10001 stores/backup.keys; chmod 640 stores/backup.keys")
	sh.run("docker compose -f compose.yaml -f stores.yaml up -d node3")
	list := "restore --list s3://backups/prod --endpoint http://127.0.0.1:9 --credentials-file /run/secrets/stores/backup.keys"
	sh.run(on("node3", list)+" || true", "refused")
}

// testOpenSearch checks that the nodes get its settings and reach its container. Package system
// tests the delivery to a real one.
func testOpenSearch(sh shell) {
	sh.provideImages("docker", "packaging/compose/opensearch.yaml")
	sh.follow(composeOpenSearch)
	sh.awaitCluster()
	sh.connect(sh.enrol(sh.enrolmentPassword())).reportLogin("indexed")
	sh.await("docker logs "+container("opensearch"), "172.29.151.1")
	sh.run("curl --silent http://127.0.0.1:9200/")

	sh.run("sed -i 's/^#retention/retention/' opensearch-settings.yaml")
	sh.follow(composeRestart)
	sh.awaitCluster()
	sh.await("grep ^retention /var/lib/docker/volumes/testudo_node2/_data/etc/testudo.yaml")
}
