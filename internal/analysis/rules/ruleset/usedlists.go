package ruleset

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/installation/layout"
)

// A list below layout.ListsDir loads if a rule uses it, so other files there are never opened.

// maxListsSearched bounds the entries of layout.ListsDir among which a placeholder's list is sought.
const maxListsSearched = 100_000

// IsListPath reports whether a file of that path in the home can be a list without an entry in <ruleset>.
func IsListPath(name string) bool {
	isInside := fs.ValidPath(name) && strings.HasPrefix(name, layout.ListsDir+"/")
	return isInside && !strings.Contains(name, "/.") && path.Ext(name) != ".cdb" && !IsGeoIP(name)
}

// UsedLists returns the paths of the lists that load: those of ListPaths, and then the existing
// files below layout.ListsDir that a rule uses. It reads only the rule files that have changed.
func (s Settings) UsedLists(home string) []string {
	named := s.ListPaths()
	if entries, err := os.ReadDir(InHome(home, layout.ListsDir)); len(entries) == 0 && !mayExist(err) {
		return named
	}
	xmlFiles, _ := s.rules().files(home) // Read reports both errors
	sigmaFiles, _ := s.rules().sigmaFiles(home)
	uses := usesOnDisk(home, slices.Concat(xmlFiles, sigmaFiles))
	return append(named, uses.find(home, named)...)
}

// withUsedLists returns s with the lists that only rules use which were added after Read.
func (s *Source) withUsedLists() *Source {
	if s.home == "" {
		return s
	}
	known := slices.Clone(s.listsAtRead) // one that is gone has been left out on purpose
	q := listQuota()
	for _, f := range s.Lists {
		known = append(known, f.Name)
		q.used += int64(len(f.Text))
	}
	complete := *s
	complete.Lists = slices.Concat(s.Lists, readFiles(s.home, s.ListUses().find(s.home, known), q.take))
	return &complete
}

// ListUses holds the references of rules to lists.
type ListUses struct {
	paths        []string // of XML rules; only those for which IsListPath is true
	placeholders []string // of Sigma rules, in lower case; may hold other words too
}

// ListUses returns the references of the source's rules.
func (s *Source) ListUses() ListUses {
	var all ListUses
	for _, f := range slices.Concat(s.Rules, s.Sigma) {
		uses, _ := usesOf(f) // Compile reports a broken file
		all.add(uses)
	}
	return all
}

// PathFor returns the path under which rules would use a list with the given base name, or "".
func (u ListUses) PathFor(base string) string {
	if i := slices.IndexFunc(u.paths, func(name string) bool { return path.Base(name) == base }); i >= 0 {
		return u.paths[i]
	}
	if slices.Contains(u.placeholders, strings.ToLower(base)) {
		return layout.ListsDir + "/" + base
	}
	return ""
}

func (u *ListUses) add(other ListUses) {
	u.paths = append(u.paths, other.paths...)
	u.placeholders = append(u.placeholders, other.placeholders...)
}

// usesOf returns the references in a rule file, or an error if its XML is malformed.
func usesOf(f File) (ListUses, error) {
	var uses ListUses
	isWide := bytes.IndexByte(f.Text, 0) >= 0
	switch {
	case IsSigma(f.Name):
		text := f.Text
		if isWide {
			text = bytes.ReplaceAll(text, []byte{0}, nil)
		}
		if bytes.Contains(text, []byte("expand")) {
			uses.placeholders = wordsBetweenPercents(string(text))
		}
	case isWide || bytes.Contains(f.Text, []byte("lists")): // spares the parsing of most files
		roots, err := rulexml.Parse(f.Name, f.Text)
		if err != nil {
			return uses, err
		}
		uses.addElements(roots)
	}
	return uses, nil
}

func wordsBetweenPercents(text string) []string {
	parts := strings.Split(text, "%")
	var words []string
	for _, part := range parts[1:max(len(parts)-1, 1)] {
		if !strings.ContainsAny(part, "/\n") {
			words = append(words, strings.Clone(strings.ToLower(part)))
		}
	}
	return words
}

func (u *ListUses) addElements(elements []*rulexml.Element) {
	for _, e := range elements {
		if name := strings.TrimSuffix(e.Text, ".cdb"); e.Is("list") && IsListPath(name) {
			u.paths = append(u.paths, strings.Clone(name)) // the text would keep its whole file in memory
		}
		u.addElements(e.Children)
	}
}

// find returns the sorted paths of the regular files that u refers to, without the known ones.
func (u ListUses) find(home string, known []string) []string {
	names := slices.Concat(u.paths, u.filesOfPlaceholders(home, known))
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		info, err := os.Stat(InHome(home, name))
		isList := mayExist(err) || err == nil && info.Mode().IsRegular()
		return !isList || slices.Contains(known, name)
	})
}

// mayExist reports whether an error leaves open that a file exists. Such a list counts as unreadable rather
// than as deleted, so that a node keeps its last good ruleset.
func mayExist(err error) bool {
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ESTALE) || errors.Is(err, syscall.ELOOP)
}

// filesOfPlaceholders returns a file for each placeholder that no known list serves. Of several
// files, the one in the fewest directories wins.
func (u ListUses) filesOfPlaceholders(home string, known []string) []string {
	baseOf := func(name string) string { return strings.ToLower(path.Base(name)) }
	wanted := map[string]bool{}
	for _, word := range u.placeholders {
		wanted[word] = true
	}
	for _, name := range known {
		delete(wanted, baseOf(name))
	}
	var names []string
	searched := 0
	dirs := []string{layout.ListsDir}
	for len(dirs) > 0 && len(wanted) > 0 && searched < maxListsSearched {
		dir := dirs[0]
		dirs = dirs[1:]
		entries, _ := os.ReadDir(InHome(home, dir)) // the rule's warning says that its list is missing
		searched += len(entries)
		for _, entry := range entries {
			switch name := dir + "/" + entry.Name(); {
			case !IsListPath(name):
			case entry.IsDir():
				dirs = append(dirs, name)
			case wanted[baseOf(name)]:
				delete(wanted, baseOf(name))
				names = append(names, name)
			}
		}
	}
	return names
}

// knownUses has the references of the rule files that usesOnDisk saw last, by home and file name.
var knownUses = struct {
	sync.Mutex
	byHome map[string]map[string]fileUses
}{byHome: map[string]map[string]fileUses{}}

type fileUses struct {
	stamp FileStamp
	uses  ListUses
}

// usesOnDisk returns the references of rule files. A file that has become malformed keeps its earlier
// ones, because its last good version stays in use.
func usesOnDisk(home string, names []string) ListUses {
	knownUses.Lock()
	defer knownUses.Unlock()
	earlier := knownUses.byHome[home]
	current := make(map[string]fileUses, len(names))
	var all ListUses
	for _, name := range names {
		known := earlier[name]
		if stamp := NewFileStamp(InHome(home, name)); !stamp.Equal(known.stamp) {
			known.stamp = stamp
			if uses, err := readUses(name, stamp); err == nil {
				known.uses = uses
			}
		}
		current[name] = known
		all.add(known.uses)
	}
	knownUses.byHome[home] = current
	return all
}

func readUses(name string, stamp FileStamp) (ListUses, error) {
	if stamp.info == nil || !stamp.info.Mode().IsRegular() || stamp.info.Size() > maxXMLBytes {
		return ListUses{}, fs.ErrInvalid
	}
	text, err := os.ReadFile(stamp.name)
	if err != nil {
		return ListUses{}, err
	}
	return usesOf(File{Name: name, Text: text})
}
