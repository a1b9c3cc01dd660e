package result

import (
	"bytes"
	"encoding/json"
	"math/big"
	"slices"
	"strconv"

	"testudo/internal/platform/jsontext"
)

// valueMerger merges JSON values recursively.
type valueMerger struct {
	// priority lists the preferred strings, highest priority first. When two different
	// strings are merged, a preferred one replaces the other.
	priority []string
}

// olderThan is the name of the only member whose string values are never joined with
// "|" when merged. It echoes the time span given in the request, which is the same for
// all nodes.
const olderThan = "older_than"

// objects returns a copy of the first object with the second object's members added.
// Members present in both are merged.
func (v valueMerger) objects(a, b Object) (Object, error) {
	merged := slices.Clone(a)
	places := make(map[string]int, len(a))
	for i, m := range a {
		places[m.Name] = i
	}
	for _, m := range b {
		i, there := places[m.Name]
		if !there {
			places[m.Name] = len(merged)
			merged = append(merged, m)
			continue
		}
		value, err := v.mergeValues(m.Name, merged[i].Value, m.Value)
		if err != nil {
			return nil, err
		}
		merged[i].Value = value
	}
	return merged, nil
}

// kind returns the first byte of a JSON value, which identifies its type. It returns
// '0' for any number and 'n' for empty input.
func kind(v json.RawMessage) byte {
	v = bytes.TrimLeft(v, " \t\r\n")
	if len(v) == 0 {
		return 'n'
	}
	if c := v[0]; c == '-' || '0' <= c && c <= '9' {
		return '0'
	}
	return v[0]
}

// mergeValues merges the two values of the named member. If the first is null, it
// returns the second. If their types differ or can't be combined, it returns the first.
func (v valueMerger) mergeValues(name string, a, b json.RawMessage) (json.RawMessage, error) {
	ka, kb := kind(a), kind(b)
	switch {
	case ka == 'n':
		return b, nil
	case ka != kb:
		return a, nil
	case ka == '{':
		return v.mergeObjects(a, b)
	case ka == '[':
		return mergeLists(a, b)
	case ka == '0':
		return add(a, b), nil
	case ka == '"' && name != olderThan:
		return v.mergeStrings(a, b)
	}
	return a, nil
}

func (v valueMerger) mergeObjects(a, b json.RawMessage) (json.RawMessage, error) {
	left, err := members(a)
	if err != nil {
		return nil, err
	}
	right, err := members(b)
	if err != nil {
		return nil, err
	}
	merged, err := v.objects(left, right)
	return merged.append(nil), err
}

// mergeStrings returns the string with the higher priority. If the strings differ and
// neither has a priority, it joins them with "|".
func (v valueMerger) mergeStrings(a, b json.RawMessage) (json.RawMessage, error) {
	left, err := decodeString(a)
	if err != nil {
		return nil, err
	}
	right, err := decodeString(b)
	if err != nil {
		return nil, err
	}
	if left == right {
		return a, nil
	}
	for _, first := range v.priority {
		if left == first {
			return a, nil
		}
		if right == first {
			return b, nil
		}
	}
	return jsontext.AppendUTF8(nil, left+"|"+right), nil
}

// mergeLists concatenates a and b and removes duplicates.
func mergeLists(a, b json.RawMessage) (json.RawMessage, error) {
	limit := len(a) + len(b)
	left, err := elements(a, limit, "list")
	if err != nil {
		return nil, err
	}
	right, err := elements(b, limit, "list")
	if err != nil {
		return nil, err
	}
	seen := make(map[string]struct{}, len(left)+len(right))
	merged := make([]json.RawMessage, 0, len(left)+len(right))
	for _, element := range slices.Concat(left, right) {
		key := canonical(element)
		if _, twice := seen[key]; twice {
			continue
		}
		seen[key] = struct{}{}
		merged = append(merged, element)
	}
	return jsontext.AppendArray(nil, merged, func(dst []byte, e json.RawMessage) []byte { return append(dst, e...) }), nil
}

// canonical returns a normal form of v that ignores white space, escapes and member
// order.
func canonical(v json.RawMessage) string {
	dec := json.NewDecoder(bytes.NewReader(v))
	dec.UseNumber()
	var decoded any
	if dec.Decode(&decoded) != nil {
		return string(v)
	}
	text, err := json.Marshal(decoded)
	if err != nil {
		return string(v)
	}
	return string(text)
}

// maxDigits is the maximum number of digits of the integers that the function add can
// sum exactly.
const maxDigits = 64

// add sums two JSON numbers: integers exactly, others in floating point. It returns the
// first number if the sum overflows a float64.
func add(a, b json.RawMessage) json.RawMessage {
	if len(a) <= maxDigits && len(b) <= maxDigits {
		x, wholeA := new(big.Int).SetString(string(a), 10)
		y, wholeB := new(big.Int).SetString(string(b), 10)
		if wholeA && wholeB {
			return json.RawMessage(x.Add(x, y).String())
		}
	}
	x, errA := strconv.ParseFloat(string(a), 64)
	y, errB := strconv.ParseFloat(string(b), 64)
	text, err := json.Marshal(x + y)
	if errA != nil || errB != nil || err != nil {
		return a
	}
	return text
}
