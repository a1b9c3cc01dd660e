package engine

import "testing"

func TestCount(t *testing.T) {
	const one = `<rule id="10" level="3"><match>x</match><group>gx,</group><description>x</description></rule>
<rule id="20" level="3"><match>y</match><group>gy,</group><description>y</description></rule>`
	tests := []struct {
		name, rules string
		logs        []string // log lines, which arrive one second apart
		want        string
	}{
		{
			"the third event fires, then two new ones are needed",
			`<rule id="11" level="5" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><description>c</description></rule>`,
			[]string{"x", "x", "x", "x", "x", "x"}, "10/1 10/2 11/1 10/3 10/4 11/2",
		},
		{
			"without frequency each event after the first fires",
			`<rule id="11" level="5" timeframe="60"><if_matched_sid>10</if_matched_sid><description>c</description></rule>`,
			[]string{"x", "x", "x"}, "10/1 11/1 11/2",
		},
		{
			"events older than the timeframe don't count",
			`<rule id="11" level="5" frequency="3" timeframe="2"><if_matched_sid>10</if_matched_sid><description>c</description></rule>`,
			[]string{"x", "x", "y", "y", "x", "x", "x"}, "10/1 10/2 20/1 20/2 10/3 10/4 11/1",
		},
		{
			"events of an unknown rule",
			`<rule id="11" level="5" timeframe="60"><if_sid>10</if_sid><if_matched_sid>99</if_matched_sid><description>c</description></rule>`,
			[]string{"x", "x", "x"}, "10/1 10/2 10/3",
		},
		{
			"same address",
			`<rule id="11" level="5" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><same_srcip/><description>c</description></rule>`,
			[]string{"login x from 1", "login x from 2", "login x from 1", "x", "login x from 2", "login x from 1"}, "10/1 10/2 10/3 10/4 10/5 11/1",
		},
		{
			"different address",
			`<rule id="11" level="5" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><different_srcip/><description>c</description></rule>`,
			[]string{"login x from 1", "login x from 1", "login x from 1", "login x from 2"}, "10/1 10/2 10/3 11/1",
		},
		{
			"events of a group",
			`<rule id="11" level="5" frequency="3" timeframe="60"><if_matched_group>gx|gy</if_matched_group><description>c</description></rule>`,
			[]string{"x", "y", "x"}, "10/1 20/1 11/1",
		},
		{
			"an event of a rule with two parents counts twice for a group",
			`<rule id="30" level="4"><if_sid>10,20</if_sid><match>z</match><group>gz,</group><description>z</description></rule>
<rule id="11" level="5" frequency="4" timeframe="60"><if_matched_group>gz</if_matched_group><description>c</description></rule>`,
			[]string{"xz", "xz", "xz"}, "30/1 30/2 11/1",
		},
		{
			"earlier logs must match the pattern, the current one need not",
			`<rule id="11" level="5" frequency="3" timeframe="60"><if_matched_regex>x\d</if_matched_regex><match>y</match><description>c</description></rule>`,
			[]string{"x1", "x", "y", "x2", "y", "y"}, "10/1 10/2 20/1 10/3 11/1 20/2",
		},
		{
			"events that raise one counting rule don't count for another",
			`<rule id="11" level="9" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><description>c</description></rule>
<rule id="12" level="7" frequency="2" timeframe="60"><if_matched_sid>10</if_matched_sid><description>c</description></rule>`,
			[]string{"x", "x", "x"}, "10/1 12/1 12/2",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := fired(t, newEngine(t, "", one+test.rules).Worker(), test.logs...); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}
