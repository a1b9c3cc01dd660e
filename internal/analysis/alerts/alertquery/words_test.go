package alertquery

import (
	"slices"
	"testing"
)

func TestAppendWords_GivesTheHashesOfStoredIndexes(t *testing.T) {
	want := []uint64{
		0xf60bf7190d078d0b, 0xc3120018f0703157, 0xabee0a90e48e173e,
		0x964151343eed6c53, 0xaf87584c863e3840, 0xaf63aa4c86019796,
	}
	if got := AppendWords(nil, []byte("CMD.exe — MÜller日\xff7")); !slices.Equal(got, want) {
		t.Errorf("got %#x", got)
	}
}
