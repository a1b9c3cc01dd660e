package wazuhversion

import "testing"

func TestParse(t *testing.T) {
	for text, want := range map[string]Release{"4.7.5": {4, 7, 5}, "4.14.10": {4, 14, 10}, "5.0.0": {5, 0, 0}} {
		if got, err := Parse(text); got != want || err != nil || got.String() != text {
			t.Errorf("Parse(%q) = %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "auto", "4.14", "v4.14.7", "4.14.7-rc1", "4.14.7\n", "4.123456.0", "4.-1.0"} {
		if got, err := Parse(text); err == nil {
			t.Errorf("Parse(%q) = %v, want an error", text, got)
		}
	}
}

func TestRelease_Traits(t *testing.T) {
	tests := []struct {
		release        Release
		supported      bool
		global, agents int
		object         bool
	}{
		{Release{}, false, 6, 13, false},
		{Release{4, 3, 11}, false, 6, 13, false},
		{Release{4, 4, 0}, true, 6, 13, false},
		{Release{4, 7, 5}, true, 6, 13, false},
		{Release{4, 8, 0}, true, 6, 14, false},
		{Release{4, 12, 0}, true, 6, 14, false},
		{Release{4, 13, 0}, true, 7, 15, true},
		{Release{4, 14, 7}, true, 7, 16, true},
		{Release{4, 15, 0}, true, 7, 16, true},
		{Release{5, 0, 0}, false, 7, 16, true},
	}
	for _, tt := range tests {
		r := tt.release
		if r.IsSupported() != tt.supported || r.GlobalSchema() != tt.global || r.AgentSchema() != tt.agents || r.HasStatesObject() != tt.object {
			t.Errorf("%v: supported %v, schemas %d and %d, object %v; want %+v",
				r, r.IsSupported(), r.GlobalSchema(), r.AgentSchema(), r.HasStatesObject(), tt)
		}
	}
}

func TestCurrent_NotifiesOfChangesOnly(t *testing.T) {
	if got := (*Current)(nil).Get(); got != Baseline {
		t.Errorf("a nil Current holds %v", got)
	}
	c := NewCurrent(Baseline)
	changed := c.Changed()
	c.Set(Baseline)
	select {
	case <-changed:
		t.Fatal("notified without a change")
	default:
	}
	c.Set(Newest)
	<-changed
	if got := c.Get(); got != Newest {
		t.Errorf("Get() = %v after Set(%v)", got, Newest)
	}
}
