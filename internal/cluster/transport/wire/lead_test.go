package wire

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

func TestDecoder_TokenLead(t *testing.T) {
	key, err := NewKey(strings.Repeat("k", 32))
	if err != nil {
		t.Fatal(err)
	}
	d := NewDecoder(new(bytes.Buffer), key, Limits{})
	for _, lead := range []time.Duration{-2 * time.Hour, 2 * time.Hour} {
		_, _, err := d.openToken(key.SealAt(nil, nil, time.Now().Add(lead), [16]byte{}))
		if got := d.TokenLead(); err != nil || got.Round(time.Hour) != lead {
			t.Errorf("got %v, %v; want %v", got, err, lead)
		}
	}
}
