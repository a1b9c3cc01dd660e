package silencedraft

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/platform/jsontext"
)

const filterForm = `title: %s
filter:
  rules: [%s]
  silenced:
%s  condition: silenced
`

// filterFile names the file after its effect, so that the same filter isn't saved twice.
func (x *Silence) filterFile(title, conditions string) File {
	rules := strings.Join(x.filtered, ", ")
	sum := sha256.Sum256([]byte(rules + conditions))
	return File{fmt.Sprintf("%s%d_%x.yml", filePrefix, x.cause.Rule.ID, sum[:6]), fmt.Sprintf(filterForm, quoteYAML(title), rules, conditions)}
}

// prepareFilter finds the detections to filter. A filter can't name a correlation, so it names
// those detections below it that match the event.
func (x *Silence) prepareFilter() error {
	c := x.cause
	x.Counts = c.Sigma.Correlation != nil
	names := make([]string, 0, 2*len(c.Fields))
	for _, f := range c.Fields {
		names = append(names, sigmaNames(f)...)
	}
	var seen [][]event.DynamicField // by each of the detections
	for _, link := range c.Chain {
		r := x.rules.Sigma.Find(strconv.Itoa(link.ID))
		values, matches := x.rules.Sigma.Values(c.Event, r, names)
		if !matches {
			continue
		}
		reference := cmp.Or(r.Sigma.UUID, r.Name)
		if reference == "" {
			return fmt.Errorf("a filter can't name the rule in %s:%d; give it an 'id'", r.File, r.Line)
		}
		x.filtered = append(x.filtered, quoteYAML(reference))
		seen = append(seen, values)
		x.affectSigma(r)
	}
	if c.Event.AgentID != event.NodeID {
		x.Values = append(x.Values, Value{
			Key: "agent", Text: c.Agent.Name, Query: alertquery.Term(alertquery.AgentID, c.Agent.ID), condition: test("_agent", c.Agent.ID),
		})
	} else {
		v := locationValue(c.Recorded)
		v.condition = test("_agent", event.NodeID) + test("_location", c.Location)
		x.Values = append(x.Values, v)
	}
	if v, hasHost := hostValue(c.Recorded, c.Event); hasHost {
		v.condition = test("_host", v.Text)
		if isInHostname(v, c.Event) {
			v.condition = test("_hostname", v.Text)
		}
		x.Values = append(x.Values, v)
	}
	used := map[string]bool{} // a key may occur only once in a selection
	for _, f := range c.Fields {
		if strings.HasPrefix(f.Name, "sigma.") {
			continue
		}
		v := fieldValue(f)
		if v.Unusable == "" {
			v.condition, v.Unusable = filterCondition(f, seen, used)
		}
		x.Values = append(x.Values, v)
	}
	return nil
}

// affectSigma adds a filtered rule and the correlations above it.
func (x *Silence) affectSigma(r *sigma.Rule) {
	if !r.NoLog {
		x.affect(&r.Rule, r.File)
	}
	for _, feed := range r.Feeds {
		x.affectSigma(feed.To)
	}
}

// sigmaNames returns the names under which a Sigma rule may see a field of an alert.
func sigmaNames(f explain.Field) []string {
	last := f.Name[strings.LastIndexByte(f.Name, '.')+1:]
	switch {
	case !plainName.MatchString(f.Name) || !plainName.MatchString(last):
		return nil
	case isWindows(f):
		return []string{strings.ToUpper(last[:1]) + last[1:]}
	}
	return []string{f.Name, last}
}

func isWindows(f explain.Field) bool { return strings.HasPrefix(f.Name, "win.") }

// filterCondition returns the line that tests a field for its value, or why there is none. All the
// detections must see the value under the same name.
func filterCondition(f explain.Field, seen [][]event.DynamicField, used map[string]bool) (condition, unusable string) {
	value := f.Value
	if !isWindows(f) && escapedByte.MatchString(value) {
		return "", "it may have bytes that aren't UTF-8"
	}
	if plain, rest := jsontext.Unescape(nil, value); isWindows(f) && rest == "" && !strings.HasPrefix(f.Name, "win.system.") {
		value = html.UnescapeString(string(plain)) // alerts keep the escapes of JSON and XML
	}
	for _, name := range sigmaNames(f) {
		lacks := func(values []event.DynamicField) bool {
			return !slices.Contains(values, event.DynamicField{Name: name, Value: value})
		}
		if used[strings.ToLower(name)] || slices.ContainsFunc(seen, lacks) {
			continue
		}
		used[strings.ToLower(name)] = true
		if isWindows(f) { // alerts leave out the blanks at the end of a value, but Sigma rules see them
			return fmt.Sprintf("    %s|re: %s\n", name, quoteYAML("^"+regexp.QuoteMeta(value)+` *\z`)), ""
		}
		return test(name, value), ""
	}
	return "", "the Sigma rule doesn't see it"
}

var wildcards = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`)

func test(field, value string) string {
	return fmt.Sprintf("    %s|cased: %s\n", field, quoteYAML(wildcards.Replace(value)))
}

// quoteYAML returns a scalar on one line. YAML's double quotes take the escapes that Go writes.
func quoteYAML(text string) string {
	if strings.IndexFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) >= 0 {
		return strconv.Quote(text)
	}
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}
