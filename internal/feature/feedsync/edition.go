package feedsync

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/feed"
)

// Edition identifies one version of a compiled file. It travels with the file, so that any two nodes
// agree on which of their versions is the later one.
type Edition struct {
	Digest     string    `json:"digest"`
	Size       int64     `json:"size"`
	Advisories int       `json:"advisories,omitempty"` // 0 in editions of Testudo 0.4
	Published  time.Time `json:"published,omitzero"`
	Source     string    `json:"source,omitempty"`   // "import", or a server
	Installed  time.Time `json:"installed,omitzero"` // on the first node that had it
	Forced     time.Time `json:"forced,omitzero"`    // the last use of --force, for this edition or its predecessors
}

const imported = "import"

// supersedes reports whether e should replace other, which may be zero. The later publication wins,
// except that --force overrules all editions that were installed before it.
func (e Edition) supersedes(other Edition) bool {
	overrules := e.Forced.After(other.Installed)
	isOverruled := other.Forced.After(e.Installed)
	if overrules != isOverruled {
		return overrules
	}
	order := cmp.Or(
		e.Published.Compare(other.Published),
		e.Installed.Compare(other.Installed),
		cmp.Compare(e.Digest, other.Digest),
	)
	return order > 0
}

// Editions lists compiled files.
type Editions map[feed.Name]Edition

func editionsOf(infos []feed.Info) Editions {
	all := Editions{}
	for _, info := range infos {
		all[info.Name] = Edition{Digest: info.Digest, Size: info.Size, Advisories: info.Advisories, Published: info.Published}
	}
	return all
}

func (all Editions) names() []feed.Name { return slices.Sorted(maps.Keys(all)) }

func (all Editions) has(name feed.Name) bool {
	_, has := all[name]
	return has
}

func (all Editions) filter(keep func(feed.Name, Edition) bool) Editions {
	kept := Editions{}
	for name, e := range all {
		if keep(name, e) {
			kept[name] = e
		}
	}
	return kept
}

// with returns the editions of both lists. For a name in both, others counts.
func (all Editions) with(others Editions) Editions {
	both := Editions{}
	maps.Copy(both, all)
	maps.Copy(both, others)
	return both
}

// laterThan returns the editions that a node with others should take.
func (all Editions) laterThan(others Editions) Editions {
	return all.filter(func(name feed.Name, e Edition) bool { return e.supersedes(others[name]) })
}

// without returns the editions whose content others lack.
func (all Editions) without(others Editions) Editions {
	return all.filter(func(name feed.Name, e Edition) bool { return e.Digest != others[name].Digest })
}

func (all Editions) ofKind(kind feed.Kind) Editions {
	return all.filter(func(name feed.Name, _ Edition) bool {
		own, _ := name.Kind()
		return own == kind
	})
}
