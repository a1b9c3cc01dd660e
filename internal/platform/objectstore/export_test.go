package objectstore

import "time"

// Shrink makes a bucket use smaller parts and pages.
func Shrink(s Store, partBytes int64) {
	if b, ok := s.(*bucket); ok {
		b.partBytes, b.pageEntries = partBytes, 3
	}
}

// SetStallTime makes a bucket give up sooner.
func SetStallTime(s Store, limit time.Duration) { s.(*bucket).stallTime = limit }
