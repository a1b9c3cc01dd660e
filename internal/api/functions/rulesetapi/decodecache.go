package rulesetapi

import (
	"bytes"
	"encoding/json"
	"sync"
)

// maxDecodedBytes limits the total JSON size of the items in a decodeCache. Decoded
// items take about eight times as much memory.
const maxDecodedBytes = 8 << 20

// decodeCache memoises decoded items for requests that search, filter or sort. The key
// is the address of an item's first byte, which works because items are shared and
// immutable.
type decodeCache struct {
	mu        sync.Mutex
	bytesLeft int
	items     map[*byte]any
}

func newDecodeCache() *decodeCache {
	return &decodeCache{bytesLeft: maxDecodedBytes, items: map[*byte]any{}}
}

// decode returns the decoded item. Numbers are decoded as json.Number.
func (v *decodeCache) decode(item json.RawMessage) (any, error) {
	v.mu.Lock()
	known, ok := v.items[&item[0]]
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
	if v.bytesLeft >= len(item) {
		v.bytesLeft -= len(item)
		v.items[&item[0]] = value
	}
	return value, nil
}
