package jsontext

import "testing"

func TestMarshal(t *testing.T) {
	if got, err := Marshal([]string{"<a & b>"}); err != nil || string(got) != `["<a & b>"]` {
		t.Errorf("got %s, %v", got, err)
	}
	if got, err := Marshal(make(chan int)); err == nil {
		t.Errorf("a channel was encoded as %s", got)
	}
}
