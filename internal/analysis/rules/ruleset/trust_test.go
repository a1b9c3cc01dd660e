package ruleset_test

import (
	"slices"
	"testing"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/testkit/check"
)

func TestTrust_HidesAttemptsButNoBreakIn(t *testing.T) {
	const (
		counts = `<rule id="100002" level="10" frequency="4" timeframe="60" ignore="600"><if_matched_sid>100001</if_matched_sid>`
		rest   = `<description>Many.</description><group>authentication_failures,</group></rule>`
	)
	shipped, err := ruleset.Shipped()
	check.Must(t, err)
	shipped.Trusted.List = trust.Parse("192.0.2.0/28\n")
	then := slices.Concat[[]attempt]
	stranger := doorFails.with("192.0.2.7", "203.0.113.9")
	for _, test := range []struct {
		name, own string
		story     []attempt
		want      string
	}{
		{"a product's rule", "", times(20, sshFails), ""},
		{"a scenario over hosts", "", times(6, sshFails.on(1), mailFails.on(2), doorFails.on(3)), ""},
		{"spraying", "", times(12, doorFails.with("root", "USER")), ""},
		{"a neighbour", "", times(8, sshFails.with("192.0.2.7", "192.0.2.17")), "5763@8"},
		{"a break-in", "", then(times(8, sshFails), times(1, sshLogsIn)), "40112@9"},
		{"a break-in after a scenario", "", then(times(3, sshFails.on(1), mailFails.on(2), doorFails.on(3)), times(1, sshLogsIn)), "40112@10"},
		{"a system account", "", times(1, sshLogsIn.with("root", "www-data")), "40101@1"},
		{"no ignore period for others", counts + "<same_srcip/>" + rest, then(times(4, doorFails), times(4, stranger)), "100002@8"},
		{"a count of several addresses", counts + rest, then(times(3, stranger), times(1, doorFails)), "100002@4"},
	} {
		for _, nodes := range []int{1, 3} {
			if got := tell(t, loginRules(t, shipped, test.own), test.story, nodes, false); got != test.want {
				t.Errorf("%s on %d nodes: %q, want %q", test.name, nodes, got, test.want)
			}
		}
	}
}

func TestTrust_ShippedRules(t *testing.T) {
	shipped, err := ruleset.Shipped()
	check.Must(t, err)
	shipped.Sigma = nil
	set, _, err := shipped.Compile()
	check.Must(t, err)
	obeys := map[int]bool{}
	for _, r := range set.Rules.All {
		obeys[r.ID] = set.Rules.ObeysTrust(r)
		if r.Level >= 8 && set.Rules.MixesSources(r) && !r.NoAlert {
			t.Log(r.ID, r.Description)
		}
	}
	for _, id := range []int{4151, 87702, 5701, 5710, 5712, 5763, 31101, 31103, 31115, 31151, 31162, 98401, 98406, 98426, 60204, 97900, 97901, 97902} {
		if !obeys[id] {
			t.Errorf("rule %d alerts on a trusted scanner", id)
		}
	}
	for _, id := range []int{5715, 40101, 40112, 31168, 31514, 98405, 81628, 80250, 98654} {
		if is, exists := obeys[id]; is || !exists {
			t.Errorf("trust hides rule %d, or the rule is gone", id)
		}
	}
}
