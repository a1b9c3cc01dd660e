package logging

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestQueue_AHangingOutputHoldsUpOneLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := make(chan struct{})
		var written []byte
		dropped := 0
		q := queue{
			write: func(line []byte) error {
				<-disk
				written = append(written, line[0])
				return nil
			},
			dropped: func(lines int) { dropped += lines },
		}
		began := time.Now()
		for _, mark := range "abcdefg" {
			if isWritten, _ := q.add([]byte(strings.Repeat(string(mark), maxQueued/4))); isWritten {
				t.Errorf("line %c counts as written", mark)
			}
		}
		if waited := time.Since(began); waited != writePatience {
			t.Errorf("the callers have waited %v", waited)
		}

		close(disk)
		q.wait()
		if isWritten, _ := q.add([]byte("z")); !isWritten || string(written) != "abcdez" || dropped != 2 {
			t.Errorf("written: %q, dropped: %d", written, dropped)
		}
	})
}

func TestLog_MayHangKeepsTheOrder(t *testing.T) {
	l, dir := open(t, func(o *Options) { o.MayHang = true })
	want := []string{"one", "two", "three"}
	for _, text := range want {
		l.Logger().Info(text)
	}
	l.Close()
	if got := messages(read(t, filepath.Join(dir, "cluster.log"))); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
