package sorted

import (
	"slices"
	"testing"
)

func TestKeys(t *testing.T) {
	got := Keys(map[string]int{"b": 1, "": 2, "a": 3, "B": 4})
	if want := []string{"", "B", "a", "b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := Keys(map[string]int{}); got != nil {
		t.Errorf("an empty map gives %#v, want nil", got)
	}
}

func TestStrings_KeepsRepeatsAndItsInput(t *testing.T) {
	input := []string{"b", "a", "b"}
	got := Strings(slices.Values(input))
	if want := []string{"a", "b", "b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if input[0] != "b" {
		t.Errorf("the input has become %q", input)
	}
}
