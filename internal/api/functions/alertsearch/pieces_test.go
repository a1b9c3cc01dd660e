package alertsearch

import "testing"

func TestBriefCache_IsBounded(t *testing.T) {
	var c briefCache
	var row Row
	b := &brief{}
	for range maxCachedBriefs + 10 {
		row.Position.Offset++
		c.put(&row, b)
		if len(c.briefs) > maxCachedBriefs {
			t.Fatalf("the cache holds %d briefs, want at most %d", len(c.briefs), maxCachedBriefs)
		}
	}
	if c.get(&row) != b {
		t.Error("the cache lacks the newest brief")
	}
}
