package event

import "testing"

func TestFieldByName(t *testing.T) {
	for want := range FieldCount {
		if got, ok := FieldByName(want.Name()); !ok || got != want || want.Name() == "" {
			t.Errorf("FieldByName(%q) = %d, %t, want %d", want.Name(), got, ok, want)
		}
	}
	for _, name := range []string{"", "user", "SrcIP"} {
		if _, ok := FieldByName(name); ok {
			t.Errorf("%q is a static field", name)
		}
	}
}
