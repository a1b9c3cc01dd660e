package page

import (
	"testing"
	"time"
)

// ShareBriefly makes pages show a change almost at once, until the test ends. The test
// must not be parallel.
func ShareBriefly(t *testing.T) {
	before := sharedFor
	sharedFor = time.Millisecond
	t.Cleanup(func() { sharedFor = before })
}
