package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/layout"
)

// loadMasters loads a home whose node has this name and role, and the cluster port 1600.
func loadMasters(t *testing.T, name string, role Role, settings string) (*Config, string) {
	t.Helper()
	conf := fmt.Sprintf(`<ossec_config><cluster><disabled>no</disabled><node_name>%s</node_name><node_type>%s</node_type>
		<key>%s</key><port>1600</port><nodes><node>192.0.2.1</node></nodes></cluster></ossec_config>`, name, role, strings.Repeat("k", 32))
	home := writeHome(t, map[string]string{ConfPath: conf, layout.Settings: settings})
	c, problems := Load(LoadOptions{Home: home})
	return c, lines(home, problems)
}

func TestMasters_GetTheClustersPort(t *testing.T) {
	c, problems := loadMasters(t, "b", Worker, `masters:
  - {name: a, address: a.example}
  - name: b
    address: 192.0.2.2:1700
  - {name: 3, address: "2001:db8::3"}
  - {name: d, address: "[2001:db8::4]"}
  - {name: w, address: "[2001:db8::5]:1700", witness: yes}
`)
	want := []MasterEntry{
		{"a", "a.example:1600", false}, {"b", "192.0.2.2:1700", false}, {"3", "[2001:db8::3]:1600", false},
		{"d", "[2001:db8::4]:1600", false}, {"w", "[2001:db8::5]:1700", true},
	}
	if diff := cmp.Diff(want, c.Testudo.Masters); diff != "" || problems != "" {
		t.Errorf("masters (-want +got):\n%s%s", diff, problems)
	}
	if !slices.ContainsFunc(c.Explain(), func(s Setting) bool {
		return s.Path == "masters.w" && s.Value == `"[2001:db8::5]:1700" witness` && strings.HasSuffix(s.Source, "testudo.yaml:7")
	}) {
		t.Error("Explain doesn't show the witness and its line")
	}
	again, problems := loadMasters(t, "b", Worker, Reference(map[string]string{MastersSetting: FormatMasters(want)}))
	if diff := cmp.Diff(want, again.Testudo.Masters); diff != "" || problems != "" {
		t.Errorf("masters in the reference file (-want +got):\n%s%s", diff, problems)
	}
}

func TestMasters_PlainWorkerMayUseWazuhsDaemons(t *testing.T) {
	c, problems := loadMasters(t, "w9", Worker, "masters: [{name: a, address: x}]\nservices: {agentdb: external}")
	if _, listed := c.OwnMasterEntry(); listed || problems != "" {
		t.Errorf("listed: %t; problems:\n%s", listed, problems)
	}
}

func TestCheckEligible_RefusesWazuhsAPI(t *testing.T) {
	c, _ := loadMasters(t, "a", Master, "")
	c.Home = writeHome(t, map[string]string{"bin/wazuh-apid": ""})
	if err := c.CheckEligible(); err == nil || !strings.Contains(err.Error(), `set services.api to "embedded"`) {
		t.Errorf("with wazuh-apid installed: %v", err)
	}
	c.Testudo.Services.Choice[APIService] = Embedded
	if err := c.CheckEligible(); err != nil {
		t.Errorf("with the embedded API: %v", err)
	}
}

func TestMasters_Refused(t *testing.T) {
	const a = "masters:\n  - {name: a, address: x}\n"
	tests := []struct{ text, want string }{
		{"masters: a", `1: error: masters: must be a list of {name: NAME, address: HOST}, not "a"`},
		{a + "  - b", `3: error: masters: an entry must look like`},
		{a + "  - {address: y}", "an entry has no name"},
		{a + "  - {name: b}", "b has no address"},
		{a + "  - name: b\n    adresse: y", "4: error: masters: unknown key adresse; did you mean"},
		{a + "  - {name: [b], address: y}", "name must be a string"},
		{a + "  - {name: master, address: y}", `"master" is reserved`},
		{a + "  - {name: b, address: y, witness: 2}", "witness must be true or false"},
		{a + "  - {name: b, address: y z}", "is not an IP address or a host name"},
		{a + "  - {name: b, address: 0.0.0.0}", "give the node's real address"},
		{a + "  - {name: b, address: 'y:70000'}", "is not between 1 and 65535"},
		{a + "  - {name: a, address: y}", "a is listed twice"},
		{a + "  - {name: b, address: 'x:1600'}", "3: error: masters: a and b have the same address, x:1600"},
		{a + strings.Repeat("  - {}\n", maxMasters), "has 10 entries"},
		{"masters: [{name: w, address: y, witness: true}]", "all entries are witnesses"},
		{"masters: [{name: b, address: y}, {name: a, address: x, witness: true}]", "a is this node, so it can't be a witness"},
		{"masters: [{name: b, address: y}]", "this node, a, is a master in etc/ossec.conf but isn't listed"},
		{a + "services: {agentdb: external, listener: external}", `set services.agentdb, services.listener to "embedded"`},
		{a + "services: {enrolment: external}", "2: error: masters: a master-eligible node can't use Wazuh's daemons"},
	}
	for _, tt := range tests {
		if _, problems := loadMasters(t, "a", Master, tt.text); !strings.Contains(problems, tt.want) {
			t.Errorf("%q gives:\n%s\nwant: %s", tt.text, problems, tt.want)
		}
	}
}
