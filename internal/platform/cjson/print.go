package cjson

import "testudo/internal/platform/jsontext"

// Print reads a value and appends it to Printed without white space. Numbers are
// reformatted unless that would round them, and unnecessary escapes are removed. It returns
// false if there is no valid value.
func (p *Parser) Print() bool { return p.print(-1) }

// PrintFormatted is like Print but puts each object member on its own indented line.
// Arrays stay on one line.
func (p *Parser) PrintFormatted() bool { return p.print(0) }

// print reads and prints a value. The indent is the value's depth, or negative for
// compact output.
func (p *Parser) print(indent int) bool {
	switch c := p.Peek(); c {
	case '[':
		return p.printArray(indent)
	case '{':
		return p.printObject(indent)
	case '"':
		text, ok := p.quoted()
		p.Printed = jsontext.AppendRaw(p.Printed, text)
		return ok
	case 't', 'f', 'n':
		word, kind := p.Scalar()
		p.Printed = append(p.Printed, word...)
		return kind != 0
	}
	literal := p.number()
	p.Printed = appendExactNumber(p.Printed, literal)
	return literal != ""
}

func (p *Parser) printArray(indent int) bool {
	separator := ","
	if indent >= 0 {
		separator = ", "
		indent++
	}
	p.Printed = append(p.Printed, '[')
	first := true
	ok := p.List(']', func() bool {
		if !first {
			p.Printed = append(p.Printed, separator...)
		}
		first = false
		return p.print(indent)
	})
	p.Printed = append(p.Printed, ']')
	return ok
}

func (p *Parser) printObject(indent int) bool {
	formatted, colon := indent >= 0, ":"
	if formatted {
		colon = ":\t"
		indent++
	}
	p.Printed = append(p.Printed, '{')
	first := true
	ok := p.List('}', func() bool {
		if !first {
			p.Printed = append(p.Printed, ',')
		}
		first = false
		if formatted {
			p.startLine(indent)
		}
		name, ok := p.Key()
		p.Printed = append(jsontext.AppendRaw(p.Printed, name), colon...)
		return ok && p.print(indent)
	})
	if formatted {
		p.startLine(indent - 1)
	}
	p.Printed = append(p.Printed, '}')
	return ok
}

func (p *Parser) startLine(tabs int) {
	p.Printed = append(p.Printed, '\n')
	for range tabs {
		p.Printed = append(p.Printed, '\t')
	}
}
