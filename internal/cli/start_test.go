package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

// Every command pays for all package initialisers, about 1 ms for each 150 kB that they allocate.
func TestStart_AllocatesLittle(t *testing.T) {
	const maxOwnBytes, maxBytes = 900_000, 2_000_000
	cmd := exec.Command("testudo", "version") // see TestMain
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := cmd.CombinedOutput()
	check.Must(t, err)
	own, all := 0, 0
	for line := range strings.Lines(string(trace)) {
		var name, began, took string
		var size int
		_, err := fmt.Sscanf(line, "init %s %s ms, %s ms clock, %d bytes", &name, &began, &took, &size)
		if err != nil || strings.Contains(strings.TrimPrefix(name, "testudo"), "test") {
			continue
		}
		all += size
		if strings.HasPrefix(name, "testudo/") {
			own += size
		}
		if size > 30_000 {
			t.Logf("%s: %d bytes", name, size)
		}
	}
	if own == 0 || own > maxOwnBytes || all > maxBytes {
		t.Errorf("initialisers allocate %d bytes, and %d with the libraries; want at most %d and %d. Use lazyregexp or sync.OnceValue",
			own, all, maxOwnBytes, maxBytes)
	}
}
