package bundle

import "fmt"

// Limits bounds the size of a package that Read accepts (docs/protocol/hostile-peers.md). A field
// that is not positive takes its value from DefaultLimits.
type Limits struct {
	Members     int   // per package, including the metadata
	PathBytes   int   // per path
	MemberBytes int64 // per member, uncompressed
	TotalBytes  int64 // per package, uncompressed
}

// DefaultLimits returns limits that are far above the size of normal packages.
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

// A LimitError reports which limit a package exceeds.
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
