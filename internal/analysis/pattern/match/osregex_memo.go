package match

// Limits on how many characters an OS_Regex search may reread. Nested backtracking could
// otherwise take n^5 steps on a text of n characters.
const (
	freeReread = 20_000     // above this, the search starts to remember dead ends
	maxReread  = 20_000_000 // above this, the search gives up
)

// The work of a long search for each failed attempt and each reread character; see [Meter].
const failureWork, rereadWork = 32, 4

// deadEnds memoises the text positions at which a repetition (* or +) has already failed,
// so that the search can skip them. This is valid because, until its next failure, the
// search depends only on the step, the position and the number of backtrack points.
type deadEnds struct {
	visits   map[level][]int32        // for each text position: 1 + an index into failures, or 0 if none
	failures []failure                // shared by all visits that ended in the same failure
	pending  [maxBacktracks + 1]int32 // indexed by number of backtrack points: the next failure, encoded as in visits
	known    failure                  // the result of the last successful call of has
	bytes    int                      // size of visits
}

// level is a step of the pattern together with the number of backtrack points.
type level struct{ step, backs int }

// failure is the part of a search's state that is kept after a failure.
type failure struct {
	repeating bool
	restarts  bool // the attempt has a position to restart from
}

// has reports whether the repetition at l is known to fail from position s. On a first
// visit it returns false, and marks the positions that the repetition consumes, so that the
// next call of fail records them as dead ends.
func (d *deadEnds) has(a *alternative, l level, text string, s int, restarts bool) bool {
	if d.visits[l] == nil {
		d.visits[l] = make([]int32, len(text))
		d.bytes += 4 * len(text)
	}
	visits := d.visits[l]
	if visits[s] != 0 {
		d.known = d.failures[visits[s]-1]
		// Skip the repetition only if it is clear where the search resumes. If the attempt
		// has no restart position yet, the skipped steps could set one.
		return restarts || a.start || l.backs > 0 && !d.known.restarts
	}
	if d.pending[l.backs] == 0 {
		d.failures = append(d.failures, failure{})
		d.pending[l.backs] = int32(len(d.failures))
	}
	end, next := a.steps[l.step].repeat(text, s, nil)
	if next {
		end++
	}
	for i := s; i < end; i++ {
		visits[i] = d.pending[l.backs]
	}
	return false
}

// fail records f as the outcome for the positions that has marked at this number of
// backtrack points.
func (d *deadEnds) fail(backs int, f failure) {
	if d.pending[backs] != 0 {
		d.failures[d.pending[backs]-1], d.pending[backs] = f, 0
	}
}
