package long

import (
	"os"
	"runtime/debug"
	"strings"
	"syscall"
)

// SampleRuleset is a value for home.Spec.Ruleset. It selects only the base rules and decoders,
// because writing and compiling the others takes most of a node's start-up time. With
// TESTUDO_LONG=1 it selects all files.
func SampleRuleset(path string) bool { return Enabled() || BaseRuleset(path) }

// BaseRuleset is like SampleRuleset, but never selects more.
func BaseRuleset(path string) bool { return strings.HasSuffix(path, "-base.xml") }

// UseMemory trades memory for time, unless TESTUDO_LONG=1 is set. It collects garbage less
// often, and points TMPDIR at /dev/shm so that nothing waits for fsync. It leaves TMPDIR alone
// if that is set, or if /dev/shm is missing, small or mounted noexec. Call it in TestMain.
func UseMemory() {
	if Enabled() {
		return
	}
	debug.SetGCPercent(500)
	_ = os.Setenv("GOGC", "500") // for child processes; can't fail
	const (
		dir      = "/dev/shm"
		room     = 1 << 30
		noExec   = 8 // ST_NOEXEC
		writable = 2 // W_OK
	)
	var fs syscall.Statfs_t
	if os.Getenv("TMPDIR") != "" || syscall.Access(dir, writable) != nil || syscall.Statfs(dir, &fs) != nil {
		return
	}
	if fs.Flags&noExec == 0 && float64(fs.Bavail)*float64(fs.Bsize) >= room {
		_ = os.Setenv("TMPDIR", dir) // can't fail: the name and the value are valid
	}
}
