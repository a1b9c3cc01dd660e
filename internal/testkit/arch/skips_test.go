package arch

import "testing"

func TestCheckSkips(t *testing.T) {
	const skips = `package a
func f() {
	if err != nil { t.Skip("no tool") }
	c.t.SkipNow()
	t.Skipf("not applicable: %v", err)
	need.Tool.Skip(t, "too old")
	scanner.Skip(3)
	if testing.Short() { t.Skip("slow") }
	if !long.Enabled() { t.Skip("slow") }
}`
	const problem = `: skip through testkit/need, or begin the reason with "not applicable: "`
	got := build(t, map[string]string{"a/a.go": skips, "a/a_test.go": skips, "internal/testkit/need/a.go": skips}).checkSkips()
	expect(t, got, "a/a_test.go:3"+problem, "a/a_test.go:4"+problem)
}
