package winevent

import (
	"errors"
	"fmt"
	"iter"
	"strings"
)

// document is the parsed XML of one event. Its strings keep their entities and JSON escapes.
// Parsing the next event reuses its memory.
type document struct {
	elements   []element // in the order of the text: an element precedes its content
	attributes []attribute
	open       []int32 // indexes of the elements that aren't closed yet
	joined     buffer  // texts that comments or CDATA sections interrupt
}

type element struct {
	name, text string // as in Wazuh, text is the text after the last child
	end        int32  // index of the first element after this one and its content
	from, to   int32  // range in document.attributes
}

type attribute struct{ name, value string }

var errUnclosed = errors.New("it ends within an element")

// parse reads XML. It ignores text outside the elements. After an error, the document is empty.
func (d *document) parse(xml string) error {
	d.elements, d.attributes, d.open, d.joined = d.elements[:0], d.attributes[:0], d.open[:0], d.joined[:0]
	for {
		text, rest, err := d.text(d.leaves(xml))
		switch {
		case err != nil:
		case rest == "" && len(d.open) == 0:
			return nil
		case len(rest) < len("<a>"):
			err = errUnclosed
		case rest[1] == '/':
			xml, err = d.endTag(rest[2:], text)
		default:
			xml, err = d.startTag(rest[1:])
		}
		if err != nil {
			d.elements = d.elements[:0]
			return err
		}
	}
}

// leaves is the fast path of parse. It reads elements for as long as they have the form
// <Data Name='NAME'>TEXT</Data> or <NAME>TEXT</NAME>, and returns the rest.
func (d *document) leaves(xml string) string {
	const namedData = "<Data Name='"
	for len(xml) > len(namedData) && xml[0] == '<' && xml[1] != '!' {
		name, dataName, rest := "Data", "", xml[len(namedData):]
		isNamed := xml[:len(namedData)] == namedData
		if !isNamed {
			name, rest = cutName(xml[1:])
		} else if n := strings.IndexByte(rest, '\''); n >= 0 {
			dataName, rest = rest[:n], rest[n+1:]
		} else {
			break
		}
		if name == "" || rest == "" || rest[0] != '>' {
			break
		}
		n := strings.IndexByte(rest, '<')
		end := n + len("</>") + len(name)
		if n < 0 || end > len(rest) || rest[n+1] != '/' || rest[end-1] != '>' || rest[n+2:end-1] != name {
			break
		}
		from := int32(len(d.attributes))
		if isNamed {
			d.attributes = append(d.attributes, attribute{"Name", dataName})
		}
		d.elements = append(d.elements, element{name: name, text: rest[1:n], end: int32(len(d.elements)) + 1, from: from, to: int32(len(d.attributes))})
		xml = rest[end:]
	}
	return xml
}

// text reads up to the next tag, with which rest begins.
func (d *document) text(xml string) (text, rest string, err error) {
	n := 0
	if !strings.HasPrefix(xml, "<") {
		if n = strings.IndexByte(xml, '<'); n < 0 {
			return xml, "", nil
		}
	}
	if strings.HasPrefix(xml[n:], "<!") {
		return d.interruptedText(xml)
	}
	return xml[:n], xml[n:], nil
}

// interruptedText is the slow path of text, for a text with comments or CDATA sections.
func (d *document) interruptedText(xml string) (text, rest string, err error) {
	start := len(d.joined)
	for {
		n := strings.IndexByte(xml, '<')
		if n < 0 {
			n = len(xml)
		}
		d.joined = append(d.joined, xml[:n]...)
		xml = xml[n:]
		if !strings.HasPrefix(xml, "<!") {
			return d.joined.since(start), xml, nil
		}
		var closed bool
		if data, isData := strings.CutPrefix(xml, "<![CDATA["); isData {
			data, xml, closed = strings.Cut(data, "]]>")
			d.joined = append(d.joined, entityWriter.Replace(data)...)
		} else {
			_, xml, closed = strings.Cut(xml, "-->")
		}
		if !closed {
			return "", "", errors.New("it ends within a comment or a CDATA section")
		}
	}
}

var entityWriter = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// endTag reads the rest of "</name>", and gives the element its text.
func (d *document) endTag(xml, text string) (rest string, err error) {
	last := len(d.open) - 1
	if last < 0 {
		return "", errors.New("it has an end tag without a start tag")
	}
	e := &d.elements[d.open[last]]
	n := len(e.name)
	if n >= len(xml) || xml[n] != '>' || xml[:n] != e.name {
		return "", fmt.Errorf("the element %.40q isn't closed", e.name)
	}
	e.text, e.end, d.open = text, int32(len(d.elements)), d.open[:last]
	return xml[n+1:], nil
}

// endsName marks the characters that can't be in the name of an element or attribute.
var endsName = [256]bool{' ': true, '/': true, '<': true, '=': true, '>': true}

func cutName(xml string) (name, rest string) {
	n := 0
	for n < len(xml) && !endsName[xml[n]] {
		n++
	}
	return xml[:n], xml[n:]
}

func skipBlanks(xml string) string {
	for xml != "" && xml[0] == ' ' {
		xml = xml[1:]
	}
	return xml
}

// startTag reads a start tag whose '<' has been read, and adds its element.
func (d *document) startTag(xml string) (rest string, err error) {
	at, from := int32(len(d.elements)), int32(len(d.attributes))
	name, xml := cutName(xml)
	for ok := name != ""; ok; {
		xml = skipBlanks(xml)
		if isOpen := strings.HasPrefix(xml, ">"); isOpen || strings.HasPrefix(xml, "/>") {
			d.elements = append(d.elements, element{name: name, end: at + 1, from: from, to: int32(len(d.attributes))})
			if !isOpen {
				return xml[2:], nil
			}
			d.open = append(d.open, at)
			return xml[1:], nil
		}
		xml, ok = d.attribute(xml)
	}
	return "", fmt.Errorf("the start tag of %.40q is malformed", name)
}

// attribute reads name='value' or name="value". It returns false if neither follows.
func (d *document) attribute(xml string) (rest string, ok bool) {
	name, xml := cutName(xml)
	if !strings.HasPrefix(xml, "=") {
		return "", false
	}
	xml = skipBlanks(xml[1:])
	for _, quote := range [...]string{"'", `\"`} {
		if quoted, ok := strings.CutPrefix(xml, quote); ok {
			value, rest, closed := strings.Cut(quoted, quote)
			d.attributes = append(d.attributes, attribute{name, value})
			return rest, closed
		}
	}
	return "", false
}

func (d *document) attributesOf(e *element) []attribute { return d.attributes[e.from:e.to] }

// children returns the children of the element at an index, with their indexes. Index 0 is
// the root, even in an empty document.
func (d *document) children(parent int32) iter.Seq2[int32, *element] {
	return func(yield func(int32, *element) bool) {
		if len(d.elements) == 0 {
			return
		}
		for i, end := parent+1, d.elements[parent].end; i < end; i = d.elements[i].end {
			if !yield(i, &d.elements[i]) {
				return
			}
		}
	}
}

// inBlocks calls visit with each child of the root's children that have the given name.
func (d *document) inBlocks(name string, visit func(*element)) {
	for i, block := range d.children(0) {
		if block.name == name {
			for _, e := range d.children(i) {
				visit(e)
			}
		}
	}
}
