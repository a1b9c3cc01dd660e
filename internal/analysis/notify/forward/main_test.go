package forward

import (
	"testing"

	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) { testlog.Compacting(m).Run() }
