package agent

import (
	"errors"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
)

const cleanKeys = "001 a any aa\n002 b 10.0.0.1 bb\n"

func TestKeys_AsPeopleSaveThem(t *testing.T) {
	want, _, _ := allKeys(cleanKeys, KeyLimits{})
	for name, text := range map[string]string{
		"byte-order marks": strings.ReplaceAll(cleanKeys, "00", "\ufeff00"),
		"CR LF":            strings.ReplaceAll(cleanKeys, "\n", "\r\n"),
		"CR CR LF":         strings.ReplaceAll(cleanKeys, "\n", "\r\r\n"),
		"CR":               strings.ReplaceAll(cleanKeys, "\n", "\r"),
		"trailing blanks":  strings.ReplaceAll(cleanKeys, "\n", " \n"),
		"tabs":             strings.ReplaceAll(cleanKeys, " ", "\t"),
		"columns":          strings.ReplaceAll(cleanKeys, " ", "   "),
		"no-break spaces":  strings.ReplaceAll(cleanKeys, " ", "\u00a0"),
		"no final LF":      strings.TrimSpace(cleanKeys),
		"Ctrl-Z":           cleanKeys + "\x1a",
	} {
		var got []Key
		bad, err := ReadKeys(iotest.OneByteReader(strings.NewReader(text)), KeyLimits{}, func(k Key) { got = append(got, k) })
		if diff := cmp.Diff(want, got); diff != "" || bad != nil || err != nil {
			t.Errorf("%s: %v, %v\n%s", name, bad, err, diff)
		}
		if clean := CleanKeys(text); strings.TrimSuffix(clean, "\n")+"\n" != cleanKeys {
			t.Errorf("%s: cleaned to %q", name, clean)
		}
	}
}

func TestKeys_Unreadable(t *testing.T) {
	wide := strings.Join(strings.Split(cleanKeys, ""), "\x00") + "\x00"
	for _, text := range []string{wide, "\xff\xfe" + wide, wide + "\n" + cleanKeys, strings.Repeat("\x00", 5000), "<html>\n"} {
		if keys, _, err := allKeys(text, KeyLimits{}); len(keys) > 0 || !errors.Is(err, ErrKeysUnreadable) {
			t.Errorf("%.20q: %d keys, %v", text, len(keys), err)
		}
	}
}
