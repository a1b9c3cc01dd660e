package alertsearch

import (
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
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
	fields := map[string]alertquery.AccountField{}
	paths := make([]string, len(alertquery.AccountFields))
	for i, f := range alertquery.AccountFields {
		fields[f.Path] = f
		paths[i] = f.Path
	}
	return t.guards.anyField(paths, func(path string) object { return t.accountIn(e, fields[path]) })
}

func (t *translator) accountIn(e *alertquery.Expr, f alertquery.AccountField) object {
	if !t.isWhole(f.Path) {
		return anyOf()
	}
	like := func(field, pattern string) object {
		if clause := matching(field, pattern); clause != nil {
			return clause
		}
		return t.refuse(e, field, "keyword")
	}
	clause := like(f.Path, accountPattern(e))
	if e.Domain != nil && f.DomainPath != "" && t.isWhole(f.DomainPath) {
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

// isWhole reports whether the indexer has a field's values as whole texts. If it has them in
// another form, isWhole says so in the answer.
func (t *translator) isWhole(field string) bool {
	isWhole := !t.fields.isNested(field)
	for kind := range t.fields[field] {
		isWhole = isWhole && (kind == "keyword" || kind == "object")
	}
	if !isWhole {
		t.notes.report("In the indexer, “user” leaves out %s, because of the field’s type.", field)
	}
	return isWhole
}

var placeholderPattern = func() string {
	patterns := make([]string, len(alertquery.Placeholders))
	for i, text := range alertquery.Placeholders {
		patterns[i] = "(" + wildcardPattern([]string{text}) + ")"
	}
	return domainPrefix + "(" + strings.Join(patterns, "|") + ")"
}()

// accountPattern matches the values that name the account of e by themselves.
func accountPattern(e *alertquery.Expr) string {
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
const accountsScript = `Set all = new HashSet();
for (String field : params.fields) {
  if (!doc.containsKey(field)) continue;
  for (def value : doc[field]) {
    String text = value.toString().toLowerCase(Locale.ROOT);
    if (params.mixed.contains(field) && (!text.contains('@') || text.contains('/'))) continue;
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
	fields, mixed := []string{}, []string{}
	for _, f := range alertquery.AccountFields {
		if len(s.types[f.Path]) > 0 && t.isWhole(f.Path) {
			fields = append(fields, f.Path)
		}
		if f.IsMixed {
			mixed = append(mixed, f.Path)
		}
	}
	params := object{"fields": fields, "mixed": mixed, "escapable": alertquery.Escapable, "placeholders": alertquery.Placeholders}
	anyAccount, _ := alertquery.Parse(alertquery.User + ":*") // it is valid
	return object{"source": accountsScript, "params": params}, t.account(anyAccount)
}
