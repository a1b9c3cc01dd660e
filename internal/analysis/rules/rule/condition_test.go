package rule

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/list"
)

// onlyCondition returns the condition of a rule that has the given elements.
func onlyCondition(t *testing.T, elements string) (*Tree, Condition) {
	t.Helper()
	tree, said := load(t, ruleXML("10 3", elements))
	conditions := tree.Rules[2].Conditions
	if len(conditions) != 1 || said != "" {
		t.Fatalf("%s: %d conditions, %q", elements, len(conditions), said)
	}
	return tree, conditions[0]
}

func TestCondition_Patterns(t *testing.T) {
	for elements, want := range map[string]string{
		"<match>no </match><match>sale</match>":               "log osmatch no sale false",
		`<regex negate="yes">\d+</regex>`:                     `log osregex \d+ true`,
		`<url negate="yes">/a</url><url type="pcre2">b</url>`: "url pcre2 /ab false",
		`<action type="osmatch">void</action>`:                "action osmatch void false",
		`<field name="Till.Lane">\d</field>`:                  `till.lane osregex \d false`,
	} {
		tree, c := onlyCondition(t, elements)
		if got := fmt.Sprintf("%s %v %v %t", tree.SubjectName(c.Subject), c.Pattern.Language(), c.Pattern, c.Negate); c.Test != Matches || got != want {
			t.Errorf("%s: got %s, want %s", elements, got, want)
		}
	}
	if _, c := onlyCondition(t, "<action>Void</action>"); c.Test != Equals || c.Text != "Void" {
		t.Errorf("an action without a type gives %+v", c)
	}
}

func TestCondition_Clock(t *testing.T) {
	for _, test := range []struct{ element, holds, fails string }{ // 2 January 2026 is a Friday
		{"<time>21:00-22:00</time>", "2 21:30", "2 22:01"},
		{"<time>9pm-10 pm</time>", "2 21:30", "2 09:30"},
		{"<time>20:00-06:00</time>", "2 03:00", "2 12:00"},
		{"<time>!9-17</time>", "2 08:59", "2 12:00"},
		{"<weekday>Monday, FRI</weekday>", "2 12:00", "1 12:00"},
		{"<weekday>weekdays</weekday>", "2 12:00", "3 12:00"},
		{"<weekday>weekends</weekday>", "4 12:00", "5 12:00"},
	} {
		_, c := onlyCondition(t, test.element)
		for when, want := range map[string]bool{test.holds: true, test.fails: false} {
			at, err := time.Parse("2006 Jan 2 15:04", "2026 Jan "+when)
			if got := c.Test == AtTime && c.Hours.Has(at) || c.Test == OnWeekday && c.Days.Has(at.Weekday()); got != want || err != nil {
				t.Errorf("%s at %s: got %t, %v", test.element, when, got, err)
			}
		}
	}
}

func TestCondition_Lists(t *testing.T) {
	for _, test := range []struct{ lookup, holds, fails string }{
		{"match_key", "ann", "Ann"},
		{"not_match_key", "Ann", "ann"},
		{"match_key_value", "ann", "bob"},
		{"address_match_key", "10.1.2.3", "10.10.2.3"},
		{"not_address_match_key", "10.10.2.3", "10.1.2.3"},
		{"address_match_key_value", "10.10.2.3", "10.1.2.3"}, // inverted, as in Wazuh
	} {
		_, c := onlyCondition(t, `<list field="user" lookup="`+test.lookup+`" check_value="^staff">etc/lists/a</list>`)
		c.List = list.Parse("ann:staff\nbob:guest\n10.1.:staff\n")
		if c.Subject != SrcUser || !c.InList(test.holds) || c.InList(test.fails) {
			t.Errorf("%s on subject %d: want true for %s and false for %s", test.lookup, c.Subject, test.holds, test.fails)
		}
	}
}

func TestCondition_Compiled(t *testing.T) {
	const accounts = "Target Account Name: ann\tCaller User Name: "
	for _, test := range []struct {
		name         string
		field        event.Field
		holds, fails string // each text is used as both the event's log and the field's value
	}{
		{"comp_srcuser_dstuser", event.DstUser, "ann", "bob"},
		{"check_id_size", event.ID, "0123456789", "012345678"},
		{"is_simple_http_request", event.URL, "/basket", "/basket?item=1"},
		{"is_valid_crawler", event.Data, "66.249.0.1 GET", "166.249.0.1 GET"},
		{"comp_mswin_targetuser_calleruser_diff", event.Data, accounts + "bob\t", accounts + "ann\tmore"},
	} {
		_, c := onlyCondition(t, "<compiled_rule>"+test.name+"</compiled_rule>")
		for text, want := range map[string]bool{test.holds: true, test.fails: false} {
			e := event.Event{Log: text}
			e.Static.Set(event.SrcUser, "ann")
			e.Static.Set(test.field, text)
			if c.Check(&e) != want {
				t.Errorf("%s on %q: want %t", test.name, text, want)
			}
		}
	}
}

func TestDescription_Parts(t *testing.T) {
	tree, _ := load(t, "<rule id=\"10\" level=\"3\"><description>$(srcip)\nat $(Lane)</description><description> of $(hostname) $(open</description></rule>")
	var got []string
	for _, p := range tree.Rules[2].Parts {
		if p.Text == "" {
			p.Text = "<" + tree.SubjectName(p.Subject) + ">"
		}
		got = append(got, p.Text)
	}
	if want := "<srcip> at <lane> of <hostname> $(open"; strings.Join(got, "") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}
