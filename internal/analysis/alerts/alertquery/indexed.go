package alertquery

import "slices"

// This file lists the fields whose values an index holds
// (docs/internals/formats.md#values-in-the-search-index).

// Column is a set of fields whose values an index stores together.
type Column uint8

// The columns, and their number.
const (
	Tags      Column = iota // the rule's groups, techniques and compliance tags
	Addresses               // the fields of "ip"
	Accounts                // the fields of "user", and their domains
	Hosts                   // the fields of "host", except the agent's name
	Columns
)

var tagFields = []string{
	"rule.groups", "rule.mitre.id", "rule.mitre.tactic", "rule.mitre.technique",
	"rule.pci_dss", "rule.gdpr", "rule.hipaa", "rule.nist_800_53", "rule.tsc", "rule.gpg13", "rule.cis",
}

// SourceFields lists the fields of the short name "srcip". Top values count only the first
// countedAddresses, because one alert can spell a client in two ways. The others are for alerts of
// Wazuh's ruleset, which lack the common fields.
var SourceFields = []string{
	"data.srcip", winData + "ipAddress",
	"data.src_ip", "data.remip", "data.source_address", winData + "sourceIp",
	"data.aws.sourceIPAddress", "data.aws.client_ip", "data.aws.httpRequest.clientIp",
	"data.aws.service.action.networkConnectionAction.remoteIpDetails.ipAddressV4",
	"data.office365.ClientIP", "data.ms-graph.ipAddress", "data.ipAddress", "data.properties.ipAddress",
	"data.gcp.protoPayload.requestMetadata.callerIp", "data.gcp.jsonPayload.sourceIP", "data.github.actor_ip",
}

const countedAddresses = 2

// destinationFields lists the fields of the short name "dstip". Top values count only the first.
var destinationFields = []string{
	"data.dstip", "data.dest_ip", "data.dst_ip", "data.destination_address", winData + "destinationIp", "data.aws.dstaddr",
}

// addressFields lists the fields of IP.
var addressFields = slices.Concat(SourceFields, destinationFields)

// hostFields lists the fields in which a line names its host. That differs from the agent if
// the agent reads the logs of other machines.
var hostFields = []string{HeaderHost, "data.system_name", "data.win.system.computer"}

// Field is the number of an indexed field. Indexes store it, so a change of the fields or of their
// order needs a new version of their format.
type Field uint8

type indexedField struct {
	path    string
	column  Column
	account *AccountField // nil unless the field names an account
}

var indexedFields = listIndexedFields()

func listIndexedFields() []indexedField {
	fields := make([]indexedField, 0, len(addressFields)+len(tagFields)+2*len(AccountFields)+len(hostFields))
	for _, path := range addressFields {
		fields = append(fields, indexedField{path: path, column: Addresses})
	}
	for _, path := range tagFields {
		fields = append(fields, indexedField{path: path, column: Tags})
	}
	for i, f := range AccountFields {
		fields = append(fields, indexedField{path: f.Path, column: Accounts, account: &AccountFields[i]})
		domain := indexedField{path: f.DomainPath, column: Accounts}
		if f.DomainPath != "" && !slices.Contains(fields, domain) {
			fields = append(fields, domain)
		}
	}
	for _, path := range hostFields {
		fields = append(fields, indexedField{path: path, column: Hosts})
	}
	return fields
}

// IsValid reports whether f is the number of a field.
func (f Field) IsValid() bool { return int(f) < len(indexedFields) }

// Path returns the field's path, such as "data.srcip".
func (f Field) Path() string { return indexedFields[f].path }

// Column returns the column that has the field's values.
func (f Field) Column() Column { return indexedFields[f].column }

// IsSource reports whether the field is one of SourceFields.
func (f Field) IsSource() bool { return int(f) < len(SourceFields) }

// Value is a value of an indexed field.
type Value struct {
	Field   Field
	IsBelow bool // the field is an object that holds a value; Text is empty
	Text    []byte
}

// candidate is a field that a path may name.
type candidate struct {
	path  string
	field Field
}

// keyOf returns a hash of the start of a path: its first byte, and the two after "data." or "rule.".
// Every indexed field has these bytes, and so has every object below "data" that leads to one.
func keyOf(path string) byte {
	if len(path) < len("data.xy") {
		return 0
	}
	return path[0] + 7*path[5] + 31*path[6]
}

// candidates lists the fields by keyOf their path, the longest first. Indexing looks up every path of
// an alert, and most meet an empty list here.
var candidates = func() (table [256][]candidate) {
	for i, f := range indexedFields {
		key := keyOf(f.path)
		table[key] = append(table[key], candidate{f.path, Field(i)})
	}
	for _, list := range table {
		slices.SortStableFunc(list, func(a, b candidate) int { return len(b.path) - len(a.path) })
	}
	return table
}()

// ValueAt returns what an index holds of the value at a path, or false if it holds nothing.
func ValueAt(path, text []byte) (Value, bool) {
	for _, c := range candidates[keyOf(view(path))] {
		if string(path) == c.path {
			return Value{Field: c.field, Text: text}, true
		}
		if isBelow(view(path), c.path) {
			return Value{Field: c.field, IsBelow: true}, true
		}
	}
	return Value{}, false
}

// MayBeIndexed reports whether a member of "data" with this path can hold an indexed value. A list
// of objects can have one further down.
func MayBeIndexed(path []byte) bool {
	return slices.ContainsFunc(candidates[keyOf(view(path))], func(c candidate) bool {
		return string(path) == c.path || isBelow(view(path), c.path) || isBelow(c.path, view(path))
	})
}

// ColumnOf returns the column that has the values of all paths, and for each Field whether it is one
// of them. covers is nil if no column has all.
func ColumnOf(paths []string) (column Column, covers []bool) {
	covers = make([]bool, len(indexedFields))
	for i, path := range paths {
		v, isIndexed := ValueAt([]byte(path), nil)
		if !isIndexed || v.IsBelow {
			return 0, nil
		}
		if i > 0 && v.Field.Column() != column {
			return 0, nil
		}
		column = v.Field.Column()
		covers[v.Field] = true
	}
	return column, covers
}

// Holds reports whether an alert satisfies t, given its values in t.Column. It needs t.IsIndexed.
func (t *Test) Holds(values []Value) bool {
	for i := range values {
		v := &values[i]
		switch {
		case !t.covers[v.Field], v.IsBelow && !t.isAnyValue:
		case t.Op == HasAccount:
			if t.isAccount(v, values) {
				return true
			}
		case t.Passes(v.Text):
			return true
		}
	}
	return false
}

// findColumn sets the members of t that follow from its fields.
func (t *Test) findColumn() {
	t.Column, t.covers = ColumnOf(t.fields)
	t.IsIndexed = t.covers != nil
	if !t.IsIndexed || !t.isAnyValue {
		return
	}
	for i, f := range indexedFields {
		t.covers[i] = t.concerns(f.path) // an indexed field can lie below another
	}
}
