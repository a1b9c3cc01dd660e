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

func TestHasFirewallFields(t *testing.T) {
	needed := map[Field]bool{Action: true, Protocol: true, SrcIP: true, SrcPort: true, DstIP: true, DstPort: true}
	for missing := range FieldCount {
		var e Event
		for field := range FieldCount {
			if field != missing {
				e.Static.Set(field, "")
			}
		}
		if got := e.HasFirewallFields(); got == needed[missing] {
			t.Errorf("without %s: got %t", missing.Name(), got)
		}
	}
}
