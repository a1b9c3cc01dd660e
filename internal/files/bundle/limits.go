package bundle

import "fmt"

// Limits bounds the size of a bundle that Read accepts (docs/internals/hostile-peers.md). A field
// that is not positive takes its value from DefaultLimits.
type Limits struct {
	Members     int   // maximum number of files in a bundle, including the metadata file
	PathBytes   int   // maximum length of a path
	MemberBytes int64 // maximum uncompressed size of one file
	TotalBytes  int64 // maximum uncompressed size of all files together
}

// DefaultLimits returns limits that are far above the size of normal bundles.
func DefaultLimits() Limits {
	return Limits{Members: 1_000_001, PathBytes: 4096, MemberBytes: 16 << 30, TotalBytes: 16 << 30}
}

func (l Limits) orDefault() Limits {
	d := DefaultLimits()
	return Limits{
		Members:     positive(l.Members, d.Members),
		PathBytes:   positive(l.PathBytes, d.PathBytes),
		MemberBytes: positive(l.MemberBytes, d.MemberBytes),
		TotalBytes:  positive(l.TotalBytes, d.TotalBytes),
	}
}

func positive[N int | int64](n, otherwise N) N {
	if n > 0 {
		return n
	}
	return otherwise
}

// A LimitError reports which limit a bundle exceeds.
type LimitError struct {
	What  string // "members", "bytes of a path", "bytes of a member" or "bytes in all"
	Limit int64
}

// Error names the limit.
func (e *LimitError) Error() string {
	return fmt.Sprintf("package has more than %d %s", e.Limit, e.What)
}

const (
	limitMembers = "members"
	limitPath    = "bytes of a path"
	limitMember  = "bytes of a member"
	limitTotal   = "bytes in all"
)
