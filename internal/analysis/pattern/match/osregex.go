package match

import "testudo/internal/platform/fold"

// osRegex is a compiled OS_Regex pattern. The first alternative that matches anywhere
// in the text wins.
type osRegex struct {
	alternatives []alternative
	list         shortlist
	required     fold.Needle // see requiredText
	hasGroups    bool
	maxMarks     int // maximum number of parentheses in one alternative
}

func compileOSRegex(pattern string) (*osRegex, error) {
	alternatives, err := parseOSRegex(pattern)
	if err != nil {
		return nil, err
	}
	r := &osRegex{alternatives: alternatives}
	literals, unanchored := make([]string, len(alternatives)), 0
	for i := range r.alternatives {
		a := &r.alternatives[i]
		a.findFixedText()
		literals[i] = a.literal()
		if !a.start {
			unanchored++
		}
		r.maxMarks = max(r.maxMarks, a.marks)
	}
	r.list.prepare(literals, unanchored)
	r.required = fold.NewNeedle(r.requiredText())
	r.hasGroups = r.maxMarks > 0
	return r, nil
}

// Match implements program.
func (r *osRegex) Match(text string) bool {
	_, ok := r.End(text, nil)
	return ok
}

// End implements program.
func (r *osRegex) End(text string, meter *Meter) (end int, ok bool) {
	if r.lacksRequired(text) {
		return 0, false
	}
	if !r.list.pays(text) {
		return r.end(text, r.list.all, meter)
	}
	candidates := r.list.scan(text)
	defer r.list.release(candidates)
	return r.end(text, candidates.members, meter)
}

// maxSearched is the length of a text beyond which a search for osRegex.required can take longer
// than an anchored pattern takes to fail.
const maxSearched = 1 << 10

func (r *osRegex) lacksRequired(text string) bool {
	return r.required.String() != "" && len(text) <= maxSearched && !r.required.In(text)
}

// end is End for some of the alternatives.
func (r *osRegex) end(text string, alternatives []int32, meter *Meter) (end int, ok bool) {
	missed := 0
	for _, i := range alternatives {
		a := &r.alternatives[i]
		if len(text) < len(a.prefix) || !a.possible(text) {
			continue
		}
		if a.start && a.isFixed() { // a.possible has matched the prefix
			if a.end && len(text) > len(a.prefix) {
				continue
			}
			return len(a.prefix) - 1, true
		}
		meter.Add(len(text), 0)
		h := history{meter: meter}
		if end, ok = a.run(text, false, nil, &h); ok {
			return end, true
		}
		if h.gaveUp() {
			missed = GaveUp
		}
	}
	return missed, false
}

// fewMarks is the number of parentheses that Find can track without allocating.
const fewMarks = 64

// Find implements program.
func (r *osRegex) Find(text string, groups []string, meter *Meter) (end int, found []string, ok bool) {
	if !r.hasGroups {
		end, ok = r.End(text, meter)
		return end, groups, ok
	}
	if !r.list.pays(text) {
		return r.find(text, groups, r.list.all, meter)
	}
	candidates := r.list.scan(text)
	defer r.list.release(candidates)
	return r.find(text, groups, candidates.members, meter)
}

// find is Find for some of the alternatives.
func (r *osRegex) find(text string, groups []string, alternatives []int32, meter *Meter) (end int, found []string, ok bool) {
	var few [fewMarks]int32
	marks, missed := few[:], 0
	if r.maxMarks > fewMarks {
		marks = make([]int32, r.maxMarks)
	}
	for _, i := range alternatives {
		a := &r.alternatives[i]
		if !a.possible(text) {
			continue
		}
		for i := range a.marks {
			marks[i] = unset
		}
		meter.Add(len(text), 0)
		h := history{meter: meter}
		if end, ok = a.run(text, true, marks[:a.marks], &h); ok {
			if found, ok = appendGroups(groups, text, marks[:a.marks]); !ok {
				return 0, groups, false
			}
			return end, found, true
		}
		if h.gaveUp() {
			missed = GaveUp
		}
	}
	return missed, groups, false
}

// appendGroups appends the captured strings, stopping at the first group that lacks a
// start or an end. Backtracking can leave a group that ends before it starts. Wazuh
// treats that as no match, so ok is false. If the end is only one byte before the
// start, Wazuh crashes; here the group is empty.
func appendGroups(groups []string, text string, marks []int32) (found []string, ok bool) {
	for i := 0; i+1 < len(marks); i += 2 {
		from, to := marks[i], marks[i+1]
		if from == unset || to == unset {
			break
		}
		if to < from-1 {
			return nil, false
		}
		groups = append(groups, text[from:max(from, to)])
	}
	return groups, true
}
