package service

import (
	"fmt"
	"strings"
	"testing"
)

func TestControl_ReloadRuleset(t *testing.T) {
	f, _ := newFollower(t)
	reload := func() string { return ask(t, f.c.Home, "analysis", `{"version": 1, "command": "reload-ruleset"}`) }
	before := f.rules.Load()
	if got := reload(); got != `{"error":0,"message":"ok","data":[]}` || f.rules.Load() == before {
		t.Errorf("unchanged files aren't loaded again: %s", got)
	}

	var orphans strings.Builder
	for i := range maxFindings + 3 {
		fmt.Fprintf(&orphans, `<rule id="%d" level="7"><if_sid>999</if_sid><description>orphan</description></rule>`, 200+i)
	}
	writeFile(t, f.c.Home, testRuleFile, strings.Replace(testRules, "</group>", orphans.String()+"</group>", 1))
	if got := reload(); !strings.HasPrefix(got, `{"error":0,`) || strings.Count(got, testRuleFile) != maxFindings || !strings.HasSuffix(got, ` more are in the log"]}`) {
		t.Errorf("warnings: %s", got)
	}

	before = f.rules.Load()
	writeFile(t, f.c.Home, testRuleFile, broken)
	for range 2 { // the second request must fail too, although the files haven't changed since the first
		if got := reload(); !strings.HasPrefix(got, `{"error":1,`) || !strings.Contains(got, "0001-test.xml:2") || f.rules.Load() != before {
			t.Errorf("a broken file: %s", got)
		}
	}
}
