package config

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/credential"
	"testudo/internal/platform/lazyregexp"
)

// Indexer says what the node sends to OpenSearch (docs/opensearch.md). It is the "indexer"
// section of testudo.yaml, with defaults from <indexer> in ossec.conf.
type Indexer struct {
	Alerts, Archives, Inventory bool
	Enabled                     bool // ossec.conf has an enabled <indexer>, so its operator expects alerts there

	Period     string   // the time that one index covers: "day", "week" or "month"
	SuffixFrom string   // "", SuffixFromGroup, or SuffixFromLabel and a label's key
	Suffixes   []string // the groups or values of the label that get their own indices
	GeoIP      bool

	Client IndexerClient

	inventoryImplied bool // Inventory comes from <indexer>
}

// IndexerClient can be converted to opensearch.Options. Its paths are resolved.
type IndexerClient struct {
	Hosts            []string
	Username         string
	PasswordFile     string
	PasswordVariable string
	TLS              credential.TLS
}

// Files returns the paths of the client's credentials. Some may be empty.
func (c *IndexerClient) Files() []string { return append(c.TLS.Files(), c.PasswordFile) }

// Values of Indexer.SuffixFrom.
const (
	SuffixFromGroup = "group"
	SuffixFromLabel = "label:"
)

// IndexesFindings reports whether the node fills the index of vulnerabilities while it scans.
func (c *Config) IndexesFindings() bool {
	return c.Vulnerabilities.Index && len(c.Indexer.Client.Hosts) > 0
}

// UsesIndexer reports whether the settings make the node send anything to the indexer. It can't know of
// scans that only an import has turned on.
func (c *Config) UsesIndexer() bool {
	return c.Indexer.IsUsed() || c.IndexesFindings() && c.Vulnerabilities.Enabled == "true"
}

// IsUsed reports whether the node sends alerts, archives or the inventory to the indexer.
func (i *Indexer) IsUsed() bool { return i.Alerts || i.Archives || i.Inventory }

func defaultIndexer() Indexer {
	return Indexer{Period: "day", GeoIP: true, Client: IndexerClient{PasswordVariable: "INDEXER_PASSWORD"}}
}

func indexerFields() []field {
	setting := func(name, doc string, check func(string) error, at func(i *Indexer) any) field {
		return field{path: "indexer." + name, doc: doc, check: check, at: func(c *Config) any { return at(&c.Indexer) }}
	}
	return []field{
		setting("hosts", "The nodes of one OpenSearch cluster, such as [https://idx1:9200]. They are used in turn. "+
			"The default is the hosts of <indexer> in ossec.conf.",
			checkIndexerHost, func(i *Indexer) any { return &i.Client.Hosts }),
		setting("alerts", "Send alerts to the indexer. Stop Filebeat first, or each alert arrives twice.",
			nil, func(i *Indexer) any { return &i.Alerts }),
		setting("archives", "Send archives.json too, which <logall_json> turns on.", nil, func(i *Indexer) any { return &i.Archives }),
		setting("inventory", "Keep the agents' inventory in the indexer. The default is true if <indexer> is enabled.",
			nil, func(i *Indexer) any { return &i.Inventory }),
		setting("username", "The user at the indexer. The default is $INDEXER_USERNAME.", anyText, func(i *Indexer) any { return &i.Client.Username }),
		setting("password_file", "A file whose first line is the user's password. Without it, $INDEXER_PASSWORD is used.",
			anyText, func(i *Indexer) any { return &i.Client.PasswordFile }),
		setting("ca_files", "PEM files with the certificate authorities of the indexer. The default is those of <indexer>, or else the system's.",
			anyText, func(i *Indexer) any { return &i.Client.TLS.CAFiles }),
		setting("certificate", "A client certificate. The default is that of <indexer>.", anyText, func(i *Indexer) any { return &i.Client.TLS.Certificate }),
		setting("key", "The key of the client certificate. The default is that of <indexer>.", anyText, func(i *Indexer) any { return &i.Client.TLS.Key }),
		setting("period", "The time that one index covers: day, week or month.", oneOf("day", "week", "month"), func(i *Indexer) any { return &i.Period }),
		setting("suffix_from", "Give agents their own indices by \"group\", or by a label, as in \"label:customer\".",
			checkSuffixFrom, func(i *Indexer) any { return &i.SuffixFrom }),
		setting("suffixes", "The groups, or values of the label, that get their own indices.", checkSuffix, func(i *Indexer) any { return &i.Suffixes }),
		setting("geoip", "Let the indexer add GeoLocation to alerts with a public address.", nil, func(i *Indexer) any { return &i.GeoIP }),
	}
}

func checkIndexerHost(text string) error {
	if strings.Contains(text, "@") { // don't quote the text
		return errors.New("a host must not contain a login; use indexer.username and indexer.password_file")
	}
	u, err := url.Parse(text)
	if err != nil || !strings.HasPrefix(text, "http://") && !strings.HasPrefix(text, "https://") || !plausibleHost(u.Hostname()) || strings.ContainsAny(text, "?#") {
		return fmt.Errorf("%.64q is not a URL such as https://idx1:9200", text)
	}
	return nil
}

func checkSuffixFrom(text string) error {
	if key, isLabel := strings.CutPrefix(text, SuffixFromLabel); text != "" && text != SuffixFromGroup && (!isLabel || key == "") {
		return fmt.Errorf("%.64q is neither group nor a label such as label:customer", text)
	}
	return nil
}

var notInSuffix = lazyregexp.New(`[^a-z0-9]+`)

// IndexSuffix reduces a group or a label's value to the characters of an index's name.
func IndexSuffix(value string) string {
	return strings.Trim(notInSuffix.ReplaceAllString(strings.ToLower(value), "-"), "-")
}

func checkSuffix(text string) error {
	if suffix := IndexSuffix(text); suffix == "" || len(suffix) > 128 {
		return fmt.Errorf("%.64q must have 1 to 128 characters, with an ASCII letter or digit among them", text)
	}
	return nil
}

// handlesInventory reports whether the agents' inventory passes only through the node. Wazuh's
// daemons would hand it to wazuh-modulesd, which writes the same indices.
func (c *Config) handlesInventory() bool {
	return c.Runs(ListenerService) && c.Runs(AnalysisService) && c.Runs(AgentDBService)
}

// indexer takes the settings that testudo.yaml doesn't have from the last <indexer> section.
func (d *daemonReader) indexer(sections []*ossecxml.Element) {
	if len(sections) == 0 {
		return
	}
	c, section := d.config, sections[len(sections)-1]
	c.Indexer.Enabled = childText(section, "enabled") == "yes"
	if c.handlesInventory() && d.takes("indexer.inventory", section.Child("enabled")) {
		c.Indexer.Inventory, c.Indexer.inventoryImplied = c.Indexer.Enabled, true
	}
	mayTakeFindings := c.Indexer.Enabled && c.handlesInventory() && c.Vulnerabilities.Index
	if !c.Indexer.IsUsed() && !mayTakeFindings {
		return
	}
	d.dropDemand("indexer")
	client := &c.Indexer.Client
	if hosts := section.Child("hosts"); d.takes("indexer.hosts", hosts) {
		for _, host := range hosts.Children {
			if err := checkIndexerHost(strings.TrimSpace(host.Text)); err != nil {
				d.warnf(host.Line, "indexer.hosts", "%s; the host is ignored", err)
			} else {
				client.Hosts = append(client.Hosts, strings.TrimSpace(host.Text))
			}
		}
	}
	ssl := section.Child("ssl")
	if ssl == nil {
		return
	}
	if authorities := ssl.Child("certificate_authorities"); d.takes("indexer.ca_files", authorities) {
		for _, ca := range authorities.Children {
			client.TLS.CAFiles = append(client.TLS.CAFiles, strings.TrimSpace(ca.Text))
		}
	}
	if c.IsBuiltIn("indexer.key") && d.takes("indexer.certificate", ssl.Child("certificate")) && d.takes("indexer.key", ssl.Child("key")) {
		client.TLS.Certificate, client.TLS.Key = childText(ssl, "certificate"), childText(ssl, "key")
	}
}

// Abs resolves a path in a setting against the home. An empty path stays empty.
func (c *Config) Abs(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(c.Home, path)
}

// finishIndexer resolves the paths and the user name, and checks the settings for
// conflicts. Its problems are warnings, because alerts wait until they are mended.
func (c *Config) finishIndexer() (problems []Problem) {
	i, client := &c.Indexer, &c.Indexer.Client
	if client.Username == "" {
		client.Username = os.Getenv("INDEXER_USERNAME")
	}
	client.PasswordFile, client.TLS.Certificate, client.TLS.Key = c.Abs(client.PasswordFile), c.Abs(client.TLS.Certificate), c.Abs(client.TLS.Key)
	for n, path := range client.TLS.CAFiles {
		client.TLS.CAFiles[n] = c.Abs(path)
	}
	if !c.UsesIndexer() {
		r, line := c.place(0, "indexer.hosts")
		if len(client.Hosts) > 0 && !i.Enabled {
			r.warnf(line, "indexer.alerts",
				"isn't true, so indexer.hosts has no effect on alerts; set it to true, or remove the hosts")
		}
		return r.problems
	}
	warnIf := func(holds bool, name, text string) {
		if holds {
			r, line := c.place(0, "indexer."+name, "indexer.suffix_from", "indexer.suffixes", "indexer.alerts", "indexer.archives", "indexer.inventory")
			r.warnf(line, "indexer."+name, "%s", text)
			problems = append(problems, r.problems...)
		}
	}
	analyses := c.Runs(AnalysisService)
	warnIf(len(client.Hosts) == 0, "hosts", "is missing, so nothing reaches the indexer; name its nodes, such as [https://idx1:9200]")
	warnIf(client.Username != "" && slices.ContainsFunc(client.Hosts, isPlainRemote), "hosts", "the password is sent unencrypted; use https")
	warnIf(i.Alerts && analyses && !c.Analysis.JSONAlerts, "alerts", needsJSON)
	warnIf(i.Archives && analyses && !c.Analysis.JSONArchives, "archives", "needs archives.json; set <logall_json> to yes")
	warnIf((i.SuffixFrom == "") != (len(i.Suffixes) == 0), "suffixes", "suffix_from and suffixes have an effect only together; set both or neither")
	warnIf(i.SuffixFrom == SuffixFromGroup && !analyses, "suffix_from", "wazuh-analysisd doesn't name an agent's groups in its alerts; use a label")
	seen := map[string]string{}
	for _, value := range i.Suffixes {
		other, shares := seen[IndexSuffix(value)]
		warnIf(shares, "suffixes", fmt.Sprintf("%.64q and %.64q share their indices; rename one", other, value))
		seen[IndexSuffix(value)] = value
	}
	return problems
}

// isPlainRemote reports whether requests to a URL leave the machine unencrypted.
func isPlainRemote(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Scheme != "http" {
		return false
	}
	address, _ := netip.ParseAddr(u.Hostname()) // a name isn't a loopback address
	return !address.IsLoopback() && u.Hostname() != "localhost"
}
