package engine

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/mmdbtest"
)

const geoDatabase = "etc/lists/cities.mmdb"

// geoFiles returns a ruleset whose rule 101 has the condition.
func geoFiles(condition string) map[string]string {
	count := ""
	if strings.Contains(condition, "same_") || strings.Contains(condition, "different_") {
		count, condition = `frequency="2"`, "<if_matched_sid>100</if_matched_sid>"+condition
	} else {
		condition += "<if_sid>100</if_sid>"
	}
	return map[string]string{
		"etc/decoders/d.xml": `<decoder name="p"><program_name>p</program_name></decoder>
			<decoder name="trip"><prematch>^trip</prematch><regex> (\S+) (\S+)</regex><order>srcip,dstip</order></decoder>`,
		"etc/rules/r.xml": `<group name="g,"><rule id="1" level="0" noalert="1"><category>syslog</category><description>all</description></rule>
			<rule id="100" level="3"><decoded_as>trip</decoded_as><description>-</description></rule>
			<rule id="101" level="9" ` + count + `>` + condition + `<description>$(srcgeoip.country)</description></rule></group>`,
		"etc/lists/countries": "US:\n",
		geoDatabase: string(mmdbtest.Build(map[string]mmdbtest.Record{
			"192.0.2.1/32": mmdbtest.City("BE", "Brussels", "Ixelles"),
			"192.0.2.2/32": mmdbtest.City("BE", "Flanders", "Ghent"),
			"192.0.2.3/32": mmdbtest.City("US", "", ""),
		})),
	}
}

func TestGeoIP_Conditions(t *testing.T) {
	for _, test := range []struct{ condition, sources, want string }{ // 192.0.2.9 has no place
		{`<srcgeoip>^BE / Flanders$|^US$</srcgeoip>`, "1239", "- BE US -"},
		{`<srcgeoip negate="yes">^BE</srcgeoip>`, "139", "- US -"},
		{`<dstgeoip type="pcre2">^US$</dstgeoip>`, "1", "BE"},
		{`<field name="srcgeoip.city">Ghent</field>`, "123", "- BE -"},
		{`<list field="srcgeoip.country" lookup="not_match_key">etc/lists/countries</list>`, "139", "BE - -"},
		{`<same_srcgeoip/>`, "99121", "- - - - BE"},
		{`<same_dstgeoip/>`, "12", "- BE"},
		{`<different_srcgeoip/>`, "991192", "- - - - - BE"},
		{`<different_dstgeoip/>`, "13", "- -"},
		{`<different_field>srcgeoip.country</different_field>`, "1293", "- - - US"},
	} {
		w := session(t, load(t, geoFiles(test.condition), testSettings("countries")))
		var got []string
		for _, source := range test.sources {
			_, v := process(t, w, answer{Location: "l", Event: fmt.Sprintf("trip 192.0.2.%c 192.0.2.3", source)})
			got = append(got, v.Description)
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %v, want %s", test.condition, got, test.want)
		}
	}
}

func TestGeoIP_NamesLacks(t *testing.T) {
	home := newHome(t, geoFiles(`<field name="srcgeoip.asn">^64500$</field>`))
	expect := func(want string, locates bool) *ruleset.Ruleset {
		t.Helper()
		rules, problems, err := ruleset.Load(home, testSettings())
		if err != nil || !strings.Contains(fmt.Sprint(problems), want) || (rules.GeoIP.Locate("192.0.2.1") != nil) != locates {
			t.Fatalf("got %v, %v; want %q", problems, err, want)
		}
		return rules
	}
	inUse := expect("Rule 101 never fires: srcgeoip.asn needs a GeoIP database of autonomous systems", true)
	file := filepath.Join(home, geoDatabase)
	mustSucceed(t, os.Truncate(file, 100))
	expect("stays in use until the node stops: the file is cut off", true)
	mustSucceed(t, os.Truncate(file, 257<<20))
	expect("larger than 256 MiB", true)
	mustSucceed(t, os.Rename(file, file+".mmdb"))
	expect("The GeoIP database can't be loaded", false)
	runtime.KeepAlive(inUse)
}
