package dictionary

import (
	"strconv"
	"strings"
	"testing"
)

func TestDictionary_NumbersTextsInOrder(t *testing.T) {
	const count = 10 * minSlots
	textOf := func(n int) string { return strings.TrimPrefix(strconv.Itoa(n), "0") } // the first is empty
	var d Dictionary
	for range 2 {
		if _, ok := d.Find(nil); ok {
			t.Error("an empty dictionary has a text")
		}
		for i := range 2 * count {
			text := textOf(i % count)
			number, isNew := d.Add([]byte(text))
			found, ok := d.Find([]byte(text))
			if number != i%count || isNew != (i < count) || !ok || found != number || string(d.At(number)) != text {
				t.Fatalf("%q gets %d (new: %v), and is found as %d", text, number, isNew, found)
			}
		}
		if d.Len() != count {
			t.Errorf("it has %d texts", d.Len())
		}
		d.Reset()
	}
}
