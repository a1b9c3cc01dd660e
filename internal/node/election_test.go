package node

import (
	"slices"
	"testing"

	"testudo/internal/api/functions/alertapi"
	"testudo/internal/cluster/transport/member"
)

// Each node is listed once. Here b has replaced a as the master, so a is expected twice: as
// an absent worker and as a master-eligible node.
func TestListAlertNodes(t *testing.T) {
	var c member.Member
	c.Name, c.Testudo = "c", true
	got := listAlertNodes("b", []member.Member{c}, []string{"a", "a", "b", "c"})
	want := []alertapi.Node{{Name: "b", Connected: true, Testudo: true}, {Name: "c", Connected: true, Testudo: true}, {Name: "a"}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
