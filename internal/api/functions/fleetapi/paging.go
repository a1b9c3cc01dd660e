package fleetapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"hash/crc32"
	"slices"
	"sort"
	"strings"

	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
)

// cursor is the decoded form of Answer.Next.
type cursor struct {
	Key []byte `json:"k"` // key of the last row

	// In a list by agent:
	Agent agent.ID `json:"a,omitempty"` // agent of the last row
	Total int      `json:"t,omitempty"` // as the first page has counted it

	// In a ranked list:
	Rows int    `json:"r,omitempty"` // on all earlier pages
	Sum  uint32 `json:"s,omitempty"` // checksum of their keys, in any order
}

func (c cursor) String() string {
	encoded, _ := json.Marshal(c) // can't fail for these types
	return base64.RawURLEncoding.EncodeToString(encoded)
}

func parseCursor(text string) (*cursor, error) {
	if text == "" {
		return nil, nil
	}
	var c cursor
	encoded, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(encoded, &c) != nil || c.Rows < 0 {
		return nil, invalid("after must be the member next of the previous page")
	}
	return &c, nil
}

// keyed is the key of a row, and its index in the unsorted rows.
type keyed struct {
	key string
	row int
}

func sortByKey[R Row](rows []R) []keyed {
	list := make([]keyed, len(rows))
	for i := range rows {
		list[i] = keyed{rows[i].key(), i}
	}
	slices.SortFunc(list, func(a, b keyed) int { return strings.Compare(a.key, b.key) })
	return list
}

// firstAfter returns the index of the first row with a greater key.
func firstAfter(sorted []keyed, key []byte) int {
	return sort.Search(len(sorted), func(i int) bool { return sorted[i].key > string(key) })
}

func sumOf(list []keyed) (sum uint32) {
	for _, k := range list {
		sum += crc32.ChecksumIEEE([]byte(k.key))
	}
	return sum
}

// pageOf sorts all rows of a list, and returns the page that the query asks for.
func pageOf[R Row](in *inquiry, rows []R) *Answer[R] {
	list := sortByKey(rows)
	rank := ranking[R]()
	isRanked := rank != nil && !in.IsUnranked
	if isRanked {
		slices.SortStableFunc(list, func(a, b keyed) int { return rank(rows[a.row], rows[b.row]) })
	}

	var start int
	switch {
	case in.cursor == nil:
		start = min(in.Offset, len(list))
	case isRanked:
		start = min(in.cursor.Rows, len(list))
		if sumOf(list[:start]) != in.cursor.Sum {
			in.coverage.note("The ranking has changed since the previous page, so rows may be missing or repeated. " +
				"An unranked list avoids that.")
		}
	default:
		start = firstAfter(list, in.cursor.Key)
	}

	end := min(start+in.Limit, len(list))
	a := &Answer[R]{Items: make([]R, 0, end-start), Total: len(list)}
	for _, k := range list[start:end] {
		a.Items = append(a.Items, rows[k.row])
	}
	if end < len(list) {
		a.Next = cursor{Key: []byte(list[end-1].key), Rows: end, Sum: sumOf(list[:end])}.String()
	}
	return a
}

// pageByAgent returns a page of a list that has rows for each agent. count returns the number of an
// agent's rows, and a function that builds them, which is only called for the agents of the page.
// The first page counts all agents. A later one starts at its cursor, and stops when it is full.
func pageByAgent[R Row](ctx context.Context, in *inquiry, count func(*host) (int, func() []R)) (*Answer[R], error) {
	a := &Answer[R]{Items: []R{}}
	var batch agentapi.Range
	if in.cursor != nil {
		batch = agentapi.Range{From: in.cursor.Agent, Limit: firstBatch}
	}
	var last cursor
	hasMore := false
	err := in.walk(ctx, batch, func(h *host) bool {
		if h.whyLacking != "" {
			return true
		}
		n, build := count(h)
		start := max(0, in.Offset-a.Total)
		a.Total += n
		if hasMore || start >= n {
			return true
		}
		rows := build()
		list := sortByKey(rows)
		if in.cursor != nil && in.cursor.Agent == h.record.ID {
			start = firstAfter(list, in.cursor.Key)
		}
		end := min(n, start+in.Limit-len(a.Items))
		for _, k := range list[start:end] {
			a.Items = append(a.Items, rows[k.row])
		}
		if end > start {
			last = cursor{Agent: h.record.ID, Key: []byte(list[end-1].key)}
		}
		hasMore = end < n
		return !hasMore || in.cursor == nil
	})
	if in.cursor != nil {
		a.Total = in.cursor.Total
	}
	if hasMore {
		last.Total = a.Total
		a.Next = last.String()
	}
	return a, err
}
