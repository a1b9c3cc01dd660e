package rbac_test

import (
	"fmt"
	"testing"

	"testudo/internal/api/call/rbac"
)

// BenchmarkPermissions_RoundTrip measures the round trip of a permission set as large as an
// administrator's. A worker sends the permissions to the master with every request.
func BenchmarkPermissions_RoundTrip(b *testing.B) {
	text := []byte(`{"rbac_mode": "white"`)
	for i := range 50 {
		text = fmt.Appendf(text, `, "action:%d": {"agent:id:*": "allow", "agent:group:*": "allow"}`, i)
	}
	text = append(text, '}')
	b.ReportAllocs()
	for b.Loop() {
		p, err := rbac.Parse(text)
		if err != nil {
			b.Fatal(err)
		}
		text = p.JSON()
	}
}
