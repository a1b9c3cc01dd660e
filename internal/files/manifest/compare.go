package manifest

import (
	"slices"
	"strings"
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
func Compare(master, worker *Manifest) Difference {
	m, w := unshared(master, worker)
	missing, extra, shared := selection{from: m}, selection{from: w}, selection{from: m}
	i, j := 0, 0
	for i < len(m) && j < len(w) {
		switch c := strings.Compare(m[i].Path, w[j].Path); {
		case c < 0:
			missing.add(i, i+1)
			i++
		case c > 0:
			extra.add(j, j+1)
			j++
		default:
			if m[i].Digest != w[j].Digest {
				shared.add(i, i+1)
			}
			i, j = i+1, j+1
		}
	}
	missing.add(i, len(m))
	extra.add(j, len(w))
	return Difference{Missing: missing.entries(), Extra: extra.entries(), Shared: shared.entries()}
}

// selection collects a subset of a manifest's entries. If the subset is one contiguous
// range, it isn't copied. That saves memory for new workers, which lack all files and
// would otherwise each need a copy of the whole manifest.
type selection struct {
	from       []Entry
	start, end int     // the selected range, while it is contiguous
	list       []Entry // a copy of the selected entries, once they are no longer contiguous
}

// add selects from[i:j], which must follow the entries already selected.
func (p *selection) add(i, j int) {
	switch {
	case i == j:
	case p.list != nil:
		p.list = append(p.list, p.from[i:j]...)
	case p.start == p.end:
		p.start, p.end = i, j
	case p.end == i:
		p.end = j
	default:
		p.list = append(append(p.list, p.from[p.start:p.end]...), p.from[i:j]...)
	}
}

func (p *selection) entries() []Entry {
	if p.list != nil || p.start == p.end {
		return p.list
	}
	return p.from[p.start:p.end:p.end]
}

// Spare returns d without the Extra entries (deletions) for the given files and for
// anything below the given directories. All paths are relative to the installation
// directory. A master uses Spare so that workers don't delete files that the master
// temporarily can't read.
func (d Difference) Spare(paths, directories []string) Difference {
	if len(d.Extra) == 0 || len(paths)+len(directories) == 0 {
		return d
	}
	paths = slices.Sorted(slices.Values(paths))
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
