package alertquery

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"testudo/internal/testkit/check"
)

// lineWith returns an alert with pairs of paths and values.
func lineWith(pairs ...string) string {
	members := map[string]string{}
	for pair := range slices.Chunk(pairs, 2) {
		members[pair[0]] = pair[1]
	}
	text, _ := json.Marshal(members)
	return string(text)
}

func TestUser_FindsEverySpelling(t *testing.T) {
	const subject, domain = winData + "subjectUserName", winData + "subjectDomainName"
	inCorp := []string{
		lineWith("data.dstuser", `CORP\Ann`),
		lineWith(winData+"user", `CORP\\ann`),
		lineWith("data.office365.UserId", "Ann@corp.example"),
		lineWith("data.office365.ObjectId", "ann@corp.example"),
		lineWith(winData+"user", `AzureAD\ann@corp.example`),
		lineWith(winData+"memberName", "CN=Ann,CN=Users,DC=corp,DC=example"),
		lineWith(subject, "ANN", domain, "CORP"),
		lineWith(subject, "ann", domain, "CORP.EXAMPLE"),
	}
	elsewhere := []string{
		lineWith("data.srcuser", "ann(uid=1000)"),
		lineWith("data.audit.login_user", "ann"),
		lineWith("syscheck.audit.effective_user.name", "ann"),
		lineWith("data.dstuser", `OTHER\ann`),
		lineWith("data.dstuser", "ann@corporate.example"),
		lineWith("data.dstuser", "uid=ann,ou=corp,dc=other"),
		lineWith(subject, "ann", domain, "OTHER", winData+"targetUserName", "bob", winData+"targetDomainName", "CORP"),
		lineWith(subject, "ann@other.example", domain, "CORP"),
	}
	nobody := []string{
		lineWith("data.dstuser", "anne"),
		lineWith("data.dstuser", `ann\bob`),
		lineWith("data.dstuser", "bob@ann"),
		lineWith(winData+"memberName", "CN=Bob,CN=Ann"),
		lineWith(subject, "bob", domain, "ann"),
		lineWith("data.office365.ObjectId", "ann"),
		lineWith("syscheck.uname_after", "ann"),
	}
	for want, queries := range map[int][]string{
		len(inCorp) + len(elsewhere): {"ann", "ANN", `"ann(uid=7)"`, "a*n"},
		len(inCorp):                  {`corp\ann`, `CORP\\Ann`, "ann@corp.example", "*nn@corp", `"CN=ann,DC=corp,DC=example"`},
	} {
		for _, query := range queries {
			e, err := Parse("user:(" + query + ")")
			check.Must(t, err)
			for i, line := range slices.Concat(inCorp, elsewhere, nobody) {
				if matches(e, line) != (i < want) {
					t.Errorf("user:%s is wrong about %s", query, line)
				}
			}
		}
	}
}

func TestUser_OddCases(t *testing.T) {
	for _, c := range []struct {
		query, value string
		want         bool
	}{
		{`user:"Doe, Jo"`, `CN=Doe\\, Jo,DC=corp`, true},
		{`user:ann@corp.example`, "ann@corp.other", false},
		{`user:corp\*`, `CORP\ann`, true},
		{`user:corp\*`, `OTHER\corp`, false},
		{`user:*\ann`, "ann", false},
		{`user:=ann`, `CORP\ann`, false},
		{`user:=CORP\ann`, `CORP\ann`, true},
		{`user:*`, "-", false},
		{`user:-`, "-", true},
		{`user:>5`, "7", true},
	} {
		e, err := Parse(c.query)
		check.Must(t, err)
		if matches(e, lineWith("data.dstuser", c.value)) != c.want {
			t.Errorf("%s is wrong about %s", c.query, c.value)
		}
	}
}

// FuzzAccount checks that the name among top values finds its alert, and that a filter of the
// value's words lets every matching query pass.
func FuzzAccount(f *testing.F) {
	for _, seed := range []string{`CORP\\Ann`, `cn=a\,b\.c,dc=x`, `a\`, "@a@b", "(uid=0)", "a(uid=0)(uid=1)", `x\cn=a,b`, "Ж@я", "cn=", "cn=a\\\\"} {
		f.Add(seed, "a*")
	}
	f.Fuzz(func(t *testing.T, text, pattern string) {
		if !utf8.ValidString(text) || len(text) > 1000 {
			return
		}
		v, _ := ValueAt([]byte("data.dstuser"), []byte(text))
		name := string(v.AppendAccount(nil))
		words := AppendWords(nil, v.Text)
		for i, query := range []string{Term(User, name), "user:" + pattern} {
			e, err := Parse(query)
			if err != nil || e.Op != HasAccount {
				continue
			}
			test := &NewMatcher(e).Tests[0]
			holds := test.Holds([]Value{v})
			lacksWord := slices.ContainsFunc(test.Required, func(word uint64) bool { return !slices.Contains(words, word) })
			if i == 0 && !holds || holds && lacksWord || holds != matches(e, lineWith("data.dstuser", text)) {
				t.Errorf("%s gives %v for %q; the filter lacks a word: %v", query, holds, text, lacksWord)
			}
		}
	})
}

func TestFields_AreFoundFromEveryObjectAboveThem(t *testing.T) {
	for i, f := range indexedFields {
		if v, ok := ValueAt([]byte(f.path), nil); !ok || v.Field != Field(i) || v.IsBelow {
			t.Errorf("%s gives %+v", f.path, v)
		}
		for path := f.path; strings.Contains(path, "."); path = path[:strings.LastIndexByte(path, '.')] {
			if !MayBeIndexed([]byte(path)) {
				t.Errorf("%s doesn't lead to %s", path, f.path)
			}
		}
	}
}

func TestFields_KeepTheirNumbers(t *testing.T) {
	var list strings.Builder
	for _, f := range indexedFields {
		fmt.Fprintln(&list, f.path, f.column)
	}
	if sum := crc32.ChecksumIEEE([]byte(list.String())); sum != 0x3517890 || len(indexedFields) > 256 {
		t.Errorf("the indexed fields have changed; raise alertindex's valuesVersion, and then expect %#x here", sum)
	}
}
