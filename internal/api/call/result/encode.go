package result

import (
	"encoding/json"
	"strconv"

	"testudo/internal/platform/jsontext"
)

// The Python class names that identify result types on the wire.
const (
	classPlain    = "WazuhResult"
	classAffected = "AffectedItemsWazuhResult"
)

// JSON encodes the outcome as `__wazuh_result__` or `__wazuh_exception__`
// (docs/internals/dapi.md#results). An empty outcome is encoded as error 1000.
func (o Outcome) JSON() []byte {
	switch r := o.Result.(type) {
	case *Plain:
		return envelope(classPlain, len(r.Body), r.append)
	case *Affected:
		return envelope(classAffected, itemBytes(r.Items), r.append)
	}
	if o.Err == nil {
		return undecodable("neither a result nor an error").JSON()
	}
	return o.Err.JSON()
}

// maxCopy is the size in bytes up to which Pieces copies a result's items or body into
// one buffer. Larger ones are returned without copying.
const maxCopy = 64 << 10

// Pieces returns the same bytes as the JSON method, split into slices so that a large
// result isn't copied. The slices may share memory with the outcome, which must not be
// changed afterwards.
func (o Outcome) Pieces() [][]byte {
	switch r := o.Result.(type) {
	case *Plain:
		if len(r.Body) > maxCopy {
			return [][]byte{r.appendHead(appendEnvelopeStart(nil, classPlain)), r.Body, []byte("}}}")}
		}
	case *Affected:
		if itemBytes(r.Items) > maxCopy {
			return r.pieces()
		}
	}
	return [][]byte{o.JSON()}
}

func (a *Affected) pieces() [][]byte {
	head := append(appendEnvelopeStart(make([]byte, 0, 128), classAffected), listOfItems...)
	comma := []byte(", ")
	pieces := append(make([][]byte, 0, 2*len(a.Items)+1), append(head, '['))
	for i, item := range a.Items {
		if i > 0 {
			pieces = append(pieces, comma)
		}
		pieces = append(pieces, item)
	}
	return append(pieces, append(a.appendRest([]byte{']'}), "}}"...))
}

func itemBytes(items []json.RawMessage) (size int) {
	for _, item := range items {
		size += len(item) + len(", ")
	}
	return size
}

// appendEnvelopeStart appends the start of the JSON that wraps every result, up to the
// value of `__object__`.
func appendEnvelopeStart(dst []byte, class string) []byte {
	dst = append(dst, `{"__wazuh_result__": {"__class__": "`...)
	dst = append(dst, class...)
	return append(dst, `", "__object__": `...)
}

// envelope wraps a result in the `__wazuh_result__` object for the given class. The
// callback appends the result's content. size estimates the length of the items or the
// body, to preallocate the buffer.
func envelope(class string, size int, object func([]byte) []byte) []byte {
	const others = 1 << 10 // bytes reserved for the members other than the items or the body
	dst := object(appendEnvelopeStart(make([]byte, 0, size+others), class))
	return append(dst, "}}"...)
}

func (p *Plain) append(dst []byte) []byte {
	return append(append(p.appendHead(dst), p.body()...), '}')
}

// appendHead appends the members that precede the body.
func (p *Plain) appendHead(dst []byte) []byte {
	dst = append(dst, `{"str_priority": `...)
	dst = appendTexts(dst, p.StrPriority)
	return append(dst, `, "result": `...)
}

// body returns p.Body, or an empty object if it isn't set.
func (p *Plain) body() json.RawMessage {
	if len(p.Body) == 0 {
		return json.RawMessage("{}")
	}
	return p.Body
}

const listOfItems = `{"affected_items": `

func (a *Affected) append(dst []byte) []byte {
	dst = append(dst, listOfItems...)
	dst = jsontext.AppendArray(dst, a.Items, func(dst []byte, v json.RawMessage) []byte { return append(dst, v...) })
	return a.appendRest(dst)
}

// appendRest appends the members that follow the items.
func (a *Affected) appendRest(dst []byte) []byte {
	dst = append(dst, `, "sort_fields": `...)
	dst = appendTexts(dst, a.SortFields)
	dst = append(dst, `, "sort_casting": `...)
	dst = appendTexts(dst, a.casting())
	dst = append(dst, `, "sort_ascending": `...)
	dst = jsontext.AppendArray(dst, a.ascending(), strconv.AppendBool)
	dst = append(dst, `, "total_affected_items": `...)
	dst = strconv.AppendInt(dst, int64(a.Total), 10)
	dst = append(dst, `, "total_failed_items": `...)
	dst = strconv.AppendInt(dst, int64(a.TotalFailed()), 10)
	dst = append(dst, `, "dikt": `...)
	dst = a.Extra.append(dst)
	dst = append(dst, `, "all_msg": `...)
	dst = jsontext.AppendUTF8(dst, a.AllMsg)
	dst = append(dst, `, "some_msg": `...)
	dst = jsontext.AppendUTF8(dst, a.SomeMsg)
	dst = append(dst, `, "none_msg": `...)
	dst = jsontext.AppendUTF8(dst, a.NoneMsg)
	dst = append(dst, `, "failed_items_keys": `...)
	dst = jsontext.AppendArray(dst, a.Failed, func(dst []byte, f Failure) []byte { return append(dst, f.Err.InnerJSON()...) })
	dst = append(dst, `, "failed_items_values": `...)
	dst = jsontext.AppendArray(dst, a.Failed, func(dst []byte, f Failure) []byte { return jsontext.AppendArray(dst, distinct(f.IDs), appendID) })
	return append(dst, '}')
}

// casting returns a.SortCasting or its default.
func (a *Affected) casting() []string {
	if a.SortCasting == nil {
		return []string{"int"}
	}
	return a.SortCasting
}

func (a *Affected) ascending() []bool {
	if a.SortAscending == nil {
		return []bool{true}
	}
	return a.SortAscending
}

// appendTexts appends a list of strings, or null if list is nil.
func appendTexts(dst []byte, list []string) []byte {
	if list == nil {
		return append(dst, "null"...)
	}
	return jsontext.AppendArray(dst, list, jsontext.AppendUTF8)
}

func appendID(dst []byte, id ID) []byte {
	if id.IsNumber() {
		return append(dst, id.String()...)
	}
	return jsontext.AppendUTF8(dst, id.String())
}
