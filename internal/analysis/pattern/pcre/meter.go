package pcre

// Meter adds up the work of searches, and lets its owner do something else during long ones. The
// unit of work is the reading of one byte, which takes about a nanosecond. A nil Meter does
// nothing. A Meter is not safe for concurrent use.
type Meter struct {
	// Pause is called whenever Work has reached Slice, with the bytes of memory that the running
	// search holds. It must reset Work. It may block, or end the search with a panic.
	Pause func(bytes int)
	Work  int
}

const (
	// Slice is the work between two pauses. It takes about a third of a millisecond.
	Slice = 256 << 10
	// stepWork is the work of one step of backtracking.
	stepWork = 32
)

// Add records work of a search that holds the given bytes of memory.
func (m *Meter) Add(work, bytes int) {
	if m == nil {
		return
	}
	m.Work += work
	if m.Work >= Slice {
		m.Pause(bytes)
	}
}

// report adds the steps since its last call to the meter.
func (m *matcher) report() {
	const frameBytes, callBytes = 16, 4
	work := (m.steps - m.reported) * stepWork
	bytes := m.bytes + cap(m.stack)*frameBytes + cap(m.calls)*callBytes
	m.meter.Add(work, bytes)
	m.reported = m.steps
}
