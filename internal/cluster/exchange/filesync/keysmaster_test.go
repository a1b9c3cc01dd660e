package filesync

import (
	"bytes"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/installation/keytable"
)

func TestIsCopyDue_LaterForALargeFile(t *testing.T) {
	const size = 12 << 20
	k := masterKeys{local: &localTree{}, sync: keysync.NewMaster(nil)}
	k.sync.Release(keytable.Of(bytes.Repeat([]byte{' '}, size)))
	for _, c := range []struct {
		size int // of the last copy
		age  time.Duration
		want bool
	}{{size, 10 * time.Minute, false}, {size, 12 * time.Minute, true}, {size / 3, 0, true}} {
		k.copied.Store(&keysCopy{keytable.Summary{Size: c.size}, time.Now().Add(-c.age)})
		if k.isCopyDue() != c.want {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}
