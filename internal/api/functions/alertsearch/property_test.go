package alertsearch

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/check"
)

// sample is a random alert, with its values as a plain scan sees them.
type sample struct {
	testAlert
	node   string
	values map[string][]string // by path

	account sampleAccount // besides data.dstuser
}

// sampleAccount is one way in which Windows writes an account.
type sampleAccount struct {
	fields       object
	name, domain string
}

var sampleAccounts = []sampleAccount{
	{object{"user": `CORP\\Ann`}, "ann", "corp"},
	{object{"user": `OTHER\ann`}, "ann", "other"},
	{object{"targetUserName": "ann@corp.example", "targetDomainName": "OTHER"}, "ann", "corp"},
	{object{"subjectUserName": "ANN", "subjectDomainName": "CORP"}, "ann", "corp"},
	{object{"subjectUserName": "ann", "subjectDomainName": "other.example", "targetDomainName": "CORP"}, "ann", "other"},
	{object{"memberName": "CN=Ann,OU=Staff,DC=corp,DC=example"}, "ann", "corp"},
	{object{"memberName": `CN=Doe\\, Jo,CN=Ann,DC=other,DC=example`}, "doe, jo", "other"},
	{object{"subjectUserName": "anne(uid=7)"}, "anne", ""},
	{object{"subjectUserName": "-", "subjectDomainName": "CORP"}, "", ""},
}

var (
	sampleWords = []string{
		"root", "Root", "rooted", "admin", "cmd.exe", "web-1", "web-10", "Жук", "日本語", `C:\\Temp\\x`, `C:\Temp`, `"quoted"`, "a*b", "or", "<b>",
		"failed password", "uid=0", "10.0.0.1", "10.0.0.12", "10.0.1.1:22", "203.0.113.7.", "2001:db8::1", "4625",
	}
	sampleAddresses = []string{"10.0.0.1", "10.0.0.12", "10.0.1.1", "203.0.113.7", "2001:db8::1", "::ffff:10.0.0.9", "-"}
	sampleNetworks  = []string{"10.0.0.0/8", "10.0.0.0/29", "10.0.1.0/24", "203.0.113.7/32", "0.0.0.0/0", "2001:db8::/32"}
)

// raiseSamples writes random alerts to files of three days: a compressed one, a plain one, and
// one that is larger than its index.
func raiseSamples(w *world, perFile int) (all []sample) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(list []string) string { return list[random.IntN(len(list))] }
	for _, n := range w.nodes {
		for daysBack := 2; daysBack >= 0; daysBack-- {
			for i := range perFile {
				a := testAlert{
					name: fmt.Sprint("alert", len(all)), age: time.Duration(daysBack)*day + time.Duration(random.IntN(20))*time.Minute,
					level: random.IntN(16), rule: 100 + random.IntN(4), agent: agent.ID(random.IntN(5)), log: pick(sampleWords) + " " + pick(sampleWords),
				}
				account := sampleAccounts[random.IntN(len(sampleAccounts))]
				data := map[string]any{"port": strconv.Itoa(random.IntN(30)), "tags": []string{pick(sampleWords), pick(sampleWords)}}
				if random.IntN(3) > 0 {
					data["srcip"], data["dstuser"] = pick(sampleAddresses), pick(sampleWords)
				}
				if random.IntN(2) == 0 {
					data["win"] = object{"eventdata": account.fields}
				}
				text, err := json.Marshal(data)
				check.Must(w.t, err)
				a.data = string(text)
				s := sample{testAlert: a, node: n.Name, values: map[string][]string{}}
				if data["win"] != nil {
					s.account = account
				}
				line := strings.Replace(a.line(), `"syslog"`, strconv.Quote(pick(sampleWords)), 1)
				var parsed any
				check.Must(w.t, json.Unmarshal([]byte(line), &parsed))
				flatten(s.values, "", parsed)
				if i == perFile/2 { // white space is quick to read, and ends the block
					line = strings.Repeat(" ", 1<<20) + line
				}
				n.write(daysAgo(daysBack), line)
				all = append(all, s)
			}
		}
		n.compress(daysAgo(2))
		n.index()
	}
	return all
}

func flatten(into map[string][]string, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			flatten(into, strings.TrimPrefix(path+"."+name, "."), member)
		}
	case []any:
		for _, element := range value {
			flatten(into, path, element)
		}
	default:
		into[path] = append(into[path], fmt.Sprint(value))
	}
}

// testQuery is a query, and its meaning without the code under test.
type testQuery struct {
	text    string
	matches func(*sample) bool
}

func (s *sample) any(field string, passes func(string) bool) bool {
	for path, values := range s.values {
		if (path == field || field == "" && path != "timestamp" && path != "id" && path != "rule.firedtimes") && slices.ContainsFunc(values, passes) {
			return true
		}
	}
	return false
}

func drawQuery(t *rapid.T, depth int) testQuery {
	if kind := rapid.IntRange(0, 5).Draw(t, "operator"); depth > 0 && kind < 3 {
		a, b := drawQuery(t, depth-1), drawQuery(t, depth-1)
		return []testQuery{
			{"(" + a.text + " " + b.text + ")", func(s *sample) bool { return a.matches(s) && b.matches(s) }},
			{"(" + a.text + " or " + b.text + ")", func(s *sample) bool { return a.matches(s) || b.matches(s) }},
			{"not " + a.text, func(s *sample) bool { return !a.matches(s) }},
		}[kind]
	}
	word, n := rapid.SampledFrom(sampleWords).Draw(t, "word"), rapid.IntRange(0, 15).Draw(t, "number")
	where := func(text, field string, passes func(string) bool) testQuery {
		return testQuery{text, func(s *sample) bool { return s.any(field, passes) }}
	}
	switch rapid.IntRange(0, 11).Draw(t, "condition") {
	case 0:
		field := rapid.SampledFrom([]string{"data.dstuser", "data.tags", "rule.groups"}).Draw(t, "field")
		return where(alertquery.Term(field, word), field, func(v string) bool { return v == word })
	case 1:
		field := rapid.SampledFrom([]string{"data.port", "rule.level", "agent.id"}).Draw(t, "field")
		return where(fmt.Sprintf("%s:%d..%d", field, n, n+3), field, func(v string) bool { i, _ := strconv.Atoi(v); return n <= i && i <= n+3 })
	case 2:
		network := netip.MustParsePrefix(rapid.SampledFrom(sampleNetworks).Draw(t, "network"))
		return where("data.srcip:"+network.String(), "data.srcip", func(v string) bool { a, _ := netip.ParseAddr(v); return network.Contains(a.Unmap()) })
	case 4, 5:
		return drawAccount(t)
	case 3:
		return rapid.SampledFrom([]testQuery{
			{fmt.Sprint("rule:", 100+n%5), func(s *sample) bool { return s.rule == 100+n%5 }},
			{fmt.Sprint("agent:", n%5), func(s *sample) bool { return int(s.agent) == n%5 }},
			{fmt.Sprintf("agent:web-%03d", n%5), func(s *sample) bool { return int(s.agent) == n%5 }},
			{"group:odd", func(s *sample) bool { return s.agent%2 == 1 }},
			{"node:a", func(s *sample) bool { return s.node == "a" }},
			{"data.srcip:*", func(s *sample) bool { return len(s.values["data.srcip"]) > 0 }},
			{fmt.Sprint("alert", 7*n), func(s *sample) bool { return s.name == fmt.Sprint("alert", 7*n) }},
		}).Draw(t, "fixed")
	}
	return drawText(t, []rune(word), where)
}

func drawAccount(t *rapid.T) testQuery {
	name := rapid.SampledFrom([]string{"ann", "anne", "doe, jo"}).Draw(t, "name")
	domain := rapid.SampledFrom([]string{"", "corp", "other"}).Draw(t, "domain")
	text := name
	if domain != "" {
		text = rapid.SampledFrom([]string{domain + `\` + name, name + "@" + domain + ".example"}).Draw(t, "spelling")
	}
	return testQuery{alertquery.Term("user", strings.ToUpper(text)), func(s *sample) bool {
		return s.account.name == name && (domain == "" || s.account.domain == domain)
	}}
}

// drawText returns a condition on any part of a word, with or without wildcards.
func drawText(t *rapid.T, word []rune, where func(text, field string, passes func(string) bool) testQuery) testQuery {
	if rapid.Bool().Draw(t, "part") {
		start := rapid.IntRange(0, len(word)-1).Draw(t, "start")
		word = word[start:rapid.IntRange(start+1, len(word)).Draw(t, "end")]
	}
	field := rapid.SampledFrom([]string{"", "", "full_log", "data.dstuser", "data.tags", "rule.groups"}).Draw(t, "field")
	const letters = `a-zA-Z0-9\p{Cyrillic}`
	isLetter := regexp.MustCompile(`[` + letters + `]`).MatchString
	edge := func(anchor string, r rune) (wildcard, pattern string) {
		switch isText := field == "" || field == "full_log"; {
		case rapid.IntRange(0, 3).Draw(t, "wildcard") == 0:
			return "*", ""
		case isText && isLetter(string(r)):
			return "", `(` + anchor + `|[^` + letters + `])`
		case isText:
			return "", ""
		}
		return "", anchor
	}
	before, start := edge("^", word[0])
	after, end := edge("$", word[len(word)-1])
	literal := regexp.MustCompile(`(\\\\)+`).ReplaceAllLiteralString(regexp.QuoteMeta(string(word)), `\\+`)
	text := before + alertquery.Quote(string(word)) + after
	return where(strings.TrimPrefix(field+":"+text, ":"), field, regexp.MustCompile(`(?i)`+start+literal+end).MatchString)
}

func TestEveryQueryAgreesWithAPlainScan(t *testing.T) {
	w := newWorld(t, "a", "b")
	all := raiseSamples(w, 30)
	restricted := user(t, `{"rbac_mode":"black","agent:read":{"agent:id:001":"deny"}}`)
	rapid.Check(t, func(t *rapid.T) {
		query, hours := drawQuery(t, 2), rapid.SampledFrom([]int{12, 36, 100}).Draw(t, "hours")
		q := Query{Text: query.text, Since: fmt.Sprint(hours, "h"), Rows: MaxRows, Top: []string{"data.tags"}, Values: MaxValues, Groups: MaxGroups}
		var want []string
		wantTags, wantGroups := map[string]int{}, map[groupKey]int{}
		for i := range all {
			if s := &all[i]; s.agent != 1 && s.age < time.Duration(hours)*time.Hour && query.matches(s) {
				want = append(want, s.name)
				wantGroups[groupKey{Rule: int32(s.rule), Agent: s.agent, Host: hostOf(s.agent, []byte("Web-000"))}]++
				for _, tag := range slices.Compact(slices.Clone(s.values["data.tags"])) {
					wantTags[tag]++
				}
			}
		}
		r := w.ask(restricted, q)
		tags, groups := map[string]int{}, map[groupKey]int{}
		for _, v := range r.Top[0].Values {
			tags[v.Value] = v.Count
		}
		for _, g := range r.Groups {
			groups[g.key()] = g.Count
		}
		sort.Strings(want)
		got := fmt.Sprint(sorted.Strings(slices.Values(names(r))), r.Counts.Total(), tags, groups, r.Complete())
		if want := fmt.Sprint(want, len(want), wantTags, wantGroups, true); got != want {
			t.Fatalf("%s finds\n%s, want\n%s", q.Text, got, want)
		}
		if !slices.IsSortedFunc(r.Rows, func(a, b Row) int { return cmp.Compare(b.Time.UnixMilli(), a.Time.UnixMilli()) }) {
			t.Fatal("the rows aren't in order")
		}
	})
}
