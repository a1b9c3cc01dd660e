package hostfactsync

import (
	"encoding/binary"
	"errors"
	"math"
	"time"
	"unique"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/installation/agent"
)

// This file holds the messages (docs/internals/extensions.md#facts-of-hosts). Another format needs another feature.

const (
	feature = "hosts"
	command = "t_hosts"

	pageAgents = 2048
	maxRequest = 20 * (pageAgents + 1)
	// A reply ends with the agent that takes it beyond pageBytes.
	pageBytes = 512 << 10
	maxReply  = pageBytes + hostfacts.MaxHostBytes + 24*hostfacts.MaxItems
)

// The forms of an agent's facts in a reply.
const (
	noHost = iota
	sameHost
	newHost
)

var errMalformed = errors.New("malformed message about hosts")

// request asks a worker about some of its agents.
type request struct {
	topic     hostfacts.Topics
	patience  time.Duration
	ids       []agent.ID
	revisions []uint64 // revisions of the master's copies; 0 for none
}

func (r request) encode() []byte {
	var w writer
	w.number(uint64(r.topic))
	w.number(uint64(max(r.patience.Milliseconds(), 0)))
	for i, id := range r.ids {
		w.number(uint64(id))
		w.number(r.revisions[i])
	}
	return w.out
}

func decodeRequest(payload []byte) (q request, err error) {
	r := reader{rest: payload}
	q.topic = hostfacts.Topics(r.upTo(int(hostfacts.Checks)))
	milliseconds := min(r.number(), uint64(hostfacts.Patience.Milliseconds()))
	q.patience = time.Duration(milliseconds) * time.Millisecond
	for len(r.rest) > 0 {
		q.ids = append(q.ids, agent.ID(r.upTo(math.MaxInt32)))
		q.revisions = append(q.revisions, r.number())
	}
	isSingleTopic := q.topic == hostfacts.Software || q.topic == hostfacts.Ports || q.topic == hostfacts.Checks
	if !isSingleTopic || len(q.ids) > pageAgents {
		r.fail()
	}
	return q, r.err
}

// encodeReply encodes as many of the entries as fit into a page.
func encodeReply(entries []hostfacts.Entry, revisions []uint64) []byte {
	w := &writer{}
	packages := listWriter(w, func(p hostfacts.Package) {
		w.texts(p.Name, p.Version, p.Architecture, p.Source, p.Format, p.Vendor)
	})
	ports := listWriter(w, func(p hostfacts.Port) {
		w.texts(p.Protocol, p.Address, p.Process)
		w.number(uint64(p.Number))
	})
	checks := listWriter(w, func(c hostfacts.Check) {
		w.texts(c.Policy, c.Title)
		w.number(uint64(c.ID))
	})

	for i := 0; i < len(entries) && len(w.out) < pageBytes; i++ {
		w.number(uint64(entries[i].Gap))
		w.number(uint64(max(entries[i].AsOf.UnixMilli(), 0)))
		switch h := entries[i].Host; {
		case h == nil:
			w.number(noHost)
		case h.Revision == revisions[i]:
			w.number(sameHost)
		default:
			w.number(newHost)
			w.number(h.Revision)
			for _, field := range h.System.Fields() {
				w.texts(*field)
			}
			packages(h.Packages)
			ports(h.Ports)
			checks(h.Failed)
			checks(h.Passed)
		}
	}
	return w.out
}

// decodeReply returns the entries of the first agents of a request, at least one. known has the hosts
// whose revisions the request named.
func decodeReply(payload []byte, ids []agent.ID, known []*hostfacts.Host) ([]hostfacts.Entry, error) {
	if len(payload) == 0 || len(payload) > maxReply {
		return nil, errMalformed
	}
	r := &reader{rest: payload}
	packages := listReader(r, func() hostfacts.Package {
		return hostfacts.Package{
			Name:         r.text(),
			Version:      r.text(),
			Architecture: r.text(),
			Source:       r.text(),
			Format:       r.text(),
			Vendor:       r.text(),
		}
	})
	ports := listReader(r, func() hostfacts.Port {
		return hostfacts.Port{
			Protocol: r.text(),
			Address:  r.text(),
			Process:  r.text(),
			Number:   uint16(r.upTo(math.MaxUint16)),
		}
	})
	checks := listReader(r, func() hostfacts.Check {
		return hostfacts.Check{Policy: r.text(), Title: r.text(), ID: int(r.number())}
	})

	entries := make([]hostfacts.Entry, 0, len(ids))
	now := uint64(time.Now().UnixMilli())
	for i := 0; i < len(ids) && len(r.rest) > 0; i++ {
		e := hostfacts.Entry{Gap: hostfacts.Gap(r.upTo(math.MaxUint8))}
		if asOf := r.number(); asOf != 0 {
			e.AsOf = time.UnixMilli(int64(min(asOf, now)))
		}
		switch r.upTo(newHost) {
		case sameHost:
			e.Host = known[i]
		case newHost:
			e.Host = &hostfacts.Host{ID: ids[i], Revision: r.number()}
			for _, field := range e.Host.System.Fields() {
				*field = r.text()
			}
			e.Host.Packages = packages()
			e.Host.Ports = ports()
			e.Host.Failed = checks()
			e.Host.Passed = checks()
		}
		if e.Host == nil && e.Gap == hostfacts.NoGap {
			r.fail()
		}
		entries = append(entries, e)
	}
	if len(r.rest) > 0 {
		r.fail()
	}
	return entries, r.err
}

type writer struct{ out []byte }

func (w *writer) number(n uint64) { w.out = binary.AppendUvarint(w.out, n) }

func (w *writer) texts(values ...string) {
	for _, value := range values {
		w.number(uint64(len(value)))
		w.out = append(w.out, value...)
	}
}

// listWriter returns a function that writes a list. It writes each value and each shared list only once.
func listWriter[T comparable](w *writer, writeValue func(T)) func([]unique.Handle[T]) {
	type identity struct {
		first  *unique.Handle[T]
		length int
	}
	lists := map[identity]uint64{}
	values := map[unique.Handle[T]]uint64{}
	return func(list []unique.Handle[T]) {
		var id identity
		if len(list) > 0 {
			id = identity{&list[0], len(list)}
		}
		if !writeReference(w, lists, id) {
			return
		}
		w.number(uint64(len(list)))
		for _, item := range list {
			if writeReference(w, values, item) {
				writeValue(item.Value())
			}
		}
	}
}

// writeReference writes the number of a key, counted from 1. For a new key it writes 0, and the caller
// must then write its content.
func writeReference[K comparable](w *writer, seen map[K]uint64, key K) (isNew bool) {
	n := seen[key]
	w.number(n)
	if n == 0 {
		seen[key] = uint64(len(seen) + 1)
	}
	return n == 0
}

// reader returns zero values after an error.
type reader struct {
	rest []byte
	err  error
}

func (r *reader) fail() { r.rest, r.err = nil, errMalformed }

func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.rest)
	if size <= 0 {
		r.fail()
		return 0
	}
	r.rest = r.rest[size:]
	return n
}

func (r *reader) upTo(limit int) int {
	n := r.number()
	if n > uint64(limit) {
		r.fail()
		return 0
	}
	return int(n)
}

func (r *reader) text() string {
	size := r.upTo(hostfacts.MaxTextBytes)
	if size > len(r.rest) {
		r.fail()
		return ""
	}
	value := string(r.rest[:size])
	r.rest = r.rest[size:]
	return value
}

// listReader is the counterpart of listWriter.
func listReader[T comparable](r *reader, readValue func() T) func() []unique.Handle[T] {
	var lists [][]unique.Handle[T]
	var values []unique.Handle[T]
	return func() []unique.Handle[T] {
		if n := r.upTo(len(lists)); n > 0 {
			return lists[n-1]
		}
		length := r.upTo(min(hostfacts.MaxItems, len(r.rest)))
		list := make([]unique.Handle[T], length)
		for i := range list {
			n := r.upTo(len(values))
			if n == 0 {
				values = append(values, unique.Make(readValue()))
				n = len(values)
			}
			list[i] = values[n-1]
		}
		lists = append(lists, list)
		return list
	}
}
