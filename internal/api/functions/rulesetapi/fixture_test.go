package rulesetapi

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/confine"
)

const configuration = `<ossec_config>
  <ruleset>
    <decoder_dir>ruleset/decoders</decoder_dir>
    <rule_dir>ruleset/rules</rule_dir>
    <rule_exclude>0215-policy_rules.xml</rule_exclude>
    <list>etc/lists/audit-keys</list>
    <decoder_dir>etc/decoders</decoder_dir>
    <rule_dir>etc/rules</rule_dir>
    <rule_dir>etc/rules/web</rule_dir>
    <rule_dir>etc/rules/gone</rule_dir>
    <rule_dir>custom/rules</rule_dir>
  </ruleset>
</ossec_config>
`

// fixture is an installation directory with a small ruleset, and an API that serves it.
type fixture struct {
	t   *testing.T
	dir string
	api *API
	c   *dapi.Call
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	w := &fixture{t: t, dir: t.TempDir(), c: &dapi.Call{Node: "m1", Master: true, Permissions: rbac.All()}}
	w.write("etc/ossec.conf", configuration)
	w.write("ruleset/rules/0010-base_rules.xml", `<var name="BAD">core_dumped|failure</var>
<group name="syslog,base,">
  <rule id="1" level="0" noalert="1"><category>syslog</category><description>Base.</description></rule>
  <rule id="2" level="5">
    <if_sid>1</if_sid>
    <match>$BAD</match>
    <regex type="pcre2">^a</regex>
    <regex type="pcre2">b$</regex>
    <field name="win.system.eventID" negate="yes">^4625$</field>
    <list field="audit.key" lookup="match_key_value">etc/lists/audit-keys</list>
    <info type="link">http://example.com</info>
    <info type="text">more</info>
    <options>no_full_log</options>
    <options>alert_by_email</options>
    <description>Bad </description><description>words.</description>
    <mitre><id>T1078</id><id>T1021</id></mitre>
    <group>failed,pci_dss_10.2.4,gdpr_IV_32.2,tsc_CC6.8,failed,</group>
  </rule>
</group>
`)
	w.write("ruleset/rules/0215-policy_rules.xml", `<group name="policy"><rule id="5" level="9"><description>Off.</description></rule></group>`)
	w.write("etc/rules/local_rules.xml", `<group name="local,"><rule id="100001" level="12"><if_sid>2</if_sid><description>Local.</description></rule></group>`)
	w.write("etc/rules/web/web_rules.xml", `<group name="web,"><rule id="100100" level="3"><description>Web.</description></rule></group>`)
	w.write("ruleset/decoders/0005-a_decoders.xml", `<decoder name="aa"><prematch>^x</prematch></decoder>
<decoder name="aa-child"><parent>aa</parent><regex offset="after_parent">(\d)</regex><regex> (\w)</regex><order>id, user</order></decoder>
`)
	w.write("etc/decoders/local_decoder.xml", `<decoder name="mine"><program_name>mine</program_name></decoder>`)
	w.write("etc/lists/audit-keys", "w:write\nr:read\n")
	w.write("etc/lists/amazon/sources", "s3:\n\"ec2:x\":\"a:b\"\nbroken\n")
	root, err := confine.Open(w.dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	w.api = New(Config{Home: root})
	return w
}

// write creates a file in the installation directory, with a modification time one hour
// ago.
func (w *fixture) write(name, text string) {
	w.t.Helper()
	at := filepath.Join(w.dir, name)
	if err := os.MkdirAll(filepath.Dir(at), 0o750); err != nil {
		w.t.Fatal(err)
	}
	if err := os.WriteFile(at, []byte(text), 0o640); err != nil {
		w.t.Fatal(err)
	}
	old := time.Now().Add(-time.Hour)
	if err := os.Chtimes(at, old, old); err != nil {
		w.t.Fatal(err)
	}
}

// read returns the content of a file; gone is true if the file does not exist.
func (w *fixture) read(name string) (text string, gone bool) {
	w.t.Helper()
	b, err := os.ReadFile(filepath.Join(w.dir, name))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		w.t.Fatal(err)
	}
	return string(b), err != nil
}

// call runs the named API function.
func (w *fixture) call(function, args string) (result.Result, error) {
	for _, f := range w.api.Functions() {
		if f.Key() == "wazuh."+function {
			return f.Run(context.Background(), w.c, json.RawMessage(args))
		}
	}
	return nil, errors.New("no such function")
}

// list runs an API function that returns items. It fails the test on an error.
func (w *fixture) list(function, args string) *result.Affected {
	w.t.Helper()
	r, err := w.call(function, args)
	if err != nil {
		w.t.Fatalf("%s %s: %v", function, args, err)
	}
	return r.(*result.Affected)
}

// setPermissions sets the RBAC permissions for the following calls.
func (w *fixture) setPermissions(permissions string) {
	w.t.Helper()
	p, err := rbac.Parse(json.RawMessage(permissions))
	if err != nil {
		w.t.Fatal(err)
	}
	w.c.Permissions = p
}

// column returns the named member of each item.
func column(t *testing.T, r *result.Affected, name string) (list []any) {
	t.Helper()
	for _, item := range r.Items {
		var o map[string]any
		if err := json.Unmarshal(item, &o); err != nil {
			t.Fatalf("item %s: %v", item, err)
		}
		list = append(list, o[name])
	}
	return list
}

// failures maps the ID of each failed item to its error code.
func failures(r *result.Affected) map[string]errcode.Code {
	list := map[string]errcode.Code{}
	for _, f := range r.Failed {
		for _, id := range f.IDs {
			list[id.String()] = f.Err.Code
		}
	}
	return list
}

func codeOf(err error) errcode.Code {
	if err == nil {
		return 0
	}
	return errcode.From(err).Code
}

// advanceClock moves the API's clock an hour ahead, so that no file is too recently
// changed to be cached.
func (w *fixture) advanceClock() {
	w.api.disk.now = func() time.Time { return time.Now().Add(time.Hour) }
}
