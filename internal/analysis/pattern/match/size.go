package match

import "testudo/internal/analysis/pattern/pcre"

// Size estimates the memory of the compiled pattern in bytes, with its entries in scanners.
func (p *Pattern) Size() int {
	const fixed, perAlternative, perStep = 128, 224, 40
	size := fixed + len(p.text)
	switch program := p.program.(type) {
	case *osMatch:
		size += perAlternative * len(program.pieces)
	case *osRegex:
		size += perAlternative*len(program.alternatives) + perStep*len(p.text)
	case *pcre.Regexp:
		size += program.Size()
	}
	return size
}
