package alertsearch

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/call/result"
)

const (
	maxHits          = 10_000 // in one answer; index.max_result_window
	documentsPerRead = 250
)

// newestFirst is the only order that the indexer is asked for. Sorting by _id as well would load
// the ids of whole indices into its heap, so the rows of one millisecond are sorted here.
var newestFirst = object{timeField: object{"order": "desc", "unmapped_type": "date"}}

// place returns a row that has only the time, the node and the position of a document.
func (in *indices) place(id string, ms int64, node string) Row {
	t := time.UnixMilli(ms).UTC()
	at := Position{Day: dayfile.DayOf(t), Document: id, Archive: in.archives}
	return Row{Time: t, Node: cmp.Or(node, in.Store.cfg.Node), Position: at}
}

// newest returns the places of the newest documents that match, in the order of compareRows.
func (s *indexerSearch) newest(ctx context.Context, match object, size int) (rows []Row, err error) {
	a, err := s.search(ctx, &s.problems, match, object{"size": size, "sort": newestFirst, "_source": false, "docvalue_fields": []string{nodeName}})
	if err != nil {
		return nil, err
	}
	for _, h := range a.Hits.Hits {
		if len(h.Sort) > 0 {
			rows = append(rows, s.place(h.ID, h.Sort[0], strings.Join(h.Fields[nodeName], "")))
		}
	}
	slices.SortFunc(rows, func(a, b Row) int { return compareRows(&a, &b) })
	return rows, nil
}

// allAt returns the places of all documents of one millisecond that match.
func (s *indexerSearch) allAt(ctx context.Context, match object, t time.Time) ([]Row, error) {
	rows, err := s.newest(ctx, allOf(match, between(t, t.Add(time.Millisecond))), maxHits)
	if len(rows) == maxHits {
		s.report("The indexer has %d or more matches in one millisecond, so pages may skip or repeat some.", maxHits)
	}
	return rows, err
}

// skipEarlierPages limits the search to the documents after the cursor.
func (s *indexerSearch) skipEarlierPages(ctx context.Context) error {
	cursor, _ := parseCursor(s.Cursor) // the request is valid
	if cursor == nil {
		return nil
	}
	rows, err := s.allAt(ctx, s.match, cursor.Time)
	shown := slices.DeleteFunc(rows, func(r Row) bool { return compareRows(&r, cursor) > 0 })
	s.match = allOf(s.match, between(time.Time{}, cursor.Time.Add(time.Millisecond)), not(documentsOf(shown)))
	return err
}

func documentsOf(rows []Row) object {
	ids := make([]string, len(rows))
	for i := range rows {
		ids[i] = rows[i].Position.Document
	}
	return object{"ids": object{"values": ids}}
}

func (s *indexerSearch) addRows(ctx context.Context, r *reply) error {
	if s.Rows == 0 {
		return nil
	}
	limit := min(s.Rows, maxHits-1)
	places, err := s.newest(ctx, s.matches(), limit+1)
	if r.More = len(places) > limit; r.More && places[limit].Time.Equal(places[limit-1].Time) {
		t := places[limit].Time // the indexer has returned any few of this millisecond
		var tied []Row
		tied, err = s.allAt(ctx, s.matches(), t)
		places = append(slices.DeleteFunc(places, func(r Row) bool { return r.Time.Equal(t) }), tied...)
	}
	if err != nil {
		return err
	}
	room := maxReplyText
	for batch := range slices.Chunk(places[:min(limit, len(places))], documentsPerRead) {
		rows, err := s.read(ctx, batch, s.JSON)
		if err != nil {
			return err
		}
		for _, row := range rows {
			if room -= len(row.JSON); room < 0 && len(r.Rows) > 0 {
				r.More = true
				return nil
			}
			r.Rows = append(r.Rows, row)
		}
	}
	return nil
}

// read returns the whole rows for places. It checks the permission for each again.
func (s *indexerSearch) read(ctx context.Context, places []Row, withJSON bool) (rows []Row, err error) {
	first, last := slices.MinFunc(places, byTime).Time, slices.MaxFunc(places, byTime).Time
	a, err := s.search(ctx, &s.problems, allOf(between(first, last.Add(time.Millisecond)), documentsOf(places)), object{"size": maxHits})
	if err != nil {
		return nil, err
	}
	sources := map[string]json.RawMessage{}
	for _, h := range a.Hits.Hits {
		sources[h.ID] = h.Source
	}
	var reader lineReader
	for _, place := range places {
		line := s.visible.show(restore(sources[place.Position.Document]))
		row, ok := reader.row(line, place.Position, withJSON)
		if !ok || s.visible.hidesRow(&row) {
			s.report("Some of the indexer’s matches are counted but not shown, because they have changed or aren’t alerts.")
			continue
		}
		row.Node = place.Node
		row.Time = place.Time
		rows = append(rows, row)
	}
	all := make([]*Row, len(rows))
	for i := range rows {
		all[i] = &rows[i]
	}
	s.Store.addGroups(ctx, &s.problems, all)
	return rows, nil
}

func byTime(a, b Row) int { return a.Time.Compare(b.Time) }

// restore returns the original alert of a document (docs/reference/opensearch.md#documents),
// or nil if it isn't a JSON object.
func restore(document []byte) []byte {
	if !json.Valid(document) {
		return nil
	}
	members, err := result.SplitObject(document)
	if err != nil {
		return nil
	}
	var whole string
	if json.Unmarshal(members.Get("message"), &whole) == nil && strings.HasPrefix(whole, `{"timestamp":`) {
		return restore([]byte(whole))
	}
	var note struct{ Data json.RawMessage }
	if json.Unmarshal(members.Get("testudo"), &note) == nil && note.Data != nil {
		pieces := []string{""}
		if json.Unmarshal(note.Data, &pieces[0]) == nil || json.Unmarshal(note.Data, &pieces) == nil {
			_ = members.Set("data", json.RawMessage(strings.Join(pieces, ""))) // if it isn't JSON, the reduced data stays
		}
	}
	var place struct{ IP string } // the indexer's GeoLocation has no address
	hasOwnPlace := json.Unmarshal(members.Get("GeoLocation"), &place) == nil && place.IP != ""
	members = slices.DeleteFunc(members, func(m result.Member) bool {
		return m.Name == "GeoLocation" && !hasOwnPlace || slices.Contains([]string{"@timestamp", "input", "testudo"}, m.Name)
	})
	var line bytes.Buffer
	_ = json.Compact(&line, members.JSON()) // it is valid
	return line.Bytes()
}

// alert returns a node's alert at the position of a document. The error is ErrNoAlert, also if
// the user may not read its agent, or a message for users.
func (in *indices) alert(ctx context.Context, who User, node string, at Position) (*Alert, error) {
	ctx, cancel := context.WithTimeout(ctx, in.timeout)
	defer cancel()
	visible, err := in.Store.clearanceOf(ctx, who.Permissions, "")
	if err != nil {
		return nil, err
	}
	var p problems
	date := at.file().Date()
	match := allOf(between(date, date.Add(day)), oneOf(nodeName, []string{node}, in.Store.cfg.Node), documentsOf([]Row{{Position: at}}))
	found, err := in.search(ctx, &p, match, object{"size": 1})
	if err != nil {
		return nil, sentence(explain(err))
	}
	var a *Alert
	for _, h := range found.Hits.Hits {
		line := visible.show(restore(h.Source))
		a = new(lineReader).alert(line, at)
	}
	if a == nil || visible.hidesRow(&a.Row) {
		if failures := p.all(); len(failures) > 0 {
			return nil, sentence(failures[0])
		}
		return nil, ErrNoAlert
	}
	a.Node = node
	return a, in.Store.setGroups(ctx, a)
}
