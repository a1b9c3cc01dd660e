package manifest

import (
	"slices"
	"strings"
)

// Difference lists the changes that make a worker's tree equal to its master's
// (docs/protocol/integrity-exchange.md#the-master). Each list is sorted by path.
type Difference struct {
	// Missing are the master's entries that the worker lacks.
	Missing []Entry
	// Extra are the worker's entries that the master lacks.
	Extra []Entry
	// Shared are the master's entries whose content differs on the worker.
	Shared []Entry
}

// Empty reports whether the difference has no entries.
func (d Difference) Empty() bool { return d.Len() == 0 }

// Len returns the total number of entries.
func (d Difference) Len() int { return len(d.Missing) + len(d.Extra) + len(d.Shared) }

// Compare returns the difference between two manifests, by path and digest only. It
// doesn't exempt the files of ExtraValid items; use SpareItems for that. The result may
// share memory with the manifests, so its entries must not be modified.
func Compare(master, worker *Manifest) Difference {
	m, w := master.entries, worker.entries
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

// selection collects a subset of a manifest's entries. A single contiguous run, as for
// a worker with an empty tree, is not copied. Otherwise ten new workers would need ten
// copies of all entries.
type selection struct {
	from       []Entry
	start, end int     // the selected range, while it is contiguous
	list       []Entry // a copy of the selected entries, once there is a gap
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

// Spare returns d without the Extra entries that are listed in paths or are below one
// of directories. Both are relative to the home. A master uses it so that workers don't
// delete files that the master temporarily can't read.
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

// SpareItems returns d without the Extra entries of ExtraValid items, because those
// files belong to the worker.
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
