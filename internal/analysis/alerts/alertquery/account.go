package alertquery

import (
	"bytes"
	"slices"
	"strings"
)

// This file defines the short name "user" (docs/reference/search.md#accounts).

// User is the short name for the accounts of an alert: those that acted, and those acted on.
const User = "user"

// AccountField is a field that names an account.
type AccountField struct {
	Path       string
	DomainPath string // the field with the account's domain, unless the value has one; may be empty
	IsMixed    bool   // it also names files or apps, so a value counts only with an "@" and without a "/"
}

const winData = "data.win.eventdata."

// AccountFields lists the fields of User. An index holds them all; see Field.
var AccountFields = []AccountField{
	{Path: "data.dstuser"}, {Path: "data.srcuser"}, {Path: "data.user"}, {Path: "data.username"},

	// Windows and Sysmon.
	{Path: winData + "targetUserName", DomainPath: winData + "targetDomainName"},
	{Path: winData + "subjectUserName", DomainPath: winData + "subjectDomainName"},
	{Path: winData + "oldTargetUserName", DomainPath: winData + "targetDomainName"},
	{Path: winData + "newTargetUserName", DomainPath: winData + "targetDomainName"},
	{Path: winData + "targetOutboundUserName", DomainPath: winData + "targetOutboundDomainName"},
	{Path: winData + "accountName", DomainPath: winData + "accountDomain"},
	{Path: winData + "user", DomainPath: winData + "domain"},
	{Path: winData + "memberName"}, {Path: winData + "userName"},
	{Path: winData + "parentUser"}, {Path: winData + "sourceUser"}, {Path: winData + "targetUser"},
	{Path: "data.win.logFileCleared.subjectUserName", DomainPath: "data.win.logFileCleared.subjectDomainName"},
	{Path: "data.win.eventXML.user"},

	// auditd, who-data and the inventory.
	{Path: "data.audit.acct"}, {Path: "data.audit.user"}, {Path: "data.audit.login_user"},
	{Path: "syscheck.audit.user.name"}, {Path: "syscheck.audit.login_user.name"}, {Path: "syscheck.audit.effective_user.name"},
	{Path: "data.user.user_name"},

	// Kubernetes, clouds and services. The shipped decoders also copy the actor to data.dstuser.
	{Path: "data.user.username"}, {Path: "data.impersonatedUser.username"},
	{Path: "data.aws.userIdentity.userName"}, {Path: "data.aws.requestParameters.userName"},
	{Path: "data.requestParameters.userName"}, {Path: "data.detail.requestParameters.userName"},
	{Path: "data.office365.UserId"}, {Path: "data.office365.ObjectId", IsMixed: true}, {Path: "data.ObjectId", IsMixed: true},
	{Path: "data.userPrincipalName"}, {Path: "data.targetResources.userPrincipalName"},
	{Path: "data.ms-graph.userPrincipalName"}, {Path: "data.ms-graph.targetResources.userPrincipalName"},
	{Path: "data.properties.userPrincipalName"}, {Path: "data.properties.targetResources.userPrincipalName"},
	{Path: "data.TargetResources.userPrincipalName"},
	{Path: "data.gcp.protoPayload.authenticationInfo.principalEmail"},
	{Path: "data.github.actor"}, {Path: "data.github.user"},
	{Path: "data.target.alternateId", IsMixed: true}, {Path: "data.detail.target.alternateId", IsMixed: true},
}

func accountPaths() []string {
	paths := make([]string, len(AccountFields))
	for i, f := range AccountFields {
		paths[i] = f.Path
	}
	return paths
}

// Placeholders lists what logs write in place of an account, in lower case.
var Placeholders = []string{"", "-", "?", "n/a", "unset", "(unknown)"}

// Escapable lists the characters that a distinguished name escapes with a backslash (RFC 4514).
const Escapable = `,+"<>;=#`

// splitAccount returns the parts of an account in the form that Normalise returns. The name is
// empty for a placeholder, and the domain if the text has none. The name has only words of the text.
func splitAccount(text string) (name, domain string) {
	name = text
	if at := strings.Index(name, "(uid="); at > 0 && strings.HasSuffix(name, ")") {
		name = name[:at]
	}
	if strings.HasPrefix(name, "cn=") || strings.HasPrefix(name, "uid=") {
		name, domain = splitDistinguished(name)
	} else {
		name, domain = splitQualified(name)
	}
	if name == "" {
		name, domain = text, ""
	}
	if slices.Contains(Placeholders, name) {
		return "", ""
	}
	return name, domain
}

// splitQualified splits DOMAIN\name, name@domain, and AzureAD\name@domain.
func splitQualified(text string) (name, domain string) {
	name = text
	if at := strings.LastIndexByte(name, '\\'); at >= 0 {
		domain, name = name[:at], name[at+1:]
	}
	if at := strings.IndexByte(name, '@'); at > 0 {
		name, domain = name[:at], name[at+1:]
	}
	return name, domain
}

// splitDistinguished returns the first value of a name such as "cn=ann,cn=users,dc=corp,dc=example",
// and the domain that its "dc" components spell.
func splitDistinguished(text string) (name, domain string) {
	_, rest, _ := strings.Cut(text, "=")
	var first []byte
	for ; rest != "" && rest[0] != ','; rest = rest[1:] {
		if rest[0] == '\\' && len(rest) > 1 && strings.IndexByte(Escapable, rest[1]) >= 0 {
			rest = rest[1:]
		}
		first = append(first, rest[0])
	}
	var labels []string
	for component := range strings.SplitSeq(rest, ",") {
		if label, ok := strings.CutPrefix(strings.TrimLeft(component, " "), "dc="); ok {
			labels = append(labels, label)
		}
	}
	return string(first), strings.Join(labels, ".")
}

// namesAccount reports whether v is a value of User, and not a domain or a file.
func (v *Value) namesAccount() bool {
	field := indexedFields[v.Field].account
	if field == nil || v.IsBelow {
		return false
	}
	return !field.IsMixed || bytes.IndexByte(v.Text, '@') >= 0 && bytes.IndexByte(v.Text, '/') < 0
}

// AppendAccount appends the name of the account in v, in lower case and without a domain. It appends
// nothing if v names no account. Term(User, name) finds the alert.
func (v *Value) AppendAccount(dst []byte) []byte {
	if !v.namesAccount() {
		return dst
	}
	start := len(dst)
	dst = Normalise(dst, v.Text)
	name, _ := splitAccount(view(dst[start:]))
	return append(dst[:start], name...)
}

// accountCondition returns the condition user:VALUE, or nil if the value is a placeholder.
func accountCondition(parts []string) *Expr {
	const wildcard = "\xff" // Normalise returns valid UTF-8
	e := &Expr{Op: HasAccount, Field: User, Parts: normaliseAll(parts), IsOfUser: true}
	name, domain := splitAccount(strings.Join(e.Parts, wildcard))
	if name == "" {
		return nil
	}
	e.Name = strings.Split(name, wildcard)
	if domain != "" {
		e.Domain = strings.Split(domain, wildcard)
	}
	return e
}

// isAccount reports whether one of an alert's values satisfies a test for HasAccount.
func (t *Test) isAccount(v *Value, all []Value) bool {
	if !v.namesAccount() || t.needle != nil && !t.needle.In(view(v.Text)) {
		return false
	}
	t.normalised = Normalise(t.normalised[:0], v.Text)
	text := view(t.normalised)
	name, domain := splitAccount(text)
	switch {
	case name == "":
		return false
	case equalsPattern(text, t.Parts), equalsPattern(name, t.Parts):
		return true
	case !equalsPattern(name, t.Name):
		return false
	case t.Domain == nil:
		return true
	case domain != "":
		return t.isDomain(domain)
	}
	domainPath := indexedFields[v.Field].account.DomainPath
	return slices.ContainsFunc(all, func(other Value) bool {
		if other.Field.Path() != domainPath || len(other.Text) == 0 {
			return false
		}
		t.normalised = Normalise(t.normalised[:0], other.Text)
		return t.isDomain(view(t.normalised))
	})
}

// isDomain reports whether a domain is the test's. A name without dots, such as CORP, also stands
// for the DNS names that begin with it.
func (t *Test) isDomain(domain string) bool {
	if equalsPattern(domain, t.Domain) {
		return true
	}
	label, _, isLong := strings.Cut(domain, ".")
	wanted, _, wantsLong := strings.Cut(t.Domain[0], ".")
	return len(t.Domain) == 1 && isLong != wantsLong && label == wanted
}

// findAccounts decides the tests for HasAccount that are in doubt for the current line. A test
// needs all of the line's accounts at once, because Windows has the domain in another field.
func (m *Matcher) findAccounts(line []byte) {
	isRead := false
	for i := range m.Tests {
		t := &m.Tests[i]
		if t.Op != HasAccount || m.row[i] != Maybe {
			continue
		}
		if !isRead {
			m.readAccounts(line)
			isRead = true
		}
		m.row[i] = Known(t.Holds(m.accounts))
	}
}

func (m *Matcher) readAccounts(line []byte) {
	m.accounts = m.accounts[:0]
	m.accountText = m.accountText[:0]
	m.accountWalker.Fields = AccountObjects
	m.accountWalker.Walk(line, func(path, text []byte) bool {
		if v, ok := ValueAt(path, text); ok && v.Field.Column() == Accounts {
			start := len(m.accountText)
			m.accountText = append(m.accountText, v.Text...)
			v.Text = m.accountText[start:]
			m.accounts = append(m.accounts, v)
		}
		return true
	})
}

// AccountObjects lists the objects that hold the AccountFields, for Walker.Fields.
var AccountObjects = []string{"data", "syscheck.audit"}
