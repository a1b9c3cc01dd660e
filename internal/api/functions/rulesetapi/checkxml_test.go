package rulesetapi

import "testing"

// The API accepts an uploaded file exactly if the analysis engine in use can parse it. The
// API can also parse the file again to show it.
func TestCheckXML_MatchesEngine(t *testing.T) {
	for content, want := range map[string][2]bool{ // want[0]: accepted with the embedded engine; want[1]: with an external one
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
