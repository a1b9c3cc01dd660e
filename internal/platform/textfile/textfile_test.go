package textfile

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"golang.org/x/text/encoding"
)

func encode(t *testing.T, codec encoding.Encoding, text string) string {
	t.Helper()
	data, err := codec.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func allLines(t *testing.T, r io.Reader, limit int) (lines []string) {
	t.Helper()
	for line, err := range Lines(r, limit) {
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, line)
	}
	return lines
}

func TestEveryFormReadsAlike(t *testing.T) {
	const clean = "учётная запись: 1\n\ngröße: 上 😀 \ufffd\nlast"
	for _, e := range append([]*wideEncoding{{codec: encoding.Nop}}, wideEncodings...) {
		for _, mark := range []string{"", byteOrderMark} {
			for _, end := range []string{"\n", "\r\n", "\r", "\r\r\n"} {
				t.Run(fmt.Sprintf("%s %q %q", e.name, mark, end), func(t *testing.T) {
					data := encode(t, e.codec, mark+strings.ReplaceAll(clean, "\n", end))
					if got, err := Clean([]byte(data)); got != clean {
						t.Errorf("Clean: %q, %v", got, err)
					}
					if _, form, _ := Decode([]byte(data)); form != (Form{e.name, mark != ""}) {
						t.Errorf("Decode: %+v", form)
					}
					if got := allLines(t, iotest.OneByteReader(strings.NewReader(data)), 100); strings.Join(got, "\n") != clean {
						t.Errorf("Lines: %q", got)
					}
				})
			}
		}
	}
}

func TestClean(t *testing.T) {
	utf16 := func(text string) string { return encode(t, wideEncodings[2].codec, text) }
	tests := []struct{ name, data, want, err string }{
		{name: "empty"},
		{name: "mark only", data: "\xff\xfe"},
		{name: "joined files", data: "\ufeffa\r\n\ufeffb\n\x1a", want: "a\nb\n"},
		{name: "legacy code page", data: "a\r\rgr\xf6\xdfe", err: "line 3: byte 0xF6 isn't UTF-8"},
		{name: "binary", data: "\x00\x08\x00\x00\x00\x00\x00\x00", err: "line 1: the file has a NUL byte"},
		{name: "UTF-16 after an even number of bytes", data: "a:1\n" + utf16("second:2\r\n"), err: "line 2: the file has a NUL byte"},
		{name: "UTF-16 after an odd number of bytes", data: "ab:1\n" + utf16("second:2\r\n"), err: "line 2: the file has a NUL byte"},
		{name: "ASCII after UTF-16", data: utf16("\ufeffa:1\n") + "b:2\n", err: "line 2: the file begins as UTF-16LE"},
		{name: "cut off", data: utf16("\ufeffa\nb") + "c", err: "line 2: the file begins as UTF-16LE"},
		{name: "half a pair", data: utf16("\ufeffa\n") + "\x3d\xd8" + utf16("b\n\n"), err: "line 2: the file begins as UTF-16LE"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := Clean([]byte(test.data))
			if got != test.want || (err == nil) != (test.err == "") || err != nil && !strings.HasPrefix(err.Error(), test.err) {
				t.Errorf("got %q, %v; want %q, %s", got, err, test.want, test.err)
			}
		})
	}
}

func TestLines(t *testing.T) {
	tests := []struct {
		name, data string
		want       []string
	}{
		{"empty", "", nil},
		{"CR inside a line", "a\rb\nc\r\n", []string{"a\rb", "c"}},
		{"legacy bytes", "\xf6\n", []string{"\xf6"}},
		{"long line", strings.Repeat("x", 3*sampleSize) + "\nnext", []string{"xxxxx", "next"}},
	}
	for _, test := range tests {
		if got := allLines(t, strings.NewReader(test.data), 5); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestLines_YieldsALineBeforeReadingOn(t *testing.T) {
	var got []string
	for line, err := range Lines(io.MultiReader(strings.NewReader("a\nhalf"), iotest.ErrReader(errors.New("broken"))), 10) {
		got = append(got, fmt.Sprint(line, " ", err))
	}
	if want := []string{"a <nil>", " broken"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzClean(f *testing.F) {
	f.Add("\xff\xfea\x00\r\x00\n\x00")
	f.Add("\ufeffa\r\n\xf6")
	f.Fuzz(func(t *testing.T, data string) {
		if text, _ := Clean([]byte(data)); !utf8.ValidString(text) || strings.ContainsAny(text, "\r\x00") {
			t.Errorf("%q isn't clean", text)
		}
		allLines(t, strings.NewReader(data), 10)
	})
}

func TestReadSecret_CutsNothing(t *testing.T) {
	name := filepath.Join(t.TempDir(), "secret")
	for size, want := range map[int]int{5000: 5000, maxSecretFile: maxSecretFile, maxSecretFile + 1: 0} {
		if err := os.WriteFile(name, []byte(strings.Repeat("x", size)), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := ReadSecret(name, "token", Trimmed)
		if len(got) != want || (err != nil) != (want == 0) {
			t.Errorf("read %d of %d bytes: %v", len(got), size, err)
		}
	}
}
