package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

func TestLoad_KeyIsOptional(t *testing.T) {
	for _, c := range []struct {
		name, role, file, text string
		want                   string
	}{
		{"fixed master", "master", layout.Settings, "", ""},
		{"worker", "worker", layout.Settings, "", "Unspecified key"},
		{"listed master", "master", layout.Settings, "masters: [{name: node01, address: 192.0.2.1}]", "Unspecified key"},
		{"joined", "worker", layout.Identity, "{}", ""},
		{"refusing master", "master", layout.Settings, "refuse_shared_key: true", ""},
		{"refusing worker", "worker", layout.Settings, "refuse_shared_key: true", "neither a key nor an identity"},
	} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "etc"), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, c.file), []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, problems := Load(LoadOptions{Home: dir, ConfText: []byte("<ossec_config><cluster><node_type>" + c.role +
			"</node_type><nodes><node>192.0.2.1:2516</node></nodes></cluster></ossec_config>")})
		got := ""
		for _, p := range problems {
			if strings.HasPrefix(p.Path, "cluster.") {
				got += p.Text
			}
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: problems %q, want %q", c.name, got, c.want)
		}
	}
}

func TestCluster_MasterHostPort(t *testing.T) {
	for node, want := range map[string]struct {
		host string
		port int
	}{
		"a.example": {"a.example", 1600}, "a.example:2516": {"a.example", 2516},
		"2001:db8::1": {"2001:db8::1", 1600}, "[2001:db8::1]:2516": {"2001:db8::1", 2516}, "a:0": {"a:0", 1600},
	} {
		c := Cluster{Nodes: []string{node}, Port: 1600}
		if host, port := c.MasterHostPort(); host != want.host || port != want.port {
			t.Errorf("%s: got %s and %d", node, host, port)
		}
	}
}

func TestWithClusterKey(t *testing.T) {
	old, key := strings.Repeat("o", 32), strings.Repeat("n", 32)
	for before, after := range map[string]string{
		"<!-- <key>OLD</key> -->\r\n<cluster><key>OLD</key></cluster>":       "<!-- <key>OLD</key> -->\r\n<cluster><key>NEW</key></cluster>",
		"<cluster><key>OLD</key></cluster><cluster><key>OLD</key></cluster>": "<cluster><key>OLD</key></cluster><cluster><key>NEW</key></cluster>",
		"<!-- <cluster> --><cluster>\n<key></key></cluster>":                 "<!-- <cluster> --><cluster>\n    <key>NEW</key>\n<key></key></cluster>",
		"<cluster><key>OLD</key>":                                            "",
	} {
		fill := strings.NewReplacer("OLD", old, "NEW", key).Replace
		got, err := WithClusterKey([]byte("<ossec_config>"+fill(before)+"</ossec_config>"), Secret(key))
		if (err != nil) != (after == "") || err == nil && string(got) != "<ossec_config>"+fill(after)+"</ossec_config>" {
			t.Errorf("%q: got %q, %v", before, got, err)
		}
	}
}
