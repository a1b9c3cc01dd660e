package decoder

import (
	"cmp"
	"slices"

	"testudo/internal/analysis/rules/rulexml"
)

// turn orders the top-level decoders. Those of the same turn are tried in the order of loading.
// The later turns let shipped decoders, which load first, leave logs to the user's own.
type turn uint8

const (
	inOrder  turn = iota
	fallback      // status="fallback": tried after all ordinary decoders
	catchAll      // status="catch-all": tried last, and doesn't decide where the syslog header ends
)

func turnOf(decoder *rulexml.Element) turn {
	switch status, _ := decoder.Attr("status"); status {
	case "fallback":
		return fallback
	case "catch-all":
		return catchAll
	}
	return inOrder
}

// IsDeferred reports whether a top-level <decoder> is tried after the decoders of later files.
func IsDeferred(decoder *rulexml.Element) bool { return turnOf(decoder) != inOrder }

func sortByTurn(tops []*node) {
	slices.SortStableFunc(tops, func(a, b *node) int { return cmp.Compare(a.turn, b.turn) })
}
