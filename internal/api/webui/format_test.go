package webui

import (
	"strings"
	"testing"
	"time"
)

func TestFormats(t *testing.T) {
	const day = 24 * time.Hour
	for _, tt := range []struct{ got, want string }{
		{number(999), "999"},
		{number(-123456), "-123,456"},
		{number(int64(1234567)), "1,234,567"},
		{count(1, "file", "files"), "1 file"},
		{size(999), "999 B"},
		{size(1450), "1.4 kB"},
		{size(999_999), "1.0 MB"},
		{size(612e9), "612 GB"},
		{rate(0), "0"},
		{rate(0.26), "0.3"},
		{rate(8411.6), "8,412"},
		{duration(12 * time.Millisecond), "12 ms"},
		{duration(3040 * time.Millisecond), "3.0 s"},
		{relative(59 * time.Second), "59 s ago"},
		{relative(47 * time.Hour), "47 h ago"},
		{relative(-211 * day), "in 211 days"},
		{relative(-3652 * day), "in 10 years"},
		{nodeList([]string{"a", "b", "c"}), "a, b and c"},
		{nodeList([]string{"a", "b", "c", "d"}), "4 nodes"},
		{sentence("permission denied"), "Permission denied."},
		{sentence("etc/client.keys is gone."), "etc/client.keys is gone."},
		{newSpark([]float32{0, 50}, 100).Path, "M116 24.0L118 24.0L120 13.0"},
	} {
		if got := strings.ReplaceAll(tt.got, "\u00a0", " "); got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}
