package config

import (
	"strings"
	"testing"
)

func TestSizeLimit(t *testing.T) {
	const disk, invalid = 1000 << 20, -1
	for limit, want := range map[SizeLimit]int64{
		"": 0, "0": 0, "70%": 700 << 20, "12.5 %": 125 << 20, "2gib": 2 << 30,
		"70": invalid, "0.7": invalid, "0%": invalid, "100%": invalid, "NaN%": invalid, "-5GiB": invalid,
	} {
		if got, err := limit.On(disk), limit.Check(); got != max(want, 0) || (err != nil) != (want == invalid) {
			t.Errorf("%q gives %d and %v, want %d", limit, got, err, want)
		}
	}
}

// FuzzParseRetention checks that accepted limits mean the same in testudo.yaml.
func FuzzParseRetention(f *testing.F) {
	for _, seed := range []string{"90d", "70%", "90d,50GiB", "0d", "1d,2d", "1e1%", "1048576"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		want, err := ParseRetention(strings.Split(text, ","))
		if err != nil {
			return
		}
		set := map[string]string{}
		for _, l := range want.Limits() {
			set[l.Setting] = l.Value
		}
		if got, problems := CheckSettings("testudo.yaml", []byte(Reference(set))); got.Retention != want || len(set) == 0 {
			t.Errorf("%+v is read as %+v: %v", want, got.Retention, problems)
		}
	})
}
