package filesync

import (
	"strings"
	"testing"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sorted"
)

// filesIn returns a manifest of the names below dir, plus three unrelated files. A
// file's content is its name, unless given as NAME=CONTENT.
func filesIn(dir, names string) *manifest.Manifest {
	files := manifest.Edits{}
	for word := range strings.FieldsSeq(names) {
		name, content, given := strings.Cut(word, "=")
		if !given {
			content = name
		}
		files[dir+name] = &manifest.Entry{Path: dir + name, ItemKey: dir, Digest: manifest.DigestOf([]byte(content))}
	}
	for _, name := range []string{"x/1", "x/2", "x/3"} {
		files[name] = &manifest.Entry{Path: name, ItemKey: "x/"}
	}
	return manifest.Empty().With(files)
}

func TestFindLosses(t *testing.T) {
	const lists = "etc/lists/"
	for _, test := range []struct{ name, dir, before, now, want string }{
		{"the only file", lists, "a", "", lists},
		{"one of two", lists, "a b", "b", ""},
		{"half", lists, "a b c d", "a b", ""},
		{"most", lists, "a b c", "c", lists},
		{"hidden files stay", lists, "a .git/1 .git/2", ".git/1 .git/2", lists},
		{"a list and its compiled form", lists, "a a.cdb b", "b", ""},
		{"renamed", lists, "a", "b=a", ""},
		{"one emptied", lists, "a", "a=", ""},
		{"all emptied", lists, "a b", "a= b=", lists},
		{"a group is removed", sharedDir, "default/a g/a g/b g/merged.mg", "default/a", ""},
		{"a group with most of all files", sharedDir, "default/a g/a g/b g/c g/d g/e", "default/a", sharedDir},
		{"a group's files", sharedDir, "default/a stays/a", "default/a", sharedDir + "stays/"},
		{"a new group is merged during rm -r", sharedDir, "default/a stays/a", "default/a stays/merged.mg", ""},
		{"a merged group's files", sharedDir, "default/a stays/a stays/merged.mg", "default/a stays/merged.mg", sharedDir + "stays/"},
		{"the default group", sharedDir, "default/a g/a h/a", "g/a h/a", defaultGroup},
		{"most groups", sharedDir, "default/a g/a h/a", "default/a", sharedDir},
		{"multigroups", multigroupsDir, "1/merged.mg 2/merged.mg", "", ""},
	} {
		found := findLosses(filesIn(test.dir, test.before), filesIn(test.dir, test.now), 0.5, func(dir string) bool { return strings.Contains(dir, "stays") })
		if got := strings.Join(sorted.Keys(found), " "); got != test.want {
			t.Errorf("%s: %v", test.name, found)
		}
	}
}

func TestLosses_ConcernOnlyMultigroupsOfTheGroup(t *testing.T) {
	members := map[string][]string{"with": {"db", "web"}, "without": {"db", "mail"}}
	for hash, want := range map[string]bool{"with": true, "without": false, "unknown": true} {
		e := manifest.Entry{Path: multigroupsDir + hash + "/" + layout.MergedName, ItemKey: multigroupsDir}
		if why := (losses{sharedDir + "web/": "gone"}).of(e, func(hash string) []string { return members[hash] }); (why != "") != want {
			t.Errorf("%s: %q", hash, why)
		}
	}
}
