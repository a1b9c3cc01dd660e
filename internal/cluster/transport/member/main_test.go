package member

import (
	"testing"

	"testudo/internal/testkit/long"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	goleak.VerifyTestMain(m)
}
