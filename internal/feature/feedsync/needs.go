package feedsync

import (
	"slices"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/agents/vulnerability/finding"
)

// System is an operating system as the agent database has it.
type System struct {
	Platform string `json:"os_platform"`
	Version  string `json:"os_version"`
}

// needs lists the files that agents need, sorted, for each kind of feed.
type needs map[feed.Kind][]feed.Name

// maxNeeded bounds the releases of one kind, because agents report their systems themselves.
const maxNeeded = 32

func needsOf(systems []System) needs {
	n := needs{}
	for _, system := range systems {
		if kind, name, isScanned := finding.FeedFor(system.Platform, system.Version); isScanned && name != "" {
			n.add(kind, name)
			n.add(feed.Exploited, feed.Name(feed.Exploited))
		}
	}
	return n
}

func (n needs) add(kind feed.Kind, name feed.Name) {
	if at, isKnown := slices.BinarySearch(n[kind], name); !isKnown && len(n[kind]) < maxNeeded {
		n[kind] = slices.Insert(n[kind], at, name)
	}
}

func (n needs) has(name feed.Name) bool {
	kind, _ := name.Kind()
	return slices.Contains(n[kind], name)
}

// mayUse reports whether scans may read a file. Debian's backports are compared with a later release.
func mayUse(needed []feed.Name, name feed.Name) bool {
	kind, _ := name.Kind()
	return slices.Contains(needed, name) || kind == feed.Debian && slices.ContainsFunc(needed, name.IsLaterThan)
}

// used returns the files that agents need.
func (n needs) used(files Editions) Editions {
	return files.filter(func(name feed.Name, _ Edition) bool { return n.has(name) })
}

// awaited returns the needed releases that have no file, and that no download has been asked for.
func (n needs) awaited(v *view, o origin) []feed.Name {
	return slices.DeleteFunc(slices.Clone(n.of(o)), func(name feed.Name) bool {
		return v.isPresent(name) || slices.Contains(v.receiptOf(o).Absent, name)
	})
}

// missingOf names what the agents lack of an origin: all of it, or single releases. A release that the
// publisher doesn't cover isn't missing.
func (n needs) missingOf(v *view, o origin) (subjects []string) {
	if len(o.own(v.present)) == 0 {
		return []string{o.subject()}
	}
	awaited := n.awaited(v, o)
	for _, name := range n.of(o) {
		awaitsDownload := v.mayDownload() && slices.Contains(awaited, name)
		if v.isLost(name) || v.isRemoved(name) || awaitsDownload {
			subjects = append(subjects, string(name))
		}
	}
	return subjects
}

// missing returns the needed feeds and releases that this node lacks.
func (n needs) missing(v *view) (subjects []string) {
	for _, o := range n.origins(&v.settings.URLs) {
		subjects = append(subjects, n.missingOf(v, o)...)
	}
	slices.Sort(subjects)
	return subjects
}
