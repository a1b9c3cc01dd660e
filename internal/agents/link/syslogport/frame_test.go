package syslogport

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
)

// split returns the messages of a stream, and its losses as "!REASON", in order.
func split(stream io.Reader) (got []string) {
	newFramer(stream, func(why Loss) { got = append(got, "!"+why.String()) }).run(func(m []byte) { got = append(got, string(m)) })
	return got
}

func counted(message string) string { return fmt.Sprintf("%d %s", len(message), message) }

func TestFramer(t *testing.T) {
	full := "<1>" + strings.Repeat("x", maxLine-3)
	for name, test := range map[string]struct {
		stream string
		want   []string
	}{
		"line feeds":              {"<1>a\n\n<1>b\r\n", []string{"<1>a", "", "<1>b\r"}},
		"no last trailer":         {"<1>a\n<1>b", []string{"<1>a", "<1>b"}},
		"lines with numbers":      {"5 hello\n3 <1>\n", []string{"5 hello", "3 <1>"}},
		"a number and a tag":      {"7 <html>\nb\n", []string{"7 <html>", "b"}},
		"numbered lines":          {"99 Mar  3 08:15:02 a\n2 Mar  3 08:15:02 b\n", []string{"99 Mar  3 08:15:02 a", "2 Mar  3 08:15:02 b"}},
		"counts without priority": {counted("Mar  3 08:15:02 a\n") + counted("b"), []string{"Mar  3 08:15:02 a\n", "b"}},
		"only a number":           {"42", []string{"42"}},
		"NUL":                     {"<1>a\x00<1>b\nc\x00\x00<1>d", []string{"<1>a", "<1>b\nc", "<1>d"}},
		"line feed and NUL":       {"a\nb\n\x00c\n\x00", []string{"a", "b", "c"}},
		"counts":                  {counted("<1>a\nb") + counted("<1>c\x00d\n") + counted("plain"), []string{"<1>a\nb", "<1>c\x00d\n", "plain"}},
		"uncounted trailers":      {counted("<1>a") + "\r\n" + counted("<1>b") + "\x00", []string{"<1>a", "<1>b"}},
		"counts and lines":        {counted("<1>a") + "<1>b\n" + counted("<1>c"), []string{"<1>a", "<1>b", "<1>c"}},
		"count too small":         {"4 <1>abc4 <1>d", []string{"<1>a", "!bad count"}},
		"count of eight digits":   {"4 <1>a12345678 <1>b", []string{"<1>a", "!bad count"}},
		"end within a message":    {"4 <1>a9 <1>b", []string{"<1>a", "!unfinished"}},
		"end within a count":      {"4 <1>a12", []string{"<1>a", "!unfinished"}},
		"longest line":            {full + "\nb\n", []string{full, "b"}},
		"long line":               {full + full + full + "\nb\n", []string{full, "!too long", "b"}},
		"long last line":          {full + "y", []string{full, "!too long"}},
		"longest counted message": {counted(full) + "1 b", []string{full, "b"}},
		"long counted message":    {counted(full+full+"y") + "1 b", []string{full, "!too long", "b"}},
	} {
		for how, stream := range map[string]io.Reader{
			"at once": strings.NewReader(test.stream), "in pieces": iotest.HalfReader(iotest.DataErrReader(strings.NewReader(test.stream))),
			"by bytes": iotest.OneByteReader(strings.NewReader(test.stream)),
		} {
			if got := split(stream); !slices.Equal(got, test.want) {
				t.Errorf("%s, %s: got %.40q, want %.40q", name, how, got, test.want)
			}
		}
	}
}

// The framer detects from the first message whether NUL or line feed is the trailer, even
// if the message contains both. The whole stream arrives in one read.
func TestFramer_FirstMessage(t *testing.T) {
	for stream, want := range map[string][]string{
		"<1>a\n b\x00<1>c\x00":     {"<1>a\n b", "<1>c"},
		"17 Mar  3 08:15:02 a b\n": {"17 Mar  3 08:15:02 a b"},
		"<1>a\n<1>b\x00":           {"<1>a", "<1>b"},
		"<1>a\x00b\n<1>c\n":        {"<1>a\x00b", "<1>c"},
		"<1>a\n<1>b\x00<1>c\n":     {"<1>a", "<1>b", "<1>c"},
		"a\x00b\x00":               {"a", "b"},
	} {
		if got := split(strings.NewReader(stream)); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", stream, got, want)
		}
	}
}

func TestFramer_BrokenConnection(t *testing.T) {
	got := split(io.MultiReader(strings.NewReader("a\nfrom 192.0.2.1"), iotest.ErrReader(errDrained)))
	if !slices.Equal(got, []string{"a", "!unfinished"}) {
		t.Errorf("got %q", got)
	}
}

// FuzzFramer checks that the messages are substrings of the stream, in order. It also
// checks that any text sent with an octet count comes out unchanged.
func FuzzFramer(f *testing.F) {
	for _, seed := range []string{"<1>a\nb\n", "<1>a\n\x00<1>b", "4 <1>a\n2 bc<1>d\n9", "404 not found\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		rest := text
		newFramer(strings.NewReader(text), func(Loss) {}).run(func(m []byte) {
			var found bool
			if _, rest, found = strings.Cut(rest, string(m)); !found || len(m) > maxLine {
				t.Fatalf("%q is no part of %q", m, text)
			}
		})
		message := "<1>" + text[:min(len(text), 1000)]
		if got := split(iotest.OneByteReader(strings.NewReader(counted(message) + counted(message)))); !slices.Equal(got, []string{message, message}) {
			t.Errorf("%q became %q", message, got)
		}
	})
}

func BenchmarkFramer(b *testing.B) {
	const message = "<38>Mar  3 08:15:02 web1 sshd[41]: Failed password for root from 203.0.113.7 port 5112 ssh2"
	for name, frame := range map[string]string{"line feed": message + "\n", "count": counted(message)} {
		b.Run(name, func(b *testing.B) {
			stream := strings.Repeat(frame, 10000)
			b.SetBytes(int64(len(stream)))
			for b.Loop() {
				newFramer(strings.NewReader(stream), nil).run(func([]byte) {})
			}
		})
	}
}
