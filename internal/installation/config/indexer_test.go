package config

import (
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/credential"
)

const indexerSection = `<indexer><enabled>yes</enabled><hosts><host>https://a:9200</host><host> https://b:9200 </host></hosts>
<ssl><certificate_authorities><ca>/ca1</ca><ca>etc/ca2</ca></certificate_authorities><certificate>/cert</certificate><key>/key</key></ssl></indexer>`

func loadIndexer(t *testing.T, sections, settings string) (*Config, string) {
	c, problems := Load(LoadOptions{Home: writeHome(t, map[string]string{ConfPath: confWithSections(sections), layout.Settings: settings})})
	var texts []string
	for _, p := range problems {
		texts = append(texts, p.String())
	}
	return c, strings.Join(texts, "\n")
}

func TestIndexer_DefaultsComeFromTheSection(t *testing.T) {
	t.Setenv("INDEXER_USERNAME", "node")
	c, problems := loadIndexer(t, indexerSection, "")
	want := IndexerClient{
		Hosts: []string{"https://a:9200", "https://b:9200"}, Username: "node", PasswordVariable: "INDEXER_PASSWORD",
		TLS: credential.TLS{CAFiles: []string{"/ca1", filepath.Join(c.Home, "etc/ca2")}, Certificate: "/cert", Key: "/key"},
	}
	if i := c.Indexer; i.Alerts || !i.Inventory || !reflect.DeepEqual(i.Client, want) || problems != "" {
		t.Errorf("%+v\n%s", i, problems)
	}
	c, problems = loadIndexer(t, indexerSection, "indexer: {alerts: true, inventory: false, hosts: 'https://c', ca_files: [], certificate: '', username: own, password_file: etc/p}")
	want = IndexerClient{Hosts: []string{"https://c"}, Username: "own", PasswordFile: filepath.Join(c.Home, "etc/p"), PasswordVariable: "INDEXER_PASSWORD"}
	if i := c.Indexer; !i.Alerts || i.Inventory || !reflect.DeepEqual(i.Client, want) || problems != "" {
		t.Errorf("%+v\n%s", i, problems)
	}
}

func TestIndexer_ImpliedInventoryEndsWithAService(t *testing.T) {
	implied, _ := loadIndexer(t, indexerSection, "")
	asked, _ := loadIndexer(t, indexerSection, "indexer: {inventory: true}")
	for s, want := range map[Service]bool{ListenerService: false, AnalysisService: false, AgentDBService: false, ExecService: true} {
		if got := implied.WithExternal(s).Indexer.Inventory; got != want || !asked.WithExternal(s).Indexer.Inventory {
			t.Errorf("without %s: implied %v, want %v; a setting must stay", s.Setting(), got, want)
		}
	}
}

func TestIndexer_Problems(t *testing.T) {
	const on = "alerts: true, hosts: ['https://a'], "
	for settings, want := range map[string]string{
		"alerts: true":                                      "indexer.hosts: is missing",
		"hosts: ['https://a']":                              "indexer.hosts has no effect",
		"hosts: ['a:9200']":                                 "not a URL such as",
		"hosts: ['https://admin:hunter2@a']":                "must not contain a login",
		"alerts: true, hosts: ['http://a'], username: u":    "sent unencrypted",
		on + "archives: true":                               "<logall_json>",
		on + "period: year":                                 "not day, week or month",
		on + "suffix_from: 'label:'":                        "neither group nor a label",
		on + "suffix_from: group":                           "set both or neither",
		on + "suffix_from: group, suffixes: ['ü']":          "an ASCII letter or digit",
		on + "suffix_from: group, suffixes: ['a b', 'A_B']": "share their indices",
	} {
		if _, got := loadIndexer(t, "", "indexer: {"+settings+"}"); !strings.Contains(got, want) || !strings.Contains(got, "testudo.yaml:1") || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %q, want %q", settings, got, want)
		}
	}
}

func TestIndexer_TakesFindings(t *testing.T) {
	const off = "<vulnerability-detection><index-status>no</index-status></vulnerability-detection>"
	for _, c := range []struct {
		sections, settings string
		want               bool
	}{
		{"", "", false},
		{"", "indexer: {hosts: ['https://a']}", true},
		{indexerSection, "indexer: {inventory: false}", true},
		{indexerSection + off, "", false},
	} {
		if got, _ := loadIndexer(t, c.sections, c.settings); got.IndexesFindings() != c.want {
			t.Errorf("%+v: %+v", c, got.Indexer)
		}
	}
}

func TestIndexer_IsCheckedIfItTakesOnlyFindings(t *testing.T) {
	const scans = "\nvulnerabilities: {enabled: true}"
	if c, got := loadIndexer(t, "", "indexer: {hosts: ['http://a'], username: u}"+scans); !c.UsesIndexer() || !strings.Contains(got, "sent unencrypted") {
		t.Errorf("with a plain connection: %q", got)
	}
	if _, got := loadIndexer(t, indexerSection, "indexer: {inventory: false}"+scans); strings.Contains(got, "no effect") {
		t.Errorf("with <indexer>: %q", got)
	}
}
