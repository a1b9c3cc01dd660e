package rule

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/platform/jsontext"
)

// Config returns the rules in the format of Wazuh's getconfig reply, ready for
// encoding/json. The parameter "numbers" maps decoder names to their ids.
func (t *Tree) Config(numbers map[string]int) []any { return configs(t.configuredRoots(), numbers) }

// object is the JSON object of one rule.
type object struct{ jsontext.Object }

func configs(nodes []*Node, numbers map[string]int) []any {
	all := make([]any, len(nodes))
	for i, n := range nodes {
		o := new(object)
		if len(n.Children) > 0 {
			o.Add("children", configs(n.Children, numbers))
		}
		o.addRule(n.Rule, numbers)
		all[i] = o
	}
	return all
}

// addRule adds the settings of rule r to the JSON object.
func (o *object) addRule(r *Rule, numbers map[string]int) {
	w := r.written
	frequency, decoder := w.frequency, 0
	if r.Context {
		frequency = r.Frequency
	}
	for _, c := range r.Conditions {
		if c.Test == DecodedAs {
			decoder = numbers[c.Text]
		}
	}
	o.Add("sigid", r.ID)
	o.Add("level", r.Level)
	o.Add("maxsize", w.maxSize)
	o.Add("frequency", frequency)
	o.Add("timeframe", r.Timeframe)
	o.Add("ignore_time", r.Ignore)
	o.Add("decoded_as", decoder)
	o.Add("if_matched_sid", w.matchedSID)
	o.Add("group", r.Groups)
	o.addPatterns(w)
	o.Add("comment", r.Description)
	if r.Info != nil {
		o.Add("info", *r.Info)
	}
	if r.CVE != nil {
		o.Add("cve", *r.CVE)
	}
	for _, relation := range []struct {
		name string
		text *string
	}{{"if_sid", w.ifSID}, {"if_matched_regex", w.matchedRegex}, {"if_matched_group", w.matchedGroup}} {
		if relation.text != nil {
			o.Add(relation.name, *relation.text)
		}
	}
	o.Add("rule_file", r.File)
	o.Add("category", r.Category)
	o.addFields(w)
	o.addAddresses("srcip", w.srcIP)
	o.addAddresses("dstip", w.dstIP)
	o.addCompared("same_", w.same, w.sameFields)
	o.addCompared("different_", w.different, w.differentFields)
}

// shownPatterns lists the pattern elements in the order in which getconfig shows them.
var shownPatterns = []string{
	"regex", "match", "srcgeoip", "dstgeoip", "srcport", "dstport", "user", "url", "id", "system_name", "protocol",
	"data", "status", "hostname", "program_name", "extra_data", "location", "action",
}

func (o *object) addPatterns(w *written) {
	for _, name := range shownPatterns {
		for _, t := range w.texts {
			if t.name != name {
				continue
			}
			p := new(jsontext.Object)
			p.Add("pattern", *t.text)
			if t.plain {
				p.Add("type", "string")
			} else if name != "match" {
				p.Add("type", t.language.String())
			}
			p.Add("negate", t.negate)
			o.Add(name, p)
		}
	}
}

func (o *object) addFields(w *written) {
	fields := make([]any, 0, len(w.fields))
	for _, f := range w.fields {
		field := new(jsontext.Object)
		field.Add("name", f.name)
		field.Add("pattern", f.pattern.String())
		field.Add("type", f.pattern.Language().String())
		field.Add("negate", f.negate)
		fields = append(fields, field)
	}
	if len(fields) > 0 {
		o.Add("field", fields)
	}
}

func (o *object) addAddresses(name string, a addresses) {
	if len(a.texts) == 0 {
		return
	}
	list := make([]any, len(a.texts))
	for i, text := range a.texts {
		address := new(jsontext.Object)
		address.Add("ip", shownAddress(text))
		address.Add("negate", a.negate)
		list[i] = address
	}
	o.Add(name, list)
}

// shownAddress formats an address as in Wazuh's getconfig reply, where IPv6 addresses
// aren't abbreviated.
func shownAddress(text string) string {
	text = match.StripIPv4Mapping(strings.TrimPrefix(text, "!"))
	address, length, _ := strings.Cut(text, "/")
	ip, err := netip.ParseAddr(address)
	if err != nil || ip.Is4() {
		return text
	}
	var parts [8]string
	bytes := ip.As16()
	for i := range parts {
		parts[i] = fmt.Sprintf("%02X%02X", bytes[2*i], bytes[2*i+1])
	}
	text = strings.Join(parts[:], ":")
	if bits, _ := strconv.Atoi(length); bits > 0 {
		text += "/" + strconv.Itoa(bits)
	}
	return text
}

// shownComparisons lists the fields of same_* and different_* elements in the order in
// which getconfig shows them.
var shownComparisons = []struct {
	subject Subject
	name    string
}{
	{Subject(event.SrcIP), "srcip"}, {Subject(event.ID), "id"}, {Subject(event.DstIP), "dstip"},
	{Subject(event.SrcPort), "srcport"}, {Subject(event.DstPort), "dstport"}, {Subject(event.SrcUser), "srcuser"},
	{Subject(event.DstUser), "user"}, {Subject(event.Protocol), "protocol"}, {Subject(event.Action), "action"},
	{Subject(event.URL), "url"}, {Subject(event.Data), "data"}, {Subject(event.ExtraData), "extra_data"},
	{Subject(event.Status), "status"}, {Subject(event.SystemName), "system_name"}, {SrcGeoIP, "srcgeoip"},
	{DstGeoIP, "dstgeoip"}, {Location, "location"},
}

// addCompared adds the fields that a frequency rule compares.
func (o *object) addCompared(how string, subjects []Subject, dynamic []string) {
	if dynamic != nil {
		o.Add(how+"field", dynamic)
	}
	for _, shown := range shownComparisons {
		if slices.Contains(subjects, shown.subject) {
			o.Add(how+shown.name, "")
		}
	}
}
