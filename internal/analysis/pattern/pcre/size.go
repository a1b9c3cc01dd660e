package pcre

// maxParts bounds the parts of a pattern other than plain characters. Compiling one takes almost 1 KB.
const maxParts = 150_000

var errManyParts = unsupported("the pattern has more than %d classes, groups and repetitions; split it", maxParts)

// Size estimates the memory of the compiled pattern in bytes, without the caches of searches.
func (r *Regexp) Size() int {
	const fixed, perInstruction, perSet, perSpan = 768, 72, 32, 8
	size := fixed + perInstruction*cap(r.program)
	isCounted := map[*runes]bool{nil: true}
	for i := range r.program {
		in := &r.program[i]
		size += len(in.text)
		if in.set != nil {
			size += perSet
		}
		if in.follow != nil {
			size += perSet
		}
		if !isCounted[in.wide] {
			isCounted[in.wide] = true
			size += perSpan * len(*in.wide)
		}
	}
	return size
}
