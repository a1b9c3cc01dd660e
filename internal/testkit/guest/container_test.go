//go:build guest && linux

package guest

import (
	"strings"
	"testing"

	"testudo/internal/testkit/need"
)

// memoryLine is in the log of a node that has found the manual's memory limit.
const memoryLine = "the cgroup's limit of 1024 MiB"

// buildContext returns a directory with all that the guest needs to build the image. The folders
// of the source are empty, because testdata/stand-in replaces the compiler.
func buildContext(t *testing.T) string {
	dir := t.TempDir()
	onHost(t, `
		cp -r --parents Containerfile .dockerignore go.mod go.sum packaging/compose "$1"
		mkdir "$1"/{api,cmd,docs,internal}
		cp internal/testkit/guest/testdata/stand-in "$1"
		dpkg-deb --fsys-tarfile "$2" | tar -x -C "$1" --strip-components 3 ./usr/bin/testudo`, dir, currentPackage(t))
	return dir
}

// provideImages gives an engine stand-ins for the images that a file of the repository pulls.
func (sh shell) provideImages(engine, file string) {
	for _, image := range imagesOf(sh.t, file) {
		sh.run("/mnt/stand-in " + engine + " " + image)
	}
}

func TestContainer(t *testing.T) {
	requireTools(t)
	for _, engine := range []string{"docker", "podman"} {
		t.Run(engine, func(t *testing.T) { testContainer(boot(t, buildContext(t)), engine) })
	}
}

func testContainer(sh shell, engine string) {
	testudo := engine + " exec node01 testudo "
	sh.provideImages(engine, "Containerfile")
	sh.follow(containerStart, "podman", engine, "192.0.2.1", "192.0.2.10")
	sh.run(engine+" logs node01", memoryLine)
	sh.t.Log(sh.run(engine + " images testudo"))
	key := sh.enrol(strings.TrimSpace(sh.run(engine + " cp node01:/var/ossec/etc/authd.pass - | tar -xO")))

	sh.subtest("worker", func(sh shell) {
		sh.follow(containerJoin, "podman", engine, "-v ossec:", "-v worker:")
		sh.run(engine + " run -d --name node02 -v worker:/var/ossec testudo")
		defer sh.run(engine + " stop node02")
		sh.await(engine+" exec node02 testudo agents list --json", key.Name)
	})
	sh.subtest("restore", func(sh shell) {
		// The agent is removed between the backup and the restore.
		removeAgent := testudo + "agents remove " + key.Name + "\n"
		out := sh.follow(containerRestore, "podman stop", removeAgent+engine+" stop", "podman", engine)
		if !strings.Contains(out, "start its container") {
			sh.t.Error("restore doesn't say how to start the node")
		}
		sh.run(testudo + "status --wait " + patience.String())
		sh.connect(key).reportLogin("restored")
		sh.await(testudo+"alerts list --json user:restored || true", "full_log")
	})
	sh.run(engine + " stop node01")
	sh.run(engine+" inspect --format 'code {{.State.ExitCode}}' node01", "code 0")

	sh.subtest("demo", func(sh shell) {
		need.KVM.Require(sh.t) // on an emulated core, its three nodes need more than five minutes to form a cluster

		// script provides the terminal, and --once takes the place of Ctrl-C.
		sh.follow(containerDemo, "podman", "script --return --quiet --command '"+engine, "demo", "demo --once'")
	})
}
