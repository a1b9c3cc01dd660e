package auth

import (
	"testing"

	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.AvoidMidnight()
	long.UseMemory()
	m.Run()
}
