package bundle

import (
	"testing"

	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	m.Run()
}
