package ruleset_test

import (
	"slices"
	"testing"

	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/testkit/check"
)

func TestTrust_HidesAttemptsButNoBreakIn(t *testing.T) {
	const (
		counts = `<rule id="100002" level="10" frequency="4" timeframe="60" ignore="600"><if_matched_sid>100001</if_matched_sid>`
		rest   = `<description>Many.</description><group>authentication_failures,</group></rule>`

		loginAfterFailures = `<rule id="100003" level="10" frequency="4" timeframe="60"><if_sid>5715</if_sid>
<if_matched_sid>100001</if_matched_sid><same_user/><description>In.</description></rule>`
		signature = `<rule id="100005" level="6"><if_sid>100001</if_sid><match>SCAN|Trojan</match><group>authentication_echo,</group><description>IDS</description></rule>
<rule id="100004" level="10"><if_sid>100005</if_sid><description>IDS: $(dstuser)</description><group>ids,</group></rule>`
	)
	shipped, err := ruleset.Shipped()
	check.Must(t, err)
	shipped.Trusted.List = trust.Parse("192.0.2.0/28\n")
	then := slices.Concat[[]attempt]
	stranger := doorFails.with("192.0.2.7", "203.0.113.9")
	sshRefuses := attempt{text: "sshd[7]: User games from 192.0.2.7 not allowed because not listed in AllowUsers"}
	sshTimesOut := attempt{text: "sshd[7]: fatal: Timeout before authentication for 192.0.2.7 port 4022"}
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
		{"a count of several addresses", counts + rest, times(9, doorFails), ""},
		{"strangers among its attempts", counts + rest, times(4, doorFails, stranger, doorFails), "100002@11"},
		{"a break-in after such a count", counts + rest, then(times(4, doorFails), times(1, sshLogsIn)), "40112@5"},
		{"refused users", "", times(25, sshRefuses), ""},
		{"a stranger's refused users", "", times(10, sshRefuses.with("192.0.2.7", "203.0.113.9"), sshRefuses), "5719@19"},
		{"idle connections", "", times(15, sshTimesOut), ""},
		{"a stranger's idle connections", "", times(6, sshTimesOut, sshTimesOut.with("192.0.2.7", "203.0.113.9")), "5705@12"},
		{"a login after others' failures", loginAfterFailures, then(times(3, stranger), times(1, sshLogsIn)), "100003@4"},
		{"a login after its own failures", loginAfterFailures, then(times(3, doorFails), times(1, sshLogsIn)), "100003@4"},
		{"an IDS's scan", signature, times(1, doorFails.with("root", "tcp_port_SCAN")), ""},
		{"an IDS's other signature", signature, times(1, doorFails.with("root", "Scanbox.Trojan")), "100004@1"},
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
	got := map[int]rule.Trust{}
	for _, r := range set.Rules.All {
		got[r.ID] = set.Rules.Trust(r)
	}
	for want, ids := range map[rule.Trust][]int{
		rule.HidesAll: {
			4151, 87702, 5701, 5704, 5705, 5710, 5712, 5719, 5763, 2503, 3301, 3355, 31101, 31103, 31115, 31151, 31162, 98401, 98406,
			98422, 98426, 60204, 98708, 98574, 98844, 97900, 97901, 97902,
		},
		rule.HidesScans:   {20101, 86601, 97992, 81628, 81629, 97693},
		rule.HidesNothing: {5715, 40101, 40112, 31168, 31514, 98405, 80250, 98654, 98501, 98710, 98363, 98023},
	} {
		for _, id := range ids {
			if effect, exists := got[id]; effect != want || !exists {
				t.Errorf("rule %d: the effect of trust is %d, want %d; exists: %v", id, effect, want, exists)
			}
		}
	}
}
