package ruleset

import (
	"testing"

	"testudo/internal/testkit/long"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	testlog.Compacting(m).Run()
}
