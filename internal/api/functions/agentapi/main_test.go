package agentapi

import (
	"testing"

	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.TempInMemory()
	m.Run()
}
