package agentgroups

import (
	"testing"

	"testudo/internal/testkit/long"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	long.SampleProperties(15)
	long.UseMemory()
	goleak.VerifyTestMain(m)
}
