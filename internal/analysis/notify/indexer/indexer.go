// Package indexer sends alerts and archives to OpenSearch, in the indices and with the
// fields that Filebeat gives them (docs/opensearch.md).
//
// A record's id and index depend only on the record and its place in the files, and it is
// sent with the action "create". So it can be sent again after any failure, and is still
// indexed exactly once.
package indexer

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash"
	"log/slog"
	"strings"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/status"
)

// The names of the destinations.
const (
	AlertsName   = "indexer"
	ArchivesName = "indexer archives"
)

const (
	requestBytes      = 4 << 20  // less for some time after a failure
	smallRequestBytes = 64 << 10 // only the status 413 leads to less
	maxRequests       = 4        // in flight at once
)

// Options holds what a destination needs from the node.
type Options struct {
	Settings *config.Indexer
	Node     string // the node's name, which is part of each id
	Log      *slog.Logger
	Health   *status.Board // may be nil
}

// Destinations returns the destinations that the settings turn on. They don't connect yet.
func Destinations(o Options) (all []forward.Destination) {
	if o.Settings.Alerts {
		all = append(all, destination(o, AlertsName, forward.JSON, "alerts"))
	}
	if o.Settings.Archives {
		all = append(all, destination(o, ArchivesName, forward.Archives, "archives"))
	}
	return all
}

func destination(o Options, name string, source forward.Source, kind string) forward.Destination {
	client := opensearch.New(opensearch.Options(o.Settings.Client))
	s := &sender{
		node: o.Node, period: o.Settings.Period, client: client, requestBytes: requestBytes,
		converter: converter{root: newFields(suffixField(o.Settings.SuffixFrom), o.Settings.Suffixes)}, hash: sha256.New(),
		setup: setup{
			client: client, name: name, kind: kind, wantsGeoIP: o.Settings.GeoIP,
			log: o.Log.With("destination", name), health: o.Health.Scope(), warned: map[string]bool{},
		},
	}
	for _, value := range o.Settings.Suffixes {
		s.suffixes = append(s.suffixes, config.IndexSuffix(value)+"-")
	}
	return forward.Destination{
		Name: name, Source: source, Bulk: s, Config: o.Settings, Files: o.Settings.Client.Files(),
		Answer: func() string { return s.answer + s.setup.caveat() }, Verify: s.setup.verify,
		Close: func() {
			client.Close()
			s.setup.health.ClearOwn()
		},
	}
}

// suffixField returns the field of an alert that the setting suffix_from names, or "".
func suffixField(setting string) string {
	if label, isLabel := strings.CutPrefix(setting, config.SuffixFromLabel); isLabel {
		return "agent.labels." + label
	} else if setting == config.SuffixFromGroup {
		return "agent.groups"
	}
	return ""
}

// sender implements forward.Bulk.
type sender struct {
	node, period string
	suffixes     []string // for each listed value, its part of an index's name
	client       *opensearch.Client
	converter    converter
	setup        setup
	hash         hash.Hash
	scratch      []byte
	latest       indexOfDay

	waiting      []*entry // in the order of the files
	documents    []byte   // holds the waiting documents, so that a backlog causes little garbage
	waitingBytes int
	requestBytes int
	answer       string
}

// entry is a document that the indexer hasn't acknowledged yet.
type entry struct {
	index    string
	id       [28]byte
	document []byte
	address  int // see found.address

	form          form
	refusal       *opensearch.Error // why the whole document was refused
	unknownErrors int               // so far

	file   string
	offset int64
}

// actionBytes is about the size of the line before a document.
const actionBytes = 100

// Add implements forward.Bulk.
func (s *sender) Add(r forward.Record) (t time.Time, isFull bool, err error) {
	if cap(s.documents)-len(s.documents) < 2*len(r.Text) { // earlier documents stay in the old buffer
		s.documents = make([]byte, 0, max(2*cap(s.documents), 64<<10))
	}
	start := len(s.documents)
	extended, err := s.converter.convert(s.documents, r.Text)
	if err != nil {
		return t, false, err
	}
	s.documents = extended
	found, document := &s.converter.found, extended[start:]
	s.waiting = append(s.waiting, &entry{
		index: s.indexName(found), id: s.id(r, found.time), document: document, address: found.address,
		file: r.File, offset: r.Offset,
	})
	s.waitingBytes += actionBytes + len(document)
	return found.time, s.waitingBytes >= maxRequests*s.requestBytes, nil
}

// indexOfDay remembers a result of indexName.
type indexOfDay struct {
	day    time.Time
	suffix int
	name   string
}

// indexName returns a name such as wazuh-alerts-4.x-2026.05.14. Periods are in UTC.
func (s *sender) indexName(f *found) string {
	day := f.time.Truncate(24 * time.Hour)
	if s.latest.name != "" && s.latest.day.Equal(day) && s.latest.suffix == f.suffix {
		return s.latest.name
	}
	name := []byte("wazuh-" + s.setup.kind + "-4.x-")
	if f.suffix >= 0 {
		name = append(name, s.suffixes[f.suffix]...)
	}
	t := f.time.UTC()
	switch s.period {
	case "week":
		year, week := t.ISOWeek()
		name = fmt.Appendf(name, "%d.w%02d", year, week)
	case "month":
		name = t.AppendFormat(name, "2006.01")
	default:
		name = t.AppendFormat(name, "2006.01.02")
	}
	s.latest = indexOfDay{day, f.suffix, string(name)}
	return s.latest.name
}

// id returns a record's id (docs/reference/opensearch.md#ids). It must never change between
// releases. It begins with the time, because OpenSearch looks up ascending ids faster.
// The alert's own id wouldn't do, because it repeats across nodes and in archives. Nor would the
// offset alone, because a power cut can make the node use it again.
func (s *sender) id(r forward.Record, t time.Time) (id [28]byte) {
	text := append(append(append(append(s.scratch[:0], s.node...), 0), r.File...), 0)
	s.hash.Reset()
	s.hash.Write(binary.BigEndian.AppendUint64(text, uint64(r.Offset)))
	s.hash.Write(r.Text)
	s.scratch = s.hash.Sum(text)
	var raw [8 + 15]byte
	binary.BigEndian.PutUint64(raw[:], uint64(t.UnixMilli()))
	copy(raw[8:], s.scratch[len(text):])
	base64.RawURLEncoding.Encode(id[:], raw[2:])
	return id
}
