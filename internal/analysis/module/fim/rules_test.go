package fim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/recording"
)

// loadRules returns a ruleset with the given rules. They can use rule 102, which matches
// every modified file, as their parent.
func loadRules(t *testing.T, rules string) *ruleset.Ruleset {
	t.Helper()
	home := t.TempDir()
	for name, text := range map[string]string{
		"ruleset/decoders/d.xml": `<decoder name="a"><prematch>^a</prematch></decoder><decoder name="b"><program_name>b</program_name></decoder>`,
		"etc/lists/bad":          "evil:\n",
		"ruleset/rules/r.xml": `<group name="g,"><rule id="1" level="0"><category>ossec</category><description>root</description></rule>` +
			`<rule id="102" level="7"><if_sid>1</if_sid><decoded_as>syscheck_integrity_changed</decoded_as><description>changed</description></rule>` +
			rules + `</group>`,
	} {
		path := filepath.Join(home, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	set, problems, err := ruleset.Load(home, ruleset.Settings{Lists: []string{"etc/lists/bad"}})
	if err != nil || len(problems) > 0 {
		t.Fatal(err, problems)
	}
	return set
}

func newEngine(t testing.TB, rules *ruleset.Ruleset, o engine.Options) *engine.Engine {
	t.Helper()
	e, err := engine.New(rules, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	return e
}

// modifiedFile returns the decoded event for a file that now has this MD5 sum.
func modifiedFile(t *testing.T, path, md5 string) *event.Event {
	t.Helper()
	e := newEvent(t, changeOf(fmt.Sprintf(
		`"path":%q,"type":"modified","changed_attributes":["size","md5"],"attributes":{"type":"file","hash_md5":%q},"audit":{"user_name":"bob"}`, path, md5)))
	if toRules, err := New(module.Env{Database: &fakeDatabase{}}, defaults).Decode(t.Context(), e); !toRules || err != nil {
		t.Fatal(toRules, err)
	}
	return e
}

func TestRules(t *testing.T) {
	const child, counting = `><if_sid>102</if_sid>`, ` frequency="2" timeframe="60"><if_matched_sid>102</if_matched_sid>`
	tests := []struct {
		name, rule string
		want       string // the descriptions of the rule's alerts
	}{
		{"field", child + `<field name="file">^/b</field>`, "3:/b by bob"},
		{"field in another case", child + `<field name="Changed_Fields">md5</field><field name="md5">^m$</field>`, "1:/a by bob"},
		{"missing field", child + `<field name="sha1" negate="yes">x</field>`, ""},
		{"match sees the JSON", child + `<match>"path":"/b"</match>`, "3:/b by bob"},
		{"match doesn't see the summary", child + `<match>File '</match>`, ""},
		{"list", child + `<list field="md5" lookup="match_key">etc/lists/bad</list>`, "2:/a by bob 3:/b by bob"},
		{"if_fts never matches", child + `<if_fts/>`, ""},
		{"check_diff", child + `<field name="file">/a</field><check_diff/>`, "2:/a by bob"},
		{"same_field", counting + `<same_field>md5</same_field>`, "3:/b by bob"},
		{"different_field", counting + `<different_field>file</different_field>`, "3:/b by bob"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			rules := loadRules(t, `<rule id="103" level="9"`+test.rule+`<description>$(file) by $(user_name)</description></rule>`)
			worker := newEngine(t, rules, engine.Options{}).Worker()
			var got []string
			for i, file := range [][2]string{{"/a", "m"}, {"/a", "evil"}, {"/b", "evil"}} {
				if v := worker.Evaluate(modifiedFile(t, file[0], file[1])); v.Rule.ID == 103 {
					got = append(got, fmt.Sprintf("%d:%s", i+1, v.Description))
				}
			}
			if got := strings.Join(got, " "); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

// The alert of a cluster-wide rule must include the file's details, although the master has
// only the record that another node sent.
func TestRules_ClusterWide(t *testing.T) {
	rules := loadRules(t, `<rule id="103" level="9" frequency="2" timeframe="60"><if_matched_sid>102</if_matched_sid><same_field>md5</same_field>`+
		`<global_frequency/><group>cluster_frequency,</group><description>spreading</description></rule>`)
	master := newEngine(t, rules, engine.Options{}).Correlator()
	var alerts []byte
	share := func(record []byte) {
		e, v, err := master.Count(record, 0)
		if err != nil {
			t.Fatal(err)
		}
		if v.Rule != nil {
			alerts, _ = alert.New(alert.Options{}).AppendJSON(alerts, e, &v, nil, alert.Alert)
		}
	}
	for _, path := range []string{"/a", "/b"} {
		newEngine(t, rules, engine.Options{Share: share}).Worker().Evaluate(modifiedFile(t, path, "evil"))
	}
	const want = `"syscheck":{"path":"/b","md5_after":"evil","changed_attributes":["size","md5"],"event":"modified","audit":{"user":{"name":"bob"}}},`
	if !strings.Contains(string(alerts), want) {
		t.Errorf("got\n%s\nwant it to contain\n%s", alerts, want)
	}
}

type discardDatabase struct{ module.Database }

func (discardDatabase) Post(context.Context, string) error { return nil }

// BenchmarkModified measures the steps for a typical event, with the shipped ruleset and
// without the database. Each step includes the earlier ones.
func BenchmarkModified(b *testing.B) {
	attributes := func(size, digit string) string {
		hash := strings.Repeat(digit+"a2b", 16)
		return `{"type":"file","size":` + size + `,"perm":"rw-r--r--","uid":"0","gid":"0","user_name":"root","group_name":"root","inode":1311023,"mtime":179763218` + digit +
			`,"hash_md5":"` + hash[:32] + `","hash_sha1":"` + hash[:40] + `","hash_sha256":"` + hash + `","checksum":"` + hash[:40] + `"}`
	}
	message := "8:[001] (web-01) any->syscheck:" + changeOf(`"path":"/etc/nginx/nginx.conf","version":2,"mode":"realtime","type":"modified","timestamp":1797632203,`+
		`"attributes":`+attributes("2481", "5")+`,"changed_attributes":["size","mtime","md5","sha1","sha256"],"old_attributes":`+attributes("2400", "1"))
	home := b.TempDir()
	for from, to := range map[string]string{"decoders": "ruleset/decoders", "rules": "ruleset/rules"} {
		if err := os.CopyFS(filepath.Join(home, to), os.DirFS(recording.Path(b, "data/ruleset/"+from))); err != nil {
			b.Fatal(err)
		}
	}
	rules, problems, err := ruleset.Load(home, ruleset.Settings{RuleExcludes: []string{"0215-policy_rules.xml"}})
	if err != nil {
		b.Fatal(err, problems)
	}
	d, worker, renderer := New(module.Env{Database: discardDatabase{}}, defaults), newEngine(b, rules, engine.Options{}).Worker(), alert.New(alert.Options{})
	for steps, name := range []string{"decode", "rules", "alerts"} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			e, text := new(event.Event), make([]byte, 0, 8192)
			for b.Loop() {
				_ = e.Parse(message, now, "vm")
				if toRules, err := d.Decode(b.Context(), e); !toRules || err != nil {
					b.Fatal(toRules, err)
				}
				if steps == 0 {
					continue
				}
				v := worker.Evaluate(e)
				if steps == 2 {
					text, _ = renderer.AppendText(text[:0], e, &v, nil)
					text, _ = renderer.AppendJSON(text, e, &v, nil, alert.Alert)
				}
			}
		})
	}
}
