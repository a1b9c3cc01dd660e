package manifest

import (
	"slices"
	"strings"

	"testudo/internal/platform/sorted"
)

// Difference lists the changes that make a worker's tree equal to its master's
// (docs/internals/integrity-exchange.md#the-master). Each list is sorted by path.
type Difference struct {
	// Missing lists the files that the master has and the worker lacks.
	Missing []Entry
	// Extra lists the files that only the worker has, and must delete.
	Extra []Entry
	// Shared lists the files that both have, but with different content. The entries
	// are the master's.
	Shared []Entry
}

// Empty reports whether the difference has no entries.
func (d Difference) Empty() bool { return d.Len() == 0 }

// Len returns the total number of entries.
func (d Difference) Len() int { return len(d.Missing) + len(d.Extra) + len(d.Shared) }

// Compare returns the difference between two manifests, comparing only paths and
// digests. It lists every file that only the worker has as Extra, even where
// [Item.ExtraValid] allows such files; use SpareItems to drop those. The result may
// share memory with the manifests, so its entries must not be modified.
func Compare(master, worker *Manifest) (d Difference) {
	if worker.len == 0 && master.len > 0 {
		return Difference{Missing: master.Entries()} // all new workers share one copy
	}
	d.Missing = slices.Grow(d.Missing, max(0, master.len-worker.len))
	m, w := cursor{chunks: master.chunks}, cursor{chunks: worker.chunks}
	for {
		switch a, b := m.entry(), w.entry(); {
		case a == nil && b == nil:
			return d
		case a == b && len(m.rest) == len(w.rest): // a shared chunk
			m.rest, w.rest = nil, nil
		case b == nil || a != nil && a.Path < b.Path:
			d.Missing, m.rest = append(d.Missing, *a), m.rest[1:]
		case a == nil || a.Path != b.Path:
			d.Extra, w.rest = append(d.Extra, *b), w.rest[1:]
		default:
			if a.Digest != b.Digest {
				d.Shared = append(d.Shared, *a)
			}
			m.rest, w.rest = m.rest[1:], w.rest[1:]
		}
	}
}

// Spare returns d without the Extra entries (deletions) for the given files and for
// anything below the given directories. All paths are relative to the installation
// directory. A master uses Spare so that workers don't delete files that the master
// temporarily can't read.
func (d Difference) Spare(paths, directories []string) Difference {
	if len(d.Extra) == 0 || len(paths)+len(directories) == 0 {
		return d
	}
	paths = sorted.Strings(slices.Values(paths))
	return d.spare(func(e Entry) bool {
		if _, found := slices.BinarySearch(paths, e.Path); found {
			return true
		}
		return slices.ContainsFunc(directories, func(dir string) bool {
			rest, inside := strings.CutPrefix(e.Path, strings.TrimSuffix(dir, "/"))
			return inside && strings.HasPrefix(rest, "/")
		})
	})
}

// SpareItems returns d without the Extra entries (deletions) in directories that have
// [Item.ExtraValid] set, where workers may keep files of their own.
func (d Difference) SpareItems(it Items) Difference {
	var keys []string
	for i := range it.List {
		if it.List[i].ExtraValid {
			keys = append(keys, it.List[i].Key)
		}
	}
	if len(keys) == 0 {
		return d
	}
	return d.spare(func(e Entry) bool { return slices.Contains(keys, e.ItemKey) })
}

func (d Difference) spare(spared func(Entry) bool) Difference {
	if slices.ContainsFunc(d.Extra, spared) {
		d.Extra = slices.DeleteFunc(slices.Clone(d.Extra), spared)
	}
	return d
}
