package ruletest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/analysis/rules/geoip"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/mmdbtest"
	"testudo/internal/testkit/need"
)

func TestRun_WazuhGeoIP(t *testing.T) {
	names, err := filepath.Glob(filepath.Join(need.GeoIPRuleTests.Require(t), "*"))
	check.Must(t, err)
	database, err := geoip.Parse(mmdbtest.Build(map[string]mmdbtest.Record{
		"8.8.8.0/24": mmdbtest.City("US", "", ""), "200.16.16.0/24": mmdbtest.City("AR", "", ""),
		"194.69.224.0/24": mmdbtest.City("ES", "", ""), "41.78.120.0/24": mmdbtest.City("CF", "Haut-Mbomou", ""),
		"2.136.147.0/24": mmdbtest.City("ES", "Madrid", ""), "2.136.14.0/24": mmdbtest.City("ES", "Galicia", ""),
		"94.80.188.0/24": mmdbtest.City("IT", "", ""),
	}))
	check.Must(t, err)
	source := ruleset.Source{
		Decoders: []ruleset.File{{Text: []byte(testDecoders)}}, Rules: []ruleset.File{{Text: []byte(testRules)}},
		GeoIP: []ruleset.GeoIPFile{{Database: database}},
	}
	var cases []Case
	for _, name := range names {
		text, err := os.ReadFile(name)
		check.Must(t, err)
		file := ruleset.File{Name: name, Text: text}
		switch {
		case strings.HasSuffix(name, "decoders.xml"):
			source.Decoders = append(source.Decoders, file)
		case strings.HasSuffix(name, "rules.xml"):
			source.Rules = append(source.Rules, file)
		default:
			parsed, _ := Parse(name, file.Text) // the number of results shows a mistake
			cases = append(cases, parsed...)
		}
	}
	rules, _, err := source.Compile()
	check.Must(t, err)
	o := Options{
		Settings:    &config.Default("").Analysis,
		NewDatabase: func() Database { return new(agenttable.Memory) },
	}
	results, err := Run(t.Context(), rules, o, cases)
	if err != nil || len(results) != 18 {
		t.Fatalf("got %d results, %v", len(results), err)
	}
	for _, r := range results {
		if r.Status != Passed && !strings.Contains(r.Name, "groip_3") { // these two expect nothing, and are skipped
			t.Errorf("%+v", r)
		}
	}
}
