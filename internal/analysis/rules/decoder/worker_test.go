package decoder

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

// shop holds decoders for the logs of an invented shop.
const shop = `
<decoder name="till"><program_name>^till</program_name><prematch>^lane \d+ </prematch><regex>^lane (\d+)</regex><order>unused</order></decoder>
<decoder name="sale"><parent>till</parent><prematch offset="after_parent">^sale </prematch><regex offset="after_prematch">^item=(\w+);</regex><order>item</order></decoder>
<decoder name="sale"><parent>till</parent><regex>clerk=(\w+);</regex><order>user</order></decoder>
<decoder name="sale"><parent>till</parent><regex offset="after_regex">sum=(\d+);</regex><order>sum in pence</order></decoder>
<decoder name="void"><parent>till</parent><use_own_name>true</use_own_name><type>ids</type><prematch>void</prematch>
  <regex offset="after_parent" type="pcre2">^void (\d+) (\w+)</regex><order>id</order><fts>name, id</fts></decoder>
<decoder name="stock"><parent>till</parent><prematch>stock </prematch><plugin_decoder offset="after_prematch">JSON_Decoder</plugin_decoder></decoder>
<decoder name="any-till"><program_name>till</program_name></decoder>
<decoder name="door"><prematch>^door </prematch><regex offset="after_prematch">^(\w+) </regex><regex>by (\S+)</regex><order>action, SrcIP</order></decoder>
<decoder name="bell"><prematch>bell</prematch></decoder>
<decoder name="ring"><parent>bell</parent><use_own_name>true</use_own_name><regex>bell (\d+)</regex><order>id</order></decoder>`

const tillHeader = "Mar  3 08:15:02 shop1 till[7]: "

func newShop(t *testing.T) *harness { return newHarness(t, map[string]string{"etc/shop.xml": shop}) }

// parsed returns the event of a line, before decoding.
func parsed(t *testing.T, line string) *event.Event {
	t.Helper()
	e := new(event.Event)
	if err := e.Parse("1:shop.log:"+line, time.Unix(1_800_000_000, 0), "vm"); err != nil {
		t.Fatal(err)
	}
	return e
}

func TestDecodeLine(t *testing.T) {
	h := newShop(t)
	for _, test := range []struct{ name, line, decoder, fields string }{
		{"chain", tillHeader + "lane 4 sale item=tea; clerk=ann; sum=250;", "till", "dstuser=ann item:tea sum:250"},
		{"chain goes on after a miss", tillHeader + "lane 4 sale clerk=ann; sum=250;", "till", "dstuser=ann sum:250"},
		{"after_regex", tillHeader + "lane 4 sale sum=250; clerk=ann;", "till", "dstuser=ann"},
		{"child after a chain, with a spare group", tillHeader + "lane 4 void 17 clerk=ann;", "void", "id=17"},
		{"plugin with an offset", tillHeader + `lane 4 stock {"tea":3}`, "till", "tea:3"},
		{"no child, and no going back", tillHeader + "lane 4 closed", "till", ""},
		{"next decoder of the program", tillHeader + "started", "any-till", ""},
		{"program hides other decoders", "Mar  3 08:15:02 shop1 gate[7]: door opened by 10.0.0.1", "", ""},
		{"joined regexes", "door opened by 10.0.0.1", "door", "action=opened SrcIP:10.0.0.1"},
		{"child without a prematch", "the bell 2", "bell", "id=2"},
		{"no decoder", "window opened", "", ""},
		{"structured data", `1 2026-03-03T08:15:02Z shop1 till 7 M1 [pos lane="4" lane="5"] lane 4 void 17 x`, "void", "id=17 syslog.msgid:M1 syslog.pos.lane:4,5"},
		{"own decoder keeps its line", "1 2026-03-03T08:15:02Z shop1 till 7 M1 - bell 2", "bell", "id=2"},
	} {
		e, name := parsed(t, test.line), ""
		h.DecodeLine(e, h.scanner, &h.found)
		if e.Decoder != nil {
			name = e.Decoder.Name
		}
		if name != test.decoder || fields(e) != test.fields {
			t.Errorf("%s: got %q with %q, want %q with %q", test.name, name, fields(e), test.decoder, test.fields)
		}
	}
}

func TestExplain(t *testing.T) {
	h := newShop(t)
	outcomes := map[Outcome]string{Matched: "matched", Failed: "failed", TooLate: "too late", HasProgram: "has a program"}
	for line, want := range map[string]string{
		tillHeader + "lane 4 void x":        "till prematch matched; sale prematch failed; void prematch matched; void regex failed; any-till program_name too late",
		tillHeader + `lane 4 stock {"a":1}`: "till prematch matched; sale prematch failed; void prematch failed; stock prematch matched; stock plugin_decoder matched; any-till program_name too late",
		tillHeader + "door open":            "till prematch failed; any-till program_name matched; door prematch has a program",
		"bell 2":                            "door prematch failed; bell prematch matched; ring regex matched",
	} {
		e := parsed(t, line)
		var got []string
		for _, s := range h.Explain(e, func() { h.Decode(e, nil) }) {
			got = append(got, fmt.Sprint(s.Name, " ", s.Element, " ", outcomes[s.Outcome]))
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s:\ngot  %s\nwant %s", line, strings.Join(got, "; "), want)
		}
	}
}

func TestSet_Config(t *testing.T) {
	set := newShop(t).decoders
	text, err := json.Marshal(set.Config())
	for _, want := range []string{
		fmt.Sprintf(`[{"id":%[1]d,"name":"till","order":["unused"],"children":[{"id":%[1]d,"name":"till","parent":"till","order":["item"]`, set.Numbers()["till"]),
		`"prematch":{"pattern":"^sale ","type":"osregex"},"prematch_offset":"after_parent"`,
		`"name":"void","parent":"till","order":["id"],"use_own_name":"true","accumulate":"no"`,
		`"type":"pcre2"},"regex_offset":"after_parent","fts":["id"],"type":"ids"}`,
		`"type":"syslog","plugin_decoder":"JSON_Decoder"}`,
		`{"id":1,"name":"any-till","use_own_name":"false","accumulate":"no","program_name":{"pattern":"till","type":"osmatch"},"type":"syslog"}`,
	} {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s is missing in %s, %v", want, text, err)
		}
	}
}
