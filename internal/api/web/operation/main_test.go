package operation

import (
	"testing"

	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.AvoidMidnight()
	m.Run()
}
