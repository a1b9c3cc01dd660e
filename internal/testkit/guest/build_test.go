//go:build guest && linux

package guest

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// released is the commit from which TestUpgrade starts.
const released = "978163cb"

var debFlag = flag.String("deb", "", "the absolute path of the amd64 package to test; default: build it")

// dist holds the packages of the working tree, which all tests share.
var dist string

func TestMain(m *testing.M) {
	var err error
	dist, err = os.MkdirTemp("", "testudo-dist")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dist)
	m.Run()
}

func requireTools(t *testing.T) {
	need.Guest.Require(t)
	need.Root.Require(t)
	need.Mount.Require(t)
}

// onHost runs a script in the repository, with args as $1, $2 and so on.
func onHost(t *testing.T, script string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	cmd.Dir = repository
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// cached returns a directory that outlasts the run. If it is missing, script fills it as $1.
func cached(t *testing.T, name, script string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	check.Must(t, err)
	dir := filepath.Join(cache, "testudo-guest", name)
	if _, err := os.Stat(dir); err == nil {
		return dir
	}
	t.Logf("making %s", dir)
	unfinished := dir + ".new"
	check.Must(t, os.RemoveAll(unfinished))
	check.Must(t, os.MkdirAll(unfinished, 0o700))
	onHost(t, script, unfinished)
	check.Must(t, os.Rename(unfinished, dir))
	return dir
}

// debian returns the directory that testdata/make-disk has filled.
func debian(t *testing.T) string {
	recipe := sha256.Sum256([]byte(readFile(t, "testdata/make-disk")))
	name := fmt.Sprintf("debian-%x", recipe[:6])
	return cached(t, name, `unshare --mount --wd "$1" "$PWD/internal/testkit/guest/testdata/make-disk"`)
}

// currentPackage returns the path of the .deb under test.
func currentPackage(t *testing.T) string {
	if *debFlag != "" {
		return *debFlag
	}
	onHost(t, `[ -e "$1/SHA256SUMS" ] || GOARCH=amd64 packaging/build "$1"`, dist)
	return packageIn(t, dist)
}

// releasedPackage returns the path of the released commit's .deb, with a version below all others.
func releasedPackage(t *testing.T) string {
	return packageIn(t, cached(t, released, `
		git archive --prefix source/ `+released+` | tar -x -C "$1"
		VERSION=0.0.1 GOARCH=amd64 "$1/source/packaging/build" "$1"
		rm -r "$1/source"`))
}

func packageIn(t *testing.T, dir string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(dir, "*.deb"))
	if len(found) != 1 {
		t.Fatalf("want one package in %s, got %v, %v", dir, found, err)
	}
	return found[0]
}
