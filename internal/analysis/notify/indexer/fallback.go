package indexer

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/opensearch"
)

// form says how much of a document's structure is sent. If the index's mapping refuses one
// form, the next is tried under the same id. No form omits any text.
type form int

const (
	whole        form = iota
	withoutField      // "data" lacks the field at fault, and its whole JSON text is in testudo.data
	dataAsText        // the same, but "data" is gone
	essentials        // only fields that every template has, and the whole document as text in "message"
)

// essentialFields lists the members that the form essentials keeps, and which of their own
// members. nil keeps the value as it is.
var essentialFields = map[string][]string{
	"timestamp": nil, "@timestamp": nil, "event_timestamp": nil, "input": nil, "id": nil, "location": nil, "full_log": nil,
	"rule":  {"id", "level", "description", "groups", "mitre"},
	"agent": {"id", "name", "ip", "device"}, "manager": {"name"}, "cluster": {"name", "node"},
}

type object = map[string]json.RawMessage

// reduce returns a document of a converter in another form than whole. cause is the
// indexer's answer to the whole document.
func reduce(document []byte, to form, cause *opensearch.Error) []byte {
	var root object
	_ = json.Unmarshal(document, &root) // a converter writes valid objects
	if to < essentials {
		note := object{"error": jsontext.AppendUTF8(nil, cause.Error())}
		if data, ok := root["data"]; ok {
			note["data"] = appendKeyword(nil, data)
		}
		if to == withoutField {
			remove(root, fieldAtFault(cause))
		} else {
			delete(root, "data")
		}
		root["testudo"] = encode(note)
		return encode(root)
	}
	kept := object{"message": jsontext.AppendRaw(nil, document)}
	for name, value := range root {
		members, isEssential := essentialFields[name]
		if inner := (object{}); members != nil && json.Unmarshal(value, &inner) == nil {
			maps.DeleteFunc(inner, func(key string, _ json.RawMessage) bool { return !slices.Contains(members, key) })
			value = encode(inner)
		}
		if isEssential {
			kept[name] = value
		}
	}
	return encode(kept)
}

// next returns the form to try after f. cause is the indexer's answer to the whole document.
func (f form) next(cause *opensearch.Error) form {
	if f == whole && !strings.HasPrefix(fieldAtFault(cause), "data.") {
		return dataAsText
	}
	return f + 1
}

// remove deletes the field with a dotted path from o. Keys can have dots too. An array on
// the way is deleted whole.
func remove(o object, path string) {
	for key, value := range o {
		var inner object
		if rest, isBelow := strings.CutPrefix(path, key+"."); isBelow && json.Unmarshal(value, &inner) == nil {
			remove(inner, rest)
			o[key] = encode(inner)
		} else if isBelow || strings.HasPrefix(key+".", path+".") {
			delete(o, key)
		}
	}
}

func encode(o object) []byte {
	text, _ := jsontext.Marshal(o) // its values are valid JSON
	return text
}

// fieldInReason lists the ways in which OpenSearch names the field at fault, the most exact
// one first.
var fieldInReason = []*lazyregexp.Regexp{
	lazyregexp.New(`mapping for \[([^\]]{1,200})\]`),
	lazyregexp.New(`(?:field|mapper|object mapping) \[([^\]]{1,200})\]`),
	lazyregexp.New(`field="([^"]{1,200})"`),
}

// Results of fieldAtFault that aren't names of fields.
const (
	tooManyFields = "(too many fields)"
	unknownField  = "(unknown)"
)

// fieldAtFault returns the field that the indexer has refused.
func fieldAtFault(refusal *opensearch.Error) string {
	reasons := refusal.Reasons()
	if strings.Contains(reasons, "Limit of total fields") && !strings.Contains(reasons, "Preview of field's value") {
		return tooManyFields
	}
	for _, pattern := range fieldInReason {
		if match := pattern.FindStringSubmatch(strings.SplitN(reasons, "Preview of field's value", 2)[0]); match != nil {
			return match[1]
		}
	}
	return unknownField
}

// maxUnknownErrors is how often a document waits after an unknown error, before the fallbacks are
// tried. Otherwise one that breaks the indexer's parser would block all later ones.
const maxUnknownErrors = 2

// isAboutIndexer reports whether the indexer's state caused the refusal, so that no fallback would help.
func isAboutIndexer(refusal *opensearch.Error) bool {
	return refusal.Status != http.StatusBadRequest && refusal.Status != http.StatusInternalServerError ||
		refusal.IsShardLimit() || refusal.Type == "index_closed_exception" ||
		strings.HasPrefix(refusal.Reason, "pipeline with id") // the next Flush installs the pipeline
}

// isAboutIndex reports whether a refusal of the form essentials is the fault of the index,
// such as a broken template or an alias without a write index. OpenSearch reports those
// with the same types as a document that doesn't map.
func isAboutIndex(refusal *opensearch.Error) bool {
	return !refusal.IsAboutDocument() || strings.HasPrefix(refusal.Reason, "Failed to parse mapping") ||
		refusal.Type == "illegal_argument_exception" && fieldAtFault(refusal) == unknownField
}
