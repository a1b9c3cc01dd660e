package alert

import "strings"

// account is one account in the access control list (ACL) of a Windows file.
type account struct {
	name    string
	entries []aclEntry
}

// aclEntry holds the rights that an account is allowed or denied.
type aclEntry struct {
	kind   string // "allowed" or "denied"
	rights string // such as "delete|read_control"
}

// parseACL groups "NAME (allowed): A|B, NAME (denied): C" by account. It skips
// malformed entries, and keeps only an account's first entry of each kind.
func parseACL(text string) (accounts []account) {
	positions := make(map[string]int)
	seen := make(map[[2]string]bool)
	for entry := range strings.SplitSeq(text, ",") {
		name, rest, opened := strings.Cut(strings.TrimLeft(entry, " "), "(")
		kind, rights, closed := strings.Cut(rest, ")")
		name = strings.TrimSuffix(name, " ")
		if !opened || !closed || seen[[2]string{name, kind}] {
			continue
		}
		seen[[2]string{name, kind}] = true
		i, ok := positions[name]
		if !ok {
			i, positions[name] = len(accounts), len(accounts)
			accounts = append(accounts, account{name: name})
		}
		rights = strings.TrimLeft(strings.TrimPrefix(rights, ":"), " ")
		accounts[i].entries = append(accounts[i].entries, aclEntry{kind, rights})
	}
	return accounts
}

// appendACL appends [{"name":"NAME","allowed":["A","B"],"denied":["C"]}].
func appendACL(dst []byte, accounts []account) []byte {
	dst = append(dst, '[')
	for i, a := range accounts {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendMember(dst, `{"name":`, a.name)
		for _, entry := range a.entries {
			dst = append(appendMember(dst, ",", entry.kind), ':')
			dst = appendList(dst, strings.ToUpper(entry.rights), "|")
		}
		dst = append(dst, '}')
	}
	return append(dst, ']')
}
