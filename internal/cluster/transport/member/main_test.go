package member

import (
	"testing"

	"testudo/internal/testkit/long"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	workerCommands = append(workerCommands, "call", "pkg", "pkg_e") // see the exchange sessions
	long.UseMemory()
	goleak.VerifyTestMain(m)
}
