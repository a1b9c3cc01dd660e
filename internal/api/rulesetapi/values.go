package rulesetapi

import (
	"bytes"
	"encoding/json"
	"sync"
)

// maxDecodedBytes limits the total JSON size of the items in a decodeCache. Decoded
// items take about eight times as much memory.
const valuesBytes = 8 << 20

// decodeCache memoises decoded items for requests that search, filter or sort. The key
// is the address of an item's first byte, which works because items are shared and
// immutable.
type values struct {
	mu   sync.Mutex
	room int
	kept map[*byte]any
}

func newValues() *values { return &values{room: valuesBytes, kept: map[*byte]any{}} }

// decode returns the decoded item. Numbers are decoded as json.Number.
func (v *values) of(item json.RawMessage) (any, error) {
	v.mu.Lock()
	known, ok := v.kept[&item[0]]
	v.mu.Unlock()
	if ok {
		return known, nil
	}
	d := json.NewDecoder(bytes.NewReader(item))
	d.UseNumber()
	var value any
	if err := d.Decode(&value); err != nil {
		return nil, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.room >= len(item) {
		v.room -= len(item)
		v.kept[&item[0]] = value
	}
	return value, nil
}
