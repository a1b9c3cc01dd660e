package web

import (
	"testing"

	"go.uber.org/goleak"

	"testudo/internal/testkit/e2e"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(e2e.Setup(m)) }
