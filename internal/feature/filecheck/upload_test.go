package filecheck

import (
	"fmt"
	"strings"
	"testing"
)

func TestUpload(t *testing.T) {
	const used = `<decoder name="own"><prematch>own</prematch></decoder>`
	for _, test := range []struct {
		name          string
		path, content string
		broken        string // a rule file that is broken already
		want          string
	}{
		{"new file", "etc/rules/new.xml", `<group name="n,"><rule id="7" level="1"><if_sid>1</if_sid><description>x</description></rule></group>`, "", "<nil>"},
		{"replaced file", rulePath, rule("<match>a</match>"), "", "<nil>"},
		{"unknown option", rulePath, rule("<mach>a</mach>"), "", "line 2"},
		{"bad level in a new file", "etc/rules/new.xml", `<group name="n,"><rule id="7" level="XXX"/></group>`, "", "line 1"},
		{"unknown decoder", rulePath, rule("<decoded_as>none</decoded_as>"), "", "line 2"},
		{"bad decoder", decoderPath, `<decoder name="own"><parent>none</parent></decoder>`, "", "line 1"},
		{"drops a decoder in use", decoderPath, `<decoder name="x"><prematch>x</prematch></decoder>`, "", "with this content, etc/rules/own.xml doesn't load: line 2"},
		{"excluded file", "etc/rules/off.xml", rule("<mach>a</mach>"), "", "<nil>"},
		{"another file is broken", rulePath, rule("<match>a</match>"), "etc/rules/1.xml", "<nil>"},
		{"broken like an earlier file", rulePath, rule("<mach>a</mach>"), "etc/rules/1.xml", "line 2"},
		{"repairs the broken file", rulePath, rule("<match>a</match>"), rulePath, "<nil>"},
	} {
		t.Run(test.name, func(t *testing.T) {
			cfg := newChecker(t).cfg
			put(t, cfg.Home, decoderPath, used)
			put(t, cfg.Home, rulePath, rule("<decoded_as>own</decoded_as>"))
			if test.broken != "" {
				put(t, cfg.Home, test.broken, "<group")
			}
			err := Upload(cfg, test.path, test.path == decoderPath, []byte(test.content))
			if got := fmt.Sprint(err); !strings.HasPrefix(got, test.want) {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}

func TestUpload_Sigma(t *testing.T) {
	const detection = "title: A\nname: a\nlogsource: {product: windows, service: security}\ndetection: {s: {User: x}, condition: s}"
	const correlation = "title: B\ncorrelation: {type: event_count, rules: [%s], timespan: 1m, condition: {gte: 2}}"
	cfg := newChecker(t).cfg
	put(t, cfg.Home, "etc/rules/a.yml", detection)
	for content, want := range map[string]string{
		strings.Replace(detection, "windows", "toaster", 1): "<nil>", strings.Replace(detection, "User", "User|near", 1): "line 4",
		fmt.Sprintf(correlation, "a"): "<nil>", fmt.Sprintf(correlation, "unknown"): "line 2: no active Sigma rule",
	} {
		if got := fmt.Sprint(Upload(cfg, "etc/rules/own/b.yml", false, []byte(content))); !strings.HasPrefix(got, want) {
			t.Errorf("%s: got %s, want %s", content, got, want)
		}
	}
}
