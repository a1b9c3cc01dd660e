package rule

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/list"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/testkit/recording"
)

// base holds the root rules that most tests build on.
const base = `<group name="base,">
<rule id="1" level="0" noalert="1"><category>syslog</category><description>all syslog</description></rule>
<rule id="2" level="0" noalert="1"><category>firewall</category><description>all firewall</description></rule>
</group>`

// read loads the rules in the constant base, followed by a file with the given text.
func read(t testing.TB, text string) (*Loader, bool) {
	t.Helper()
	l := NewLoader(Options{Lists: map[string]*list.List{"etc/lists/a": list.Parse("a:b")}})
	if !l.Read("base.xml", []byte(base)) {
		t.Fatal(l.Problems())
	}
	return l, l.Read("etc/rules/10-test.xml", []byte(text))
}

// isRejectedByLogtest reports whether a logtest session would reject the files although
// a node starts with them.
func isRejectedByLogtest(l *Loader) bool {
	return slices.ContainsFunc(l.Problems(), func(p *rulexml.Problem) bool { return p.FailsLogtest })
}

func messages(l *Loader) []string {
	texts := []string{}
	for _, p := range l.Problems() {
		if p.OwnText {
			continue
		}
		level := "ERROR: "
		if p.Warning && !p.FailsLogtest {
			level = "WARNING: "
		}
		texts = append(texts, level+p.Text)
	}
	return texts
}

func TestRead_RecordedProblems(t *testing.T) {
	type answer struct {
		Name, File, Text string
		Loaded           bool
		Messages         []string
	}
	for _, want := range recording.Lines[answer](t, "golden/analysis/load-errors.jsonl") {
		if !strings.HasPrefix(want.Name, "load-rule") {
			continue
		}
		t.Run(want.Name, func(t *testing.T) {
			l, loaded := read(t, want.Text)
			if loaded = loaded && !isRejectedByLogtest(l); loaded != want.Loaded {
				t.Errorf("loaded: %t, want %t", loaded, want.Loaded)
			}
			expected := slices.DeleteFunc(want.Messages, func(m string) bool { return strings.Contains(m, "(7311)") })
			if got := messages(l); !slices.Equal(got, expected) {
				t.Errorf("messages\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(expected, "\n"))
			}
		})
	}
}

func TestRead_ManyPlaces(t *testing.T) {
	var text strings.Builder
	text.WriteString(`<group name="g,">`)
	for id := range 40 {
		fmt.Fprintf(&text, `<rule id="%d" level="3"><if_group>base|g</if_group><description>d</description></rule>`, 100+id)
	}
	text.WriteString("</group>")
	if l, accepted := read(t, text.String()); accepted {
		t.Errorf("a tree of %d places is accepted", l.places)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(`<group name="g,"><rule id="100" level="3" frequency="4" timeframe="9"><if_matched_sid>1</if_matched_sid><same_srcip/><description>$(id) $(</description></rule></group>`)
	f.Add(`<group name="g,"><rule id="100" level="0"><if_sid>1, </if_sid><match>a|^b</match><field name="x" type="pcre2">y</field><time>9pm-6</time><weekday>sun,mon</weekday><description>d</description></rule></group>`)
	f.Add(`<group name="g,"><rule id="1" level="3" overwrite="yes"><if_group>b</if_group><list field="x">etc/lists/a</list><mitre><id>T1</id></mitre><description>d</description></rule></group>`)
	f.Add(`<group name="g,"><rule id="1" level="3" overwrite="yes"><info>Do: a</info><info>Do:</info><info>b</info><description>d</description></rule></group>`)
	f.Fuzz(func(t *testing.T, text string) {
		l, accepted := read(t, text)
		if !accepted {
			if l.Problems().Err() == nil {
				t.Error("refused without a reason")
			}
			return
		}
		tree := l.Tree()
		if tree.Nodes < len(tree.Rules) {
			t.Errorf("%d rules in %d places", len(tree.Rules), tree.Nodes)
		}
	})
}

// TestRead_Messages covers load errors that don't occur in the recordings of Wazuh.
func TestRead_Messages(t *testing.T) {
	long := strings.Repeat("x", wazuhText)
	tests := []struct {
		name, rule string // rule is the XML inside rule 101, which is loaded after a valid rule 100
		want       []string
		rules      int // number of loaded rules, including base and rule 100; 0 if the file is rejected
	}{
		{"line feed in if_sid", "<if_sid>100\n</if_sid>", []string{"WARNING: (7607): Invalid 'if_sid'. Signature ID must be an integer. Rule '101' will be ignored."}, 4},
		{"counts and has an unknown parent", "<if_sid>100,999</if_sid><if_matched_sid>100</if_matched_sid>", []string{"WARNING: (7620): Signature ID '999' was not found. Invalid 'if_matched_sid'.Rule '101' will be ignored."}, 3},
		{"protocol", `<protocol type="pcre2">(a</protocol>`, []string{"ERROR: (5107): Syntax error on tag '(a' in rule 101"}, 0},
		{"type of info", `<info type="page">x</info>`, []string{`ERROR: rules_op: Element info attribute "type" has invalid value "page"`}, 4},
		{"attribute of info", `<info kind="text">x</info>`, []string{`ERROR: rules_op: Element info has invalid attribute "kind"`}, 4},
		{"elements of mitre", "<mitre><name>x</name><id></id></mitre>", []string{"ERROR: Invalid option 'name' for rule '101'", "WARNING: No Mitre Technique ID found for rule '101'"}, 4},
		{"long text", "<match>" + long + "x</match>", nil, 4},
		{"long texts together", "<match>" + long + "</match><match>xx</match><match>y</match>", nil, 4},
		{"long info", "<info>" + long + "x</info>", nil, 4},
		{"long group", "<group>" + long + "xx</group>", nil, 4},
		{"long bad pattern", "<regex>" + long + "(</regex>", []string{"ERROR: (5107): Syntax error on tag 'regex' in rule 101"}, 3},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l, accepted := read(t, `<group name="g,"><rule id="100" level="3"><description>d</description></rule>
<rule id="101" level="3"><description>d</description>`+test.rule+`</rule></group>`)
			if got := messages(l); !slices.Equal(got, test.want) {
				t.Errorf("messages\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(test.want, "\n"))
			}
			if accepted != (test.rules > 0) {
				t.Fatalf("accepted: %t", accepted)
			}
			if !accepted {
				return
			}
			tree := l.Tree()
			if tree.Nodes != test.rules || len(tree.Rules) != test.rules {
				t.Errorf("%d rules in %d places, want %d", len(tree.Rules), tree.Nodes, test.rules)
			}
		})
	}
}

// A rule with level 0 and accuracy="0" must report level 99, as in Wazuh. Wazuh changes
// level 0 to 99 while it sorts rules, and fails to change it back for such a rule.
func TestTree_NoAccuracy(t *testing.T) {
	l, _ := read(t, `<group name="g,"><rule id="100" level="0" accuracy="0"><description>d</description></rule><rule id="101" level="4" accuracy="0"><description>d</description></rule></group>`)
	rules := l.Tree().Rules[2:]
	if r := rules[0]; r.Level != 99 || !r.NoLog || !r.NoMail {
		t.Errorf("got %+v", r.Rule)
	}
	if r := rules[1]; r.Level != 4 || r.NoLog {
		t.Errorf("got %+v", r.Rule)
	}
}
