package alertsearch

import (
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/sorted"
)

// This file repeats the spellings of alertquery's accounts for the indexer: as regular expressions for
// conditions, and as a script for top values.

const (
	uidSuffix      = `(\(uid\=.*\))?`
	domainPrefix   = `(.*\\)?`
	firstComponent = `(cn|uid)\=`
	mixedAccount   = `[^/]*\@[^/]*` // see alertquery.AccountField.IsMixed
)

// account translates a condition for alertquery.HasAccount.
func (t *translator) account(e *alertquery.Expr) object {
	fields := t.accountFields()
	return t.guards.anyField(sorted.Keys(fields), func(path string) object { return t.accountIn(e, fields[path]) })
}

// accountFields returns the fields of "user" that the indexer has, by path. It would compile a
// pattern even for a field that it lacks.
func (t *translator) accountFields() map[string]alertquery.AccountField {
	fields := map[string]alertquery.AccountField{}
	for _, f := range alertquery.AccountFields {
		if t.hasKeywords(f.Path) {
			fields[f.Path] = f
		}
	}
	return fields
}

func (t *translator) accountIn(e *alertquery.Expr, f alertquery.AccountField) object {
	like := func(field, pattern string) object {
		if clause := matching(field, pattern); clause != nil {
			return clause
		}
		return t.refuse(e, field, "keyword")
	}
	clause := like(f.Path, accountPattern(e))
	if e.Domain != nil && t.hasKeywords(f.DomainPath) {
		inOtherField := allOf(like(f.Path, joinParts(e.Name, `[^\\@]*`, wildcardPattern)), like(f.DomainPath, domainPattern(e.Domain, `\.`)))
		clause = anyOf(clause, inOtherField)
	}
	if f.IsMixed {
		clause = allOf(clause, matching(f.Path, mixedAccount))
	}
	if len(e.Name) > 1 { // a wildcard would match them
		clause = allOf(clause, not(matching(f.Path, placeholderPattern)))
	}
	return clause
}

// hasKeywords reports whether the indexer has values of a field as whole texts. If it has some in
// another form, the result is false, and the answer gets a note.
func (t *translator) hasKeywords(field string) bool {
	for kind := range t.fields[field] {
		if kind != "keyword" && kind != "object" || t.fields.isNested(field) {
			t.notes.report("In the indexer, “user” leaves out %s, because of the field’s type.", field)
			return false
		}
	}
	return t.fields.is(field, "keyword")
}

// placeholderPattern matches the empty value with "?", because the indexer's "()" matches nothing.
var placeholderPattern = func() string {
	var patterns []string
	for _, text := range alertquery.Placeholders {
		if text != "" {
			patterns = append(patterns, wildcardPattern([]string{text}))
		}
	}
	return "(" + domainPrefix + "(" + strings.Join(patterns, "|") + "))?"
}()

// accountPattern matches the values that name the account of e by themselves.
func accountPattern(e *alertquery.Expr) string {
	if strings.Join(e.Parts, "") == "" {
		return ".*"
	}
	name := joinParts(e.Name, `[^\\@]*`, wildcardPattern)
	escaped := firstComponent + joinParts(e.Name, `([^,\\]|\\+.)*`, distinguishedPattern)
	spellings := []string{domainPrefix + name + `(\@[^\\]*)?`, escaped + `(\,.*)?`}
	if e.Domain != nil {
		domain := domainPattern(e.Domain, `\.`)
		components := `\,(([^d ]|d[^c]| [^d])[^,]*\,)* ?dc\=` + domainPattern(e.Domain, `\, ?dc\=`)
		spellings = []string{domain + `\\+` + name, domainPrefix + name + `\@` + domain, escaped + components}
	}
	return wildcardPattern(e.Parts) + "|(" + strings.Join(spellings, "|") + ")" + uidSuffix
}

// joinParts joins the patterns of the texts between wildcards.
func joinParts(parts []string, wildcard string, patternOf func([]string) string) string {
	patterns := make([]string, len(parts))
	for i := range parts {
		patterns[i] = patternOf(parts[i : i+1])
	}
	return strings.Join(patterns, wildcard)
}

// distinguishedPattern is like wildcardPattern for a value in a distinguished name, which escapes
// its punctuation.
func distinguishedPattern(parts []string) string {
	pattern := wildcardPattern(parts)
	for _, c := range alertquery.Escapable {
		pattern = strings.ReplaceAll(pattern, `\`+string(c), `\\*\`+string(c))
	}
	return pattern
}

// domainPattern matches a domain with dot between its labels, and its short or long names.
func domainPattern(parts []string, dot string) string {
	whole := strings.ReplaceAll(wildcardPattern(parts), `\.`, dot)
	label, _, isLong := strings.Cut(parts[0], ".")
	switch {
	case len(parts) > 1:
		return "(" + whole + ")"
	case isLong:
		return "(" + whole + "|(" + wildcardPattern([]string{label}) + "))"
	}
	return whole + "(" + dot + `[^\\]*)?`
}

// accountsScript returns the different names of a document's accounts, as alertquery.Value.AppendAccount does.
// params.fields says for each field whether it is mixed.
const accountsScript = `Set all = new HashSet();
for (String field : params.fields.keySet()) {
  if (!doc.containsKey(field)) continue;
  for (def value : doc[field]) {
    String text = value.toString().toLowerCase(Locale.ROOT);
    if (params.fields[field] && (!text.contains('@') || text.contains('/'))) continue;
    while (text.contains('\\\\')) text = text.replace('\\\\', '\\');
    String name = text;
    if (name.indexOf('(uid=') > 0 && name.endsWith(')')) name = name.substring(0, name.indexOf('(uid='));
    if (name.startsWith('cn=') || name.startsWith('uid=')) {
      String rest = name.substring(name.indexOf('=') + 1);
      StringBuilder first = new StringBuilder();
      for (int i = 0; i < rest.length() && !rest.startsWith(',', i); i++) {
        if (rest.startsWith('\\', i) && i + 1 < rest.length() && params.escapable.contains(rest.substring(i + 1, i + 2))) i++;
        first.append(rest.substring(i, i + 1));
      }
      name = first.toString();
    } else {
      name = name.substring(name.lastIndexOf('\\') + 1);
      if (name.indexOf('@') > 0) name = name.substring(0, name.indexOf('@'));
    }
    if (name.isEmpty()) name = text;
    if (!params.placeholders.contains(name)) all.add(name);
  }
}
return all;`

// accountValues returns the script that lists a document's accounts, and the clause for the documents
// that have one.
func (s *indexerSearch) accountValues() (script, present object) {
	t := translator{fields: s.types, notes: &s.notes}
	isMixed := map[string]bool{}
	for path, f := range t.accountFields() {
		isMixed[path] = f.IsMixed
	}
	params := object{"fields": isMixed, "escapable": alertquery.Escapable, "placeholders": alertquery.Placeholders}
	anyAccount, _ := alertquery.Parse(alertquery.User + ":*") // it is valid
	return object{"source": accountsScript, "params": params}, t.account(anyAccount)
}
