package trust

import (
	"net/netip"
	"slices"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

// lastGood is the content of layout.LastGoodTrusted: the list that was last in effect.
type lastGood struct {
	Version int            `json:"version"`
	Text    string         `json:"text"`
	Kept    []netip.Prefix `json:"kept,omitempty"` // see List.Kept
}

var lastGoodFile = statefile.File[lastGood]{Name: layout.LastGoodTrusted, Mode: 0o640, Version: 1}

func (g lastGood) equals(other lastGood) bool {
	return g.Text == other.Text && slices.Equal(g.Kept, other.Kept)
}

func (g lastGood) list() *List {
	l := Parse(g.Text)
	for _, network := range g.Kept {
		if network.IsValid() && !l.has(network) && len(l.Kept) < MaxEntries {
			l.add(Entry{Network: network})
			l.Kept = append(l.Kept, network)
		}
	}
	return l
}

// keptAfter returns the networks that stay trusted after a change to a list that is blank or has invalid lines.
// A change that adds no invalid line removes entries on purpose, so an old mistake never gets in its way.
func (g lastGood) keptAfter(next *List, isBlank bool) (kept []netip.Prefix) {
	before := g.list()
	isOld := map[string]bool{}
	for _, m := range before.Mistakes {
		isOld[m.text] = true
	}
	isAccident := isBlank || slices.ContainsFunc(next.Mistakes, func(m Mistake) bool { return !isOld[m.text] })
	for _, e := range before.Entries {
		if !next.has(e.Network) && (isAccident || slices.Contains(before.Kept, e.Network)) {
			kept = append(kept, e.Network)
		}
	}
	return kept
}

// lastGood returns the saved list, or else the last one that f has read. The saved one comes first, because f
// is only as current as its last use. The caller holds f.mu.
func (f *File) lastGood() (_ lastGood, exists bool) {
	if saved, err := statefile.LoadFrom(f.home, lastGoodFile); err == nil {
		return saved, true
	}
	return f.state, f.list != nil
}

// Save stores the list that is in effect, if it has changed. All readers of the home fall back to it.
func (f *File) Save() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	_ = f.refresh() // the last good list then stays in effect
	if f.list == nil || f.saved.Version != 0 && f.saved.equals(f.state) {
		return nil
	}
	root, err := home.Open(f.home)
	if err != nil {
		return err
	}
	defer root.Close()

	next := f.state
	next.Version = lastGoodFile.Version
	if saved, err := statefile.Load(root, lastGoodFile); err != nil || !saved.equals(next) {
		if err := statefile.Save(root, lastGoodFile, next); err != nil {
			return err
		}
	}
	f.saved = next
	return nil
}
