package manifest

import (
	"io/fs"
	"slices"
	"strings"
)

// AllFiles matches every file name if it is the only element of Item.Files.
const AllFiles = "all"

// Item is one synchronised directory, as configured under "files" in cluster.json
// (docs/reference/files.md#what-is-synchronised).
type Item struct {
	// Key is the directory relative to the installation directory, with a trailing
	// slash: "etc/rules/".
	Key string
	// Mode holds the permission bits for received files.
	Mode fs.FileMode
	// Source, Restart and Description are read from cluster.json but have no effect.
	Source      string
	Restart     bool
	Description string
	// Files lists the file names that are synchronised. A list of just [AllFiles]
	// stands for all names.
	Files []string
	// Recursive is set if subdirectories are synchronised too.
	Recursive bool
	// RemoveEmpty is set if a subdirectory is removed once its last file has been
	// deleted.
	RemoveEmpty bool
	// ExtraValid is set if files that exist only on a worker are kept rather than
	// deleted.
	ExtraValid bool
}

// Dir returns the item's directory relative to the installation directory, without the
// trailing slash.
func (i Item) Dir() string { return strings.TrimSuffix(i.Key, "/") }

// Items defines which files are synchronised.
type Items struct {
	List []Item
	// ExcludedFiles are file names that are never synchronised.
	ExcludedFiles []string
	// ExcludedExtensions are file name suffixes that are never synchronised.
	ExcludedExtensions []string
}

// DefaultItems returns a new copy of the default list of synchronised directories
// (docs/reference/files.md#what-is-synchronised).
func DefaultItems() Items {
	all := func(key string, removeEmpty bool, description string) Item {
		return Item{
			Key: key, Mode: 0o660, Source: "master", Files: []string{AllFiles},
			Recursive: true, RemoveEmpty: removeEmpty, Description: description,
		}
	}
	multigroups := all("var/multigroups/", true, "what agents in several groups are sent")
	multigroups.Files = []string{"merged.mg"}
	return Items{
		List: []Item{
			{
				Key: "etc/", Mode: 0o640, Source: "master", Files: []string{"client.keys"},
				Description: "the agents' keys",
			},
			all("etc/shared/", true, "the groups' shared configuration"),
			multigroups,
			all("etc/rules/", false, "own rules"),
			all("etc/decoders/", false, "own decoders"),
			all("etc/lists/", false, "own lists"),
		},
		ExcludedFiles:      []string{"ar.conf", "ossec.conf"},
		ExcludedExtensions: []string{"~", ".tmp", ".lock", ".swp"},
	}
}

// Lookup returns the item with the given key. In the metadata JSON, this key is the
// value of "cluster_item_key".
func (it Items) Lookup(key string) (Item, bool) {
	for i := range it.List {
		if it.List[i].Key == key {
			return it.List[i], true
		}
	}
	return Item{}, false
}

// Excluded reports whether a file name is excluded from synchronisation in every
// directory.
func (it Items) Excluded(name string) bool {
	if slices.Contains(it.ExcludedFiles, name) {
		return true
	}
	return slices.ContainsFunc(it.ExcludedExtensions, func(ending string) bool {
		return strings.HasSuffix(name, ending)
	})
}

// Accepts reports whether item synchronises files with this name. It checks only
// item.Files and the exclusions; CheckPath validates the name itself.
func (it Items) Accepts(item Item, name string) bool {
	return item.lists(name) && !it.Excluded(name)
}

func (i *Item) lists(name string) bool {
	return slices.Contains(i.Files, name) || (len(i.Files) == 1 && i.Files[0] == AllFiles)
}

// IsEditorLock reports whether a symbolic link with this name is an Emacs lock. Emacs
// keeps such a dangling link next to a file while it is being edited.
func IsEditorLock(name string) bool { return strings.HasPrefix(name, ".#") }
