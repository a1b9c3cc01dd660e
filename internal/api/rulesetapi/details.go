package rulesetapi

import (
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/jsontext"
)

// details is what a rule or decoder says beside its own fields: text, pattern
// or list by name, in the order of the first of each name.
type details struct {
	names  []string
	values map[string]*detail

	emptyIsNull bool // an empty text is written as null
}

// detail is one of them.
type detail struct {
	pattern bool            // values are parts of one pattern
	texts   []string        // of each element
	attrs   []ossecxml.Attr // of a pattern
	objects [][]ossecxml.Attr
}

func (d *details) get(name string) *detail {
	if d.values == nil {
		d.values = map[string]*detail{}
	}
	v := d.values[name]
	if v == nil {
		v = &detail{}
		d.values[name] = v
		d.names = append(d.names, name)
	}
	return v
}

// addText adds the text of an element.
func (d *details) addText(name, text string) {
	v := d.get(name)
	v.texts = append(v.texts, text)
}

// setText replaces the text of earlier elements of the name.
func (d *details) setText(name, text string) { d.get(name).texts = []string{text} }

// addPattern adds to a pattern: several elements of one name make one, as where
// events are analysed. It has the attributes of the last element.
func (d *details) addPattern(name, text string, attrs []ossecxml.Attr) {
	v := d.get(name)
	v.pattern = true
	v.texts = append(v.texts, text)
	v.attrs = attrs
}

// addNamed adds an object of a name and attributes.
func (d *details) addNamed(name, text string, attrs []ossecxml.Attr) {
	v := d.get(name)
	v.objects = append(v.objects, append([]ossecxml.Attr{{Name: "name", Value: text}}, attrs...))
}

func (d *details) has(name string) bool { return d.values[name] != nil }

// append writes the details as a JSON object.
func (d *details) append(dst []byte) []byte {
	dst = append(dst, '{')
	for i, name := range d.names {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = append(appendText(dst, name), ": "...)
		dst = d.appendDetail(dst, d.values[name])
	}
	return append(dst, '}')
}

func (d *details) appendText(dst []byte, text string) []byte {
	if text == "" && d.emptyIsNull {
		return append(dst, "null"...)
	}
	return appendText(dst, text)
}

func (d *details) appendDetail(dst []byte, v *detail) []byte {
	if v.pattern {
		return d.appendAttrs(dst, append([]ossecxml.Attr{{Name: "pattern", Value: strings.Join(v.texts, "")}}, v.attrs...))
	}
	n := len(v.texts) + len(v.objects)
	if n > 1 {
		dst = append(dst, '[')
	}
	for i, t := range v.texts {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = d.appendText(dst, t)
	}
	for i, o := range v.objects {
		if i+len(v.texts) > 0 {
			dst = append(dst, ", "...)
		}
		dst = d.appendAttrs(dst, o)
	}
	if n > 1 {
		dst = append(dst, ']')
	}
	return dst
}

func (d *details) appendAttrs(dst []byte, attrs []ossecxml.Attr) []byte {
	dst = append(dst, '{')
	for i, a := range attrs {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = append(appendText(dst, a.Name), ": "...)
		dst = d.appendText(dst, a.Value)
	}
	return append(dst, '}')
}

// appendTexts writes a list of texts.
func appendTexts(dst []byte, list []string) []byte {
	return jsontext.AppendArray(dst, list, appendText)
}
