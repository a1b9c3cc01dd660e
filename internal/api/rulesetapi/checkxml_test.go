package rulesetapi

import "testing"

// The API accepts exactly the uploads that the analysis engine can parse, and can show
// them afterwards.
func TestCheckXML_MatchesEngine(t *testing.T) {
	for content, want := range map[string][2]bool{ // values: whether the {embedded, external} analysis engine accepts it
		"<group\n name=\"a\"\n></group>":             {true, true},
		`<group><match>\<div> & x</match></group>`:   {true, true},
		"<group><match>a < b</match></group>":        {false, false},
		"<?xml version=\"1.0\"?>\n<group>\n</group>": {true, false},
	} {
		for i, isExternal := range []bool{false, true} {
			if err := checkXML([]byte(content), isExternal); (err == nil) != want[i] {
				t.Errorf("%q, external %t: %v", content, isExternal, err)
			}
		}
		if _, err := parseXML([]byte(content)); want[0] && err != nil {
			t.Errorf("%q isn't shown: %v", content, err)
		}
	}
}
