package rule

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestShownAddress(t *testing.T) {
	for text, want := range map[string]string{
		"!10.0.0.0/8":        "10.0.0.0/8",
		"any":                "any",
		"::ffff:10.0.0.0/8":  "10.0.0.0/8",
		"2001:db8::1/032":    "2001:0DB8:0000:0000:0000:0000:0000:0001/32",
		"::1":                "0000:0000:0000:0000:0000:0000:0000:0001",
		"10.0.0.0/255.0.0.0": "10.0.0.0/255.0.0.0",
	} {
		if got := shownAddress(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestTree_Config(t *testing.T) {
	tree, _ := load(t, ruleXML(`10 3 maxsize="80"`, `<decoded_as>till</decoded_as><match>void</match><action negate="yes">sale</action>
<field name="Lane">7</field><srcip>10.0.0.0/8</srcip><info>manual</info>`),
		ruleXML(`20 8 frequency="4" timeframe="60"`, "<if_matched_sid>10</if_matched_sid><same_srcip/><different_field>Lane</different_field>"))
	text, err := json.Marshal(tree.Config(map[string]int{"till": 5}))
	for _, want := range []string{
		`"sigid":10,"level":3,"maxsize":80,"frequency":0,"timeframe":360,"ignore_time":0,"decoded_as":5,"if_matched_sid":0,"group":"shop,"`,
		`"match":{"pattern":"void","negate":false},"action":{"pattern":"sale","type":"string","negate":true},"comment":"d","info":"manual"`,
		`"field":[{"name":"Lane","pattern":"7","type":"osregex","negate":false}],"srcip":[{"ip":"10.0.0.0/8","negate":false}]`,
		`"children":[{"sigid":20,"level":8,"maxsize":0,"frequency":4,"timeframe":60`,
		`"if_sid":"10","rule_file":"etc/rules/10-test.xml","category":"syslog","same_srcip":"","different_field":["Lane"]}`,
	} {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s is missing in %s, %v", want, text, err)
		}
	}
}
