package explain

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/rules/ruleset"
)

// alertLine returns an alert of agent 007 with further members.
func alertLine(id int, members string) string {
	return fmt.Sprintf(`{"timestamp":"2026-10-01T12:00:00.250+0200","rule":{"id":"%d"},"agent":{"id":"007","name":"web"},"location":"/log",%s}`, id, members)
}

// summary returns the checks of a cause, one a line, and then its result.
func summary(c *Cause) (lines []string) {
	for _, link := range c.Chain {
		for _, check := range link.Checks {
			line := fmt.Sprintf("%d %s: %s must %s", link.ID, [...]string{"met", "historical", "unrecorded", "unmet"}[check.Outcome], check.Field, check.Demand)
			if check.Value != nil {
				line += " = " + *check.Value
			}
			lines = append(lines, line)
		}
	}
	if c.Instead != nil {
		lines = append(lines, fmt.Sprint("instead ", c.Instead.ID))
	}
	return append(lines, fmt.Sprint("matches ", c.Matches))
}

func TestCause(t *testing.T) {
	const (
		logged = `"full_log":"` + login + `","decoder":{"name":"app"}`
		above  = `1 met: the decoder's type must be "syslog" = syslog|10 met: decoder must be "app" = app|`
	)
	for name, c := range map[string]struct{ rules, members, want string }{
		"confirmed": {child(20, 5, `<field name="account">^admin$</field><hostname>web</hostname>`), logged,
			above + `20 met: hostname must match "web" (osmatch) = web|20 met: account must match "^admin$" (osregex) = admin|matches true`},
		"changed": {child(20, 5, `<srcip>10.0.0.0/8</srcip>`), logged,
			above + `20 unmet: srcip must be in 10.0.0.0/8 = 192.0.2.7|instead 10|matches false`},
		"displaced": {child(20, 5, "") + child(21, 0, "<match>admin</match>"), logged, above + "instead 21|matches true"},
		"gone":      {child(21, 5, ""), logged, "matches false"},
		"second parent": {child(18, 5, "<match>logout</match>") + child(19, 5, "<match>login</match>") + ruleXML(20, 6, "", "<if_sid>18,19</if_sid>"), logged,
			above + `19 met: log must match "login" (osmatch)|matches true`},
		"frequency": {ruleXML(20, 9, `frequency="4" timeframe="60"`, "<if_matched_sid>10</if_matched_sid><same_srcip/>"), logged,
			above + `20 historical: 4 events of rule 10 must come within 60 s, with the same srcip "192.0.2.7"|matches true`},
		"frequency rule below": {child(20, 5, "") + ruleXML(21, 9, `frequency="2"`, "<if_matched_sid>20</if_matched_sid>"), logged, above + "matches true"},
		"without its log": {child(20, 5, `<match>login</match><srcip>192.0.2.7</srcip>`), `"decoder":{"name":"app"},"data":{"srcip":"192.0.2.7"}`,
			`1 unrecorded: the decoder's type must be "syslog"|10 met: decoder must be "app" = app|` +
				`20 met: srcip must be in 192.0.2.7 = 192.0.2.7|20 unrecorded: log must match "login" (osmatch)|matches true`},
		"changed file": {ruleXML(20, 7, "", `<if_sid>3</if_sid><field name="file">^/etc</field><field name="changed_fields">size,md5</field><field name="entry_type">file</field>`),
			`"full_log":"File '/etc/x' modified","decoder":{"name":"syscheck_integrity_changed"},"syscheck":{"path":"/etc/x","changed_attributes":["size","md5"]}`,
			`3 met: the decoder's type must be "ossec" = ossec|20 met: file must match "^/etc" (osregex) = /etc/x|` +
				`20 met: changed_fields must match "size,md5" (osregex) = size,md5|20 unrecorded: entry_type must match "file" (osregex)|matches true`},
	} {
		t.Run(name, func(t *testing.T) {
			base := ruleXML(1, 0, `noalert="1"`, "") + ruleXML(3, 0, `noalert="1"`, "<category>ossec</category>") + ruleXML(10, 3, "", "<decoded_as>app</decoded_as>")
			set, problems, err := (&ruleset.Source{
				Decoders: []ruleset.File{{Name: "d.xml", Text: []byte(decoders)}},
				Rules:    []ruleset.File{{Name: "r.xml", Text: []byte(`<group name="g,">` + base + c.rules + "</group>")}},
			}).Compile()
			if err != nil || len(problems) > 0 {
				t.Fatal(err, problems)
			}
			cause, err := Alert(set, alertLine(20, c.members))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(strings.Split(c.want, "|"), summary(cause)); diff != "" {
				t.Error(diff)
			}
		})
	}
}
