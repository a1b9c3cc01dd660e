package engine

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
)

// TestKeys_AgreeWithPlainWalk checks that the index gives the same verdicts as trying
// every rule in turn. It uses edge cases of conditions and field values.
func TestKeys_AgreeWithPlainWalk(t *testing.T) {
	conditions := []string{
		`<srcip>10.0.0.0/8</srcip>`, `<srcip>10.0.0.1</srcip>`, `<srcip>10.0.0.1/255.0.0.255</srcip>`, `<srcip>any</srcip>`,
		`<srcip>2001:db8::/32</srcip>`, `<srcip>::ffff:192.0.2.1</srcip>`, `<srcip negate="yes">10.0.0.1</srcip>`,
		`<action>Drop</action>`, "<action>drop\n</action>", `<action negate="yes">drop</action>`,
		`<field name="A.b">^drop$|^a.c$</field>`, `<field name="a.b" type="pcre2">^a.c$</field>`, `<field name="a.b">^$</field>`,
		`<field name="a.b" type="pcre2">^drop$</field>`, `<field name="a.b" negate="yes">drop</field>`, `<field name="a.b">drop</field>`,
		`<match>drop</match>`, `<match>!drop</match>`, `<regex>action\.+drop</regex>`, `<decoded_as>json</decoded_as>`, `<check_diff/>`,
		`<list field="action">etc/lists/words</list>`, `<list field="a.b" lookup="not_match_key">etc/lists/words</list>`,
	}
	addresses := []string{"10.0.0.1", "10.9.9.1", "192.0.2.1", "::ffff:10.0.0.1", "2001:db8::1", "2001:db8::1%eth0", "host", ""}
	words := []string{"drop", "Drop", `drop\n`, "a.c", "abc", "dropped", ""}
	r := rand.New(rand.NewPCG(7, 8))
	pick := func(from ...string) string { return from[r.IntN(len(from))] }
	for range 100 {
		var text strings.Builder
		for id := range minIndexed + r.IntN(10) {
			fmt.Fprintf(&text, `<rule id="%d" level="3">%s%s<description>x</description></rule>`+"\n", 100+id, pick(conditions...), pick(conditions...))
		}
		settings := shippedSettings
		settings.Lists = []string{"etc/lists/words"}
		rules := load(t, map[string]string{
			"etc/lists/words": "drop:\n",
			"ruleset/decoders/d.xml": `<decoder name="sshd"><program_name>sshd</program_name></decoder>` +
				`<decoder name="json"><prematch>^{</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>`,
			"ruleset/rules/r.xml": `<group name="x,"><rule id="1" level="0"><description>x</description></rule>` + text.String() + `</group>`,
		}, settings)
		indexed, plain := session(t, rules), session(t, rules)
		plain.noIndex = true
		var e event.Event
		for range 100 {
			message := fmt.Sprintf(`1:app:{"%s":"%s","%s":"%s","a":{"%s":"%s"}}`,
				pick("srcip", "dstip"), pick(addresses...), pick("action", "a.b", "x"), pick(words...), pick("b", "B", "c"), pick(words...))
			if got, want := firedID(t, indexed, &e, message, testStart), firedID(t, plain, &e, message, testStart); got != want {
				t.Fatalf("%s%s\nrule %d with the index, %d without", &text, message, got, want)
			}
		}
	}
}
