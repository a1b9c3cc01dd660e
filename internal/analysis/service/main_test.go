package service

import (
	"testing"

	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	long.AvoidMidnight()
	m.Run()
}
