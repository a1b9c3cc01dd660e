package result

import (
	"bytes"
	"encoding/json"
	"slices"
)

// typeMarkers are the member names that make Wazuh's Python code turn a JSON object into
// a function, an exception or another typed value.
var typeMarkers = []string{"__callable__", "__wazuh_exception__", "__wazuh_result__", "__wazuh_datetime__", "__unhandled_exc__"}

// HasTypeMarker reports whether any name or string in the JSON value is a type marker
// (docs/protocol/dapi.md#results). JSON from an agent or a user must not become part of
// a result if it has one, because a Wazuh node that reads the result may run it as code.
func HasTypeMarker(value []byte) bool {
	d := json.NewDecoder(bytes.NewReader(value))
	d.UseNumber()
	for {
		token, err := d.Token()
		if err != nil {
			return false
		}
		if text, ok := token.(string); ok && slices.Contains(typeMarkers, text) {
			return true
		}
	}
}
