package feedsync

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/download"
)

// receipt describes the last successful download from an origin.
type receipt struct {
	URLHash   string                      `json:"url_hash"`
	Version   download.Version            `json:"validators"`
	Parts     map[string]download.Version `json:"parts,omitempty"` // by the hash of each URL
	Succeeded time.Time                   `json:"succeeded"`
	Files     Editions                    `json:"files"`            // the origin's files afterwards
	Absent    []feed.Name                 `json:"absent,omitempty"` // releases that agents needed, but that it lacked
}

// receiptOf returns the last download from an origin, or zero.
func (v *view) receiptOf(o origin) receipt {
	if r := v.downloads[o.subject()]; r.URLHash == o.hash() {
		return r
	}
	return receipt{}
}

// attempt is one download from an origin.
type attempt struct {
	*Supplier
	origin   origin
	needed   []feed.Name // the origin's releases that agents run
	list     lister      // nil unless the origin is a release
	force    bool
	dir      string
	last     receipt // zero if everything must be downloaded
	previous *feed.Set
}

// fetched is the outcome of an attempt's requests.
type fetched struct {
	inputs      []feed.Input // also those that have failed
	isUnchanged bool         // the installed files are those that the inputs would give
	guessed     []string     // months that needn't exist
	version     download.Version
	parts       map[string]download.Version
}

// download fetches, compiles and installs the feed of an origin, unless it is unchanged. If only some
// months, streams or releases fail, it installs the others, and returns an error too.
func (s *Supplier) download(ctx context.Context, o origin, needed []feed.Name, force bool) error {
	if o.isForbidden() {
		return fmt.Errorf("this node doesn't contact %s, because it runs in a test or with %s", o.server(), OfflineVariable)
	}
	v := s.Store.refresh()
	a := attempt{Supplier: s, origin: o, needed: needed, force: force, previous: v.feeds}
	a.list = listerOf(o.kind)
	a.dir = path.Join(layout.FeedsWorkDir, o.subject())
	hasChangedSince := len(v.receiptOf(o).Files.without(v.present)) > 0
	if !force && !hasChangedSince && !slices.ContainsFunc(needed, v.isRemoved) {
		a.last = v.receiptOf(o)
	}

	h, partErr, err := a.run(ctx)
	if err != nil && o.second != "" && ctx.Err() == nil {
		h = fetched{} // the first address must not get the second one's validators
		err = a.runSecond(ctx, err)
	}
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return errors.Join(err, s.Store.holdBack(v.present, needed))
	}
	if err := s.Store.saveReceipt(o, h, needed); err != nil {
		return err
	}
	return partErr
}

// runSecond tries the publisher's second address after the first has failed.
func (a attempt) runSecond(ctx context.Context, firstErr error) error {
	a.origin.url = a.origin.second
	a.last = receipt{}
	if _, _, err := a.run(ctx); err != nil {
		return fmt.Errorf("%w; and at its second address: %w", firstErr, err)
	}
	return nil
}

// run returns partErr for the months, streams and releases that it has left out, and err if nothing is renewed.
func (a *attempt) run(ctx context.Context) (h fetched, partErr, err error) {
	defer a.Store.discard(a.dir)
	switch {
	case a.origin.kind == feed.Windows:
		h = a.fetchMonths(ctx)
	case a.origin.release != "":
		h, err = a.fetchParts(ctx)
	default:
		h, err = a.fetchWhole(ctx)
	}
	if err != nil {
		return fetched{}, nil, err
	}

	var faults faults
	for _, input := range h.inputs {
		if input.Err != nil {
			faults = append(faults, fmt.Errorf("%s: %w", input.Label, input.Err))
		}
	}
	if h.isUnchanged {
		return h, faults.orNil(), nil
	}
	infos, refusals, err := a.compile(ctx, h.inputs)
	if err != nil {
		return fetched{}, nil, err
	}
	for _, r := range refusals {
		switch {
		case r.Input.Err != nil, slices.Contains(h.guessed, r.Part):
		case r.Part == "" && a.origin.release != "":
			return fetched{}, nil, r.Err // the release's other files would lack its records
		default:
			faults = append(faults, r.Err)
			h.parts = nil // the next attempt must read it again
		}
	}
	if len(infos) == 0 && len(faults) > 0 {
		return fetched{}, nil, faults
	}
	refused, err := a.install(infos)
	for _, reason := range refused {
		faults = append(faults, errors.New(reason))
	}
	return h, faults.orNil(), err
}

// fetchWhole downloads a feed that is one file.
func (a *attempt) fetchWhole(ctx context.Context) (fetched, error) {
	name := path.Join(a.dir, "download")
	result, err := a.fetch(ctx, a.origin, name, a.last.Version)
	input := feed.Input{Path: a.Store.path(name), Label: "the answer of " + a.origin.server()}
	return fetched{inputs: []feed.Input{input}, isUnchanged: result.IsUnchanged, version: result.Version}, err
}

func (a *attempt) compiledDir() string { return path.Join(a.dir, "compiled") }

func (a *attempt) compile(ctx context.Context, inputs []feed.Input) ([]feed.Info, []feed.Refusal, error) {
	if err := a.Store.checkRoom(roomToCompile(inputs)); err != nil {
		return nil, nil, err
	}
	if err := a.Store.home.MkdirAll(a.compiledDir(), 0o750); err != nil {
		return nil, nil, err
	}
	options := feed.Options{Previous: a.previous, Rest: a.Pacer.Rest, Force: a.force}
	return feed.Salvage(ctx, a.Store.path(a.compiledDir()), inputs, options)
}

// roomToCompile estimates the size of the compiler's temporary and final files.
func roomToCompile(inputs []feed.Input) (size int64) {
	for _, input := range inputs {
		if info, err := os.Stat(input.Path); err == nil {
			size = max(size, 4*info.Size())
		}
	}
	return size
}

// install takes the origin's compiled files, except removed ones that no agent needs; see Store.accept.
func (a *attempt) install(infos []feed.Info) (refused []string, err error) {
	files := a.origin.own(editionsOf(infos))
	if len(files) == 0 {
		return nil, fmt.Errorf("the answer of %s has no advisory for %s", a.origin.server(), a.origin.subject())
	}
	v := a.Store.view()
	names := slices.DeleteFunc(files.names(), func(name feed.Name) bool { return v.isRemoved(name) && !mayUse(a.needed, name) })
	return a.Store.accept(batch{dir: a.compiledDir(), names: names, source: a.origin.server(), force: a.force})
}

func (s *Store) saveReceipt(o origin, h fetched, needed []feed.Name) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.viewLocked()
	s.record.Downloads[o.subject()] = receipt{
		URLHash:   o.hash(),
		Version:   h.version,
		Parts:     h.parts,
		Succeeded: time.Now().UTC(),
		Files:     o.own(v.present),
		Absent:    slices.DeleteFunc(slices.Clone(needed), v.isPresent),
	}
	return s.saveLocked()
}
