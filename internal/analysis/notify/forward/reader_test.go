package forward

import (
	"context"
	"errors"
	"testing"
	"time"
)

// Seeking to the saved position in a large compressed file can take minutes. So Use must
// not do it, and it must stop when the node stops.
func TestReader_DecompressesOnlyWhileRunning(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{})
		s.alert("a", "b")
		s.expect(time.Second, "a", "b")
		s.stop()
		s.alert("c")
		s.rotate("2000/Jan/ossec-alerts-02")
		s.compress("2000/Jan/ossec-alerts-01")

		all := s.newPool(s.all[0].o, s.all[0].d).all
		in := &all[0].in
		if in.stream != nil {
			s.t.Error("Use has opened the compressed file")
		}
		stopped, cancel := context.WithCancel(s.t.Context())
		cancel()
		if record, err := in.next(stopped); record != nil || !errors.Is(err, context.Canceled) || in.at != all[0].saved.position {
			s.t.Errorf("after the stop the reader is at %+v and returns %q, %v", in.at, record, err)
		}
		s.start(Destination{})
		s.expect(time.Second, "c")
	})
}

func TestSource_BoundsTheLengthOfRecords(t *testing.T) {
	endless := make([]byte, maxRecord)
	for _, source := range []Source{JSON, Text} {
		if short, long := source.recordLength(endless[1:], true), source.recordLength(endless, false); short != 0 || long != maxRecord {
			t.Errorf("%s: records of %d and %d bytes", source, short, long)
		}
	}
}
