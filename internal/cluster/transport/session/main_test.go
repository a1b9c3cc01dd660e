package session

import (
	"testing"

	"testudo/internal/testkit/long"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	long.TempInMemory()
	goleak.VerifyTestMain(m)
}
