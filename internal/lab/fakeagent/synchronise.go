package fakeagent

import (
	"crypto/sha1" //nolint:gosec // the agent's protocol prescribes it
	"encoding/hex"
	"encoding/json"
	"sort"
)

// Rows is a table that an agent synchronises with its node (docs/reference/modules.md). Its rows
// are sorted by key.
type Rows interface {
	Len() int
	Key(i int) string
	Checksum(i int) string
}

// Check is a synchronisation message that describes a range of rows.
type Check struct {
	Type     string `json:"-"` // integrity_check_global, _left or _right, or integrity_clear
	Begin    string `json:"begin,omitempty"`
	Checksum string `json:"checksum,omitempty"`
	End      string `json:"end,omitempty"`
	ID       int    `json:"id"`             // the same for all messages of one synchronisation
	Tail     string `json:"tail,omitempty"` // for a left half only: the first key of the right half
}

// Data returns the JSON member "data" of the check's message.
func (c Check) Data() []byte {
	data, _ := json.Marshal(c) //nolint:errchkjson // strings and an integer can't fail
	return data
}

// FirstCheck returns the message that starts a synchronisation.
func FirstCheck(rows Rows, id int) Check {
	if rows.Len() == 0 {
		return Check{Type: "integrity_clear", ID: id}
	}
	return checkOf("integrity_check_global", rows, 0, rows.Len(), id)
}

// React returns the agent's response when the node answers check c with "no_data" or
// "checksum_fail". The response is either further checks or the indexes of the rows to
// send.
func React(rows Rows, c Check, reply string) (checks []Check, states []int) {
	from := sort.Search(rows.Len(), func(i int) bool { return rows.Key(i) >= c.Begin })
	to := sort.Search(rows.Len(), func(i int) bool { return rows.Key(i) > c.End })
	switch {
	case reply == "no_data", reply == "checksum_fail" && to-from == 1:
		for i := from; i < to; i++ {
			states = append(states, i)
		}
	case reply == "checksum_fail" && to-from > 1:
		middle := from + (to-from)/2
		left := checkOf("integrity_check_left", rows, from, middle, c.ID)
		right := checkOf("integrity_check_right", rows, middle, to, c.ID)
		left.Begin, left.Tail, right.End = c.Begin, right.Begin, c.End
		checks = []Check{left, right}
	}
	return checks, states
}

// checkOf returns the Check for the rows in the index range [from, to).
func checkOf(kind string, rows Rows, from, to, id int) Check {
	hash := sha1.New() //nolint:gosec // see the import
	for i := from; i < to; i++ {
		hash.Write([]byte(rows.Checksum(i)))
	}
	return Check{Type: kind, Begin: rows.Key(from), End: rows.Key(to - 1), Checksum: hex.EncodeToString(hash.Sum(nil)), ID: id}
}
