package rulesetapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
)

// decoder is one parsed decoder. It is shared between requests and must not be
// modified.
type decoder struct {
	file     file
	name     string
	position int  // index within its file, from 0
	child    bool // true if the decoder has a <parent>
	json     json.RawMessage
}

// decoderPatterns are the child elements of a decoder that contain a pattern.
var decoderPatterns = map[string]bool{"prematch": true, "program_name": true, "regex": true}

// parseDecoders parses a decoder file.
func parseDecoders(f file, text []byte) ([]decoder, error) {
	roots, err := parseXML(text)
	if err != nil {
		return nil, err
	}
	var decoders []decoder
	for _, e := range roots {
		if e.Name != "decoder" {
			continue
		}
		d := details{emptyIsNull: true}
		for _, a := range e.Attrs {
			if a.Name != "name" {
				d.addText(a.Name, a.Value)
			}
		}
		for _, c := range e.Children {
			if decoderPatterns[c.Name] {
				d.addPattern(c.Name, c.Text, c.Attrs)
			} else {
				d.setText(c.Name, c.Text)
			}
		}
		name, _ := e.Attr("name")
		dec := decoder{file: f, name: name, position: len(decoders), child: d.has("parent")}
		dst := appendFile([]byte{'{'}, f, true)
		dst = appendText(append(dst, `, "name": `...), name)
		dst = fmt.Appendf(dst, `, "position": %d, "details": `, dec.position)
		dec.json = slices.Clip(append(d.append(dst), '}'))
		decoders = append(decoders, dec)
	}
	return decoders, nil
}

// orderDecoders sorts decoders by file name, then by position in the file.
func orderDecoders(decoders []decoder) {
	slices.SortStableFunc(decoders, func(a, b decoder) int {
		return cmp.Or(compareText(a.file.name, b.file.name), cmp.Compare(a.position, b.position))
	})
}
