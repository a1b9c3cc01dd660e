package sigma

import (
	"cmp"
	_ "embed"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Logsource says for which logs a rule is written. Its parts are in lower case, and may be empty.
type Logsource struct {
	Product, Category, Service string
	Taxonomy                   string // "" for Sigma's own names of fields
}

func logsourceOf(n *yaml.Node, taxonomy string) Logsource {
	part := func(name string) string { return strings.ToLower(textOf(n, name)) }
	if taxonomy = strings.ToLower(taxonomy); taxonomy == "sigma" {
		taxonomy = ""
	}
	return Logsource{part("product"), part("category"), part("service"), taxonomy}
}

// String returns the logsource as a mapping file has it.
func (s Logsource) String() string {
	var parts []string
	for _, part := range [][2]string{{"product", s.Product}, {"category", s.Category}, {"service", s.Service}, {"taxonomy", s.Taxonomy}} {
		if part[1] != "" {
			parts = append(parts, part[0]+": "+part[1])
		}
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// covers reports whether s equals other in all parts that aren't "*".
func (s Logsource) covers(other Logsource) bool {
	fits := func(mine, its string) bool { return mine == its || mine == "*" }
	return fits(s.Product, other.Product) && fits(s.Category, other.Category) && fits(s.Service, other.Service) && fits(s.Taxonomy, other.Taxonomy)
}

// orAny returns s with "*" in place of its empty parts.
func (s Logsource) orAny() Logsource {
	return Logsource{cmp.Or(s.Product, "*"), cmp.Or(s.Category, "*"), cmp.Or(s.Service, "*"), cmp.Or(s.Taxonomy, "*")}
}

// source is an entry of a mapping file.
type source struct {
	logsources []Logsource
	format     format
	when       *node               // selects the records; it sees their own names
	roots      []string            // prefixes of the record's names, in the order in which they are tried
	fields     map[string][]string // the record's names for a field, by the field's nameKey

	groups []*group
	names  [][]int32 // by field: the record's names to try, in order; nil for the field's own name
}

//go:embed sources.yml
var builtInText []byte

var builtInSources = File{Name: "built-in sources", Text: builtInText}

// commonFields has the fields that all sources map unless they do it themselves.
var commonFields = map[string][]string{
	"computername": {"ComputerName", "Computer", "_hostname"},
	"computer":     {"Computer", "_hostname"},
	"eventlog":     {"EventLog", "_channel"},
}

func (l *loader) addSources(d *document) error {
	for _, entry := range items(member(d.Node, "sources")) {
		if err := l.addSource(entry); err != nil {
			l.leaveOut(d, err)
		}
	}
	return nil
}

func (l *loader) addSource(entry *yaml.Node) (err error) {
	if err := checkKeys(entry, "a source", "logsource", "format", "when", "root", "fields"); err != nil {
		return err
	}
	s := &source{format: format(slices.Index(formatNames[:], textOf(entry, "format"))), roots: textsOf(entry, "root"), fields: map[string][]string{}}
	for _, logsource := range items(member(entry, "logsource")) {
		if err := checkKeys(logsource, "'logsource'", "product", "category", "service", "taxonomy"); err != nil {
			return err
		}
		s.logsources = append(s.logsources, logsourceOf(logsource, textOf(logsource, "taxonomy")))
	}
	when := member(entry, "when")
	switch {
	case s.logsources == nil:
		return mistake(entry, "a source needs a 'logsource'")
	case s.format < 0:
		return mistake(cmp.Or(member(entry, "format"), entry), "a source needs a 'format': one of %s", strings.Join(formatNames[:], ", "))
	case when == nil:
		s.when = &node{op: opAnd}
	default:
		if s.when, err = l.selection(when); err != nil {
			return err
		}
	}
	if fields := member(entry, "fields"); fields != nil {
		if err := checkKeys(fields, "'fields'"); err != nil {
			return err
		}
		for key, value := range pairs(fields) {
			eventNames := textsIn(value)
			s.fields[nameKey(key.Value)] = eventNames
			if eventNames == nil {
				return mistake(value, "the field %.64q needs a name in the event, or a list of names", key.Value)
			}
		}
	}
	l.mappings = append(l.mappings, s)
	return nil
}

// group returns the group for a logsource, or nil if no source delivers it.
func (l *loader) group(logsource Logsource) *group {
	if g := l.groups[logsource]; g != nil {
		return g
	}
	g := new(group)
	for _, s := range l.mappings {
		if slices.ContainsFunc(s.logsources, func(mine Logsource) bool { return mine.covers(logsource) }) {
			s.groups, l.groups[logsource] = append(s.groups, g), g
		}
	}
	return l.groups[logsource]
}

// bindSources tells each source that has rules where its records have the rules' fields.
func (l *loader) bindSources() {
	fields := slices.Clone(l.names.keys)
	plain := l.bind(&source{}, fields)
	for _, s := range l.mappings {
		if s.groups == nil {
			continue
		}
		s.names = plain
		if s.roots != nil || len(s.fields) > 0 {
			s.names = l.bind(s, fields)
		}
		l.sources[s.format] = append(l.sources[s.format], s)
	}
}

func (l *loader) bind(s *source, fields []string) [][]int32 {
	table := make([][]int32, len(fields))
	for field := int(firstName); field < len(fields); field++ {
		names := s.fields[fields[field]]
		if names == nil {
			names = commonFields[fields[field]]
		}
		if names == nil && s.roots != nil {
			names = fields[field : field+1]
		}
		for _, name := range names {
			for _, root := range s.roots {
				table[field] = append(table[field], l.names.add(root+"."+name))
			}
			table[field] = append(table[field], l.names.add(name))
		}
	}
	return table
}
