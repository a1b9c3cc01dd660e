package rulesetapi

import (
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/jsontext"
)

// details builds the "details" object of a rule or decoder. That object holds all XML
// attributes and child elements that have no dedicated member in the API's reply.
// Members keep the order in which their names first appear.
type details struct {
	names  []string
	values map[string]*detail

	emptyIsNull bool // encode an empty string as null
}

// detail is the value of one member of the "details" object.
type detail struct {
	pattern bool            // if set, the texts are concatenated into one pattern
	texts   []string        // one entry per XML element
	attrs   []ossecxml.Attr // attributes of the pattern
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

// addText adds a text value under name. Several values of one name become an array.
func (d *details) addText(name, text string) {
	v := d.get(name)
	v.texts = append(v.texts, text)
}

// setText sets the text under name, replacing earlier values.
func (d *details) setText(name, text string) { d.get(name).texts = []string{text} }

// addPattern appends text to the pattern under name. Like the analysis engine, it
// concatenates elements of the same name. The pattern keeps the attributes of the last
// element.
func (d *details) addPattern(name, text string, attrs []ossecxml.Attr) {
	v := d.get(name)
	v.pattern = true
	v.texts = append(v.texts, text)
	v.attrs = attrs
}

// addNamed adds an object to the given member. The object has the element's text as its
// "name", followed by the element's attributes.
func (d *details) addNamed(name, text string, attrs []ossecxml.Attr) {
	v := d.get(name)
	v.objects = append(v.objects, append([]ossecxml.Attr{{Name: "name", Value: text}}, attrs...))
}

func (d *details) has(name string) bool { return d.values[name] != nil }

// append appends the details to dst as a JSON object.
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

// appendTexts appends list to dst as a JSON array of strings.
func appendTexts(dst []byte, list []string) []byte {
	return jsontext.AppendArray(dst, list, appendText)
}
