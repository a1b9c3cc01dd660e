package node

import (
	"slices"
	"testing"
	"time"

	"testudo/internal/api/functions/alertapi"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/cluster/transport/member"
)

func TestIsStranded(t *testing.T) {
	members, longAgo := []string{"a", "b", "c"}, time.Now().Add(-time.Hour)
	for name, c := range map[string]struct {
		view *why.Election
		want bool
	}{
		"a fixed master":        {nil, false},
		"not joined":            {&why.Election{Since: longAgo}, false},
		"waiting for the files": {&why.Election{Since: longAgo, Eligible: members, ChangesPossible: true}, false},
		"during a failover":     {&why.Election{Since: time.Now(), Eligible: members}, false},
		"without a majority":    {&why.Election{Since: longAgo, Eligible: members}, true},
	} {
		if got := isStranded(c.view); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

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
