package query

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// Rules restricts how items may be sorted and selected.
type Rules struct {
	Sort   []string // sortable fields; nil means those of the first item
	Select []string // selectable fields; "a" also allows "a.b"; if nil, each item needs a selected field
	Always []string // fields added to every selection, unless Distinct is set

	// Decoded, if set, is called to decode an item, so that the caller can cache the
	// results. It must return the same value as a json.Decoder with UseNumber that
	// decodes into an "any". [Items] doesn't modify that value. If Decoded is nil, each
	// request decodes the items again.
	Decoded func(item json.RawMessage) (any, error)
}

// Items returns the requested page of items, and the number of matches before offset
// and limit apply. Items are JSON values, usually objects, and are decoded only if the
// request needs it. Errors are errcode.BadSortField, BadSelect and those of Parse.
func Items(r *Request, items []json.RawMessage, rules Rules) (page []json.RawMessage, total int, err error) {
	if rules.Sort == nil && r.Sort != nil && len(items) > 0 {
		rules.Sort = sortable(items[0], r.Sort.Fields)
	}
	if err := rules.check(r); err != nil {
		return nil, 0, err
	}
	items, err = rules.sortAndFilter(r, items)
	if err != nil {
		return nil, 0, err
	}
	if rules.Select == nil && r.Select != nil {
		if err := checkPresent(items, r.Select); err != nil {
			return nil, 0, err
		}
	}
	if r.Distinct {
		if items, err = selectFields(items, r.Select, nil); err != nil {
			return nil, 0, err
		}
		items = distinct(items)
		page, total = r.paginate(items)
		return page, total, nil
	}
	page, total = r.paginate(items)
	page, err = selectFields(page, r.Select, rules.Always)
	return page, total, err
}

// paginate applies the offset and the limit to items. As in Wazuh, the offset has no
// effect without a limit.
func (r *Request) paginate(items []json.RawMessage) (page []json.RawMessage, total int) {
	if r.Limit == 0 {
		return items, len(items)
	}
	page = items[min(r.Offset, len(items)):]
	return page[:min(r.Limit, len(page))], len(items)
}

// sortable returns the field names that items may be sorted by: the item's own members, and
// the wanted fields that are nested in them. It returns nil if the item isn't an object.
func sortable(item json.RawMessage, wanted []string) (names []string) {
	object, _ := result.SplitObject(item) // empty if item isn't an object
	for _, m := range object {
		names = append(names, m.Name)
	}
	for _, name := range wanted {
		if first, _, nested := strings.Cut(name, "."); nested && object.Has(first) {
			names = append(names, name)
		}
	}
	return names
}

// checkPresent returns errcode.BadSelect if an item has none of the named fields.
func checkPresent(items []json.RawMessage, names []string) error {
	selected, err := selectFields(items, names, nil)
	if slices.ContainsFunc(selected, func(item json.RawMessage) bool { return string(item) == "{}" }) {
		return errcode.New(errcode.BadSelect, clip(strings.Join(names, ", ")))
	}
	return err
}

func (rules Rules) check(r *Request) error {
	outside := func(names, allowed []string, part bool) (wrong []string) {
		for _, name := range names {
			first := name
			if part {
				first, _, _ = strings.Cut(name, ".")
			}
			if allowed != nil && !slices.Contains(allowed, name) && !slices.Contains(allowed, first) {
				wrong = append(wrong, name)
			}
		}
		return wrong
	}
	if r.Sort != nil {
		if wrong := outside(r.Sort.Fields, rules.Sort, false); wrong != nil {
			e := errcode.New(errcode.BadSortField, nil)
			e.Remedy = "Allowed sort fields: " + strings.Join(rules.Sort, ", ") + ". Wrong fields: " + clip(strings.Join(wrong, ", "))
			return e
		}
	}
	if wrong := outside(r.Select, rules.Select, true); wrong != nil {
		e := errcode.New(errcode.BadSelect, clip(strings.Join(wrong, ", ")))
		e.Remedy = strings.Join(rules.Select, ", ")
		return e
	}
	return nil
}

// sortAndFilter sorts the items and drops those that don't match the search or the
// query. It doesn't modify items.
func (rules *Rules) sortAndFilter(r *Request, items []json.RawMessage) ([]json.RawMessage, error) {
	var keep func(any) bool
	if r.Q != "" {
		var err error
		if keep, err = matcher(r.Q); err != nil {
			return nil, err
		}
	}
	if r.Sort == nil && r.Search == nil && keep == nil {
		return items, nil
	}
	type item struct {
		raw   json.RawMessage
		value any
	}
	value := rules.Decoded
	if value == nil {
		value = decode
	}
	list := make([]item, len(items))
	for i, raw := range items {
		v, err := value(raw)
		if err != nil {
			return nil, err
		}
		list[i] = item{raw, v}
	}
	if r.Sort != nil {
		keys := make([][]any, len(list))
		for i := range list {
			keys[i] = sortKey(list[i].value, r.Sort.Fields)
		}
		order := sortOrder(keys, r.Sort)
		moved := make([]item, len(list))
		for i, from := range order {
			moved[i] = list[from]
		}
		list = moved
	}
	var kept []json.RawMessage
	lower := ""
	if r.Search != nil {
		lower = folded(r.Search.Value)
	}
	for _, it := range list {
		if r.Search != nil && r.Search.found(it.value, lower) == r.Search.Negated {
			continue
		}
		if keep == nil || keep(it.value) {
			kept = append(kept, it.raw)
		}
	}
	return kept, nil
}

// decode decodes a JSON value, keeping numbers as json.Number.
func decode(raw json.RawMessage) (v any, err error) {
	d := json.NewDecoder(bytes.NewReader(raw))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		return nil, errcode.Wrap(errcode.NotJSON, nil, err)
	}
	return v, nil
}

// found reports whether any searched field of the item contains the search text, lower. The
// caller must have case-folded that text.
func (s *Search) found(item any, lower string) bool {
	if object, ok := item.(map[string]any); ok && len(s.In) > 0 {
		return slices.ContainsFunc(s.In, func(name string) bool { return leafContains(object[name], lower) })
	}
	return leafContains(item, lower)
}

func leafContains(v any, lower string) bool {
	switch v := v.(type) {
	case map[string]any:
		for _, inner := range v {
			if leafContains(inner, lower) {
				return true
			}
		}
		return false
	case []any:
		return slices.ContainsFunc(v, func(inner any) bool { return leafContains(inner, lower) })
	case nil, bool:
		return false
	}
	return strings.Contains(folded(leafText(v)), lower)
}

func leafText(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	case bool:
		return strconv.FormatBool(v)
	}
	return ""
}

// selectFields reduces each item to the members listed in names, in that order,
// followed by the members listed in the parameter "always". If names is nil, it returns
// the items unchanged.
func selectFields(items []json.RawMessage, names, always []string) ([]json.RawMessage, error) {
	if names == nil {
		return items, nil
	}
	names = slices.Clone(names)
	for _, name := range always {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	made := make([]json.RawMessage, 0, len(items))
	for _, raw := range items {
		object, err := result.ReadObject(raw, result.Limits{})
		if err != nil {
			made = append(made, raw) // not an object, so there is nothing to select
			continue
		}
		var out result.Object
		for _, name := range names {
			if err := pick(&out, object, name); err != nil {
				return nil, err
			}
		}
		made = append(made, out.JSON())
	}
	return made, nil
}

// pick copies the named member to out. The name "a.b" means member b of object a.
func pick(out *result.Object, from result.Object, name string) error {
	if from.Has(name) {
		return out.Set(name, from.Get(name))
	}
	first, rest, nested := strings.Cut(name, ".")
	if !nested || !from.Has(first) {
		return nil
	}
	inner, err := result.ReadObject(from.Get(first), result.Limits{})
	if err != nil {
		return nil //nolint:nilerr // a value that isn't an object has no members
	}
	var part result.Object
	if out.Has(first) {
		if part, err = result.ReadObject(out.Get(first), result.Limits{}); err != nil {
			return err
		}
	}
	if err := pick(&part, inner, rest); err != nil || len(part) == 0 {
		return err
	}
	return out.Set(first, part)
}

func distinct(items []json.RawMessage) []json.RawMessage {
	seen := make(map[string]bool, len(items))
	var first []json.RawMessage
	for _, raw := range items {
		if !seen[string(raw)] {
			seen[string(raw)] = true
			first = append(first, raw)
		}
	}
	return first
}
