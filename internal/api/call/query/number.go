package query

import (
	"cmp"
	"math"
	"math/big"
	"strconv"
)

// number is a numeric value from an item or a query. Integers of any size compare
// exactly.
type number struct {
	rounded float64
	text    string
}

// parseNumber parses text and reports whether it is a number.
func parseNumber(text string) (number, bool) {
	f, err := strconv.ParseFloat(text, 64)
	return number{f, text}, err == nil && !math.IsNaN(f)
}

func (n number) compare(other number) int {
	if n.rounded != other.rounded || math.Abs(n.rounded) < 1<<53 {
		return cmp.Compare(n.rounded, other.rounded)
	}
	a, isInteger := new(big.Int).SetString(n.text, 10)
	if b, ok := new(big.Int).SetString(other.text, 10); ok && isInteger {
		return a.Cmp(b)
	}
	return 0
}
