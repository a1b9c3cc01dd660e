package query

import (
	"encoding/json"
	"fmt"
)

// Filters maps a field name to its accepted values. A row passes a filter if the field
// has one of the values.
type Filters map[string]Values

// Values is an argument that accepts a single value or an array of values.
type Values []string

// UnmarshalJSON accepts a string, a number or an array of them. null becomes [Null].
func (v *Values) UnmarshalJSON(data []byte) error {
	var list []json.RawMessage
	if err := json.Unmarshal(data, &list); err != nil || list == nil {
		list = []json.RawMessage{data}
	}
	for _, raw := range list {
		s := Null
		if err := json.Unmarshal(raw, &s); err != nil {
			var n json.Number
			if err := json.Unmarshal(raw, &n); err != nil {
				return fmt.Errorf("neither a string nor a number: %w", err)
			}
			s = n.String()
		}
		*v = append(*v, s)
	}
	return nil
}
