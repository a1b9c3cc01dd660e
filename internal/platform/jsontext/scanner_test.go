package jsontext

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"math"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

func TestScanner_Dialects(t *testing.T) {
	// The map goes from an input to the dialects that accept it: S for Strict, H for
	// Shallow and L for Lenient.
	for text, want := range map[string]string{
		` {"a" : [1, -0.5E+3, true, false, null, "\u00e4\ud800", {}]} `: "SHL",

		"\"\xff\"": "SHL", `01`: "HL", `1.`: "HL", `-.5`: "HL", `1.e2`: "HL", `"\x"`: "HL", `"\u12"`: "HL",
		`.5`: "H", `+5`: "H", `1-2`: "H", `5e`: "H", `5e+`: "H", "\ufeff1": "L", "\x011\x00": "L", "\"\n\"": "L",
		``: "", `-`: "", `-.`: "", `tru`: "", `nullx`: "", `[1,]`: "", `[,1]`: "", `[1 2]`: "", `[}`: "", `[[]1]`: "",
		`{"a"}`: "", `{"a":1,}`: "", `{1:2}`: "", `"a`: "", `"a\`: "", `"a\"`: "", `{} {}`: "",
	} {
		got := ""
		for i, dialect := range []Dialect{Strict, Shallow, Lenient} {
			s := NewScanner(text, dialect)
			s.Skip(3)
			if s.End() == nil {
				got += "SHL"[i : i+1]
			}
		}
		if got != want {
			t.Errorf("%q is accepted by %q, want %q (S: Strict, H: Shallow, L: Lenient)", text, got, want)
		}
	}
}

func TestScanner_ReportsTheFirstError(t *testing.T) {
	for text, want := range map[string]SyntaxError{
		`[1 2`: {"',' or ']'", 3}, `{"a":1]`: {"',' or '}'", 6}, `{"a" 1`: {"':'", 5}, `{a`: {"a text", 1},
		`[x`: {"a value", 1}, `1 1`: {"the end", 2}, `"ab`: {"the end of a text", 3}, `"a\x"`: {"an escape", 2},
		`"\u12g4"`: {"four hexadecimal digits", 1}, "\"a\n": {"no control character", 2}, `[[[`: {"less nesting", 2},
	} {
		if got, ok := errors.AsType[*SyntaxError](Validate(text, 2)); !ok || *got != want {
			t.Errorf("%q: got %v, want %v", text, got, &want)
		}
	}
	s := NewScanner(`[1]`, Strict)
	s.Enter('[')
	s.Fail(io.ErrClosedPipe)
	if s.More(']') || s.OK() || !errors.Is(s.End(), io.ErrClosedPipe) {
		t.Errorf("after Fail: %v", s.Err())
	}
}

func TestDepthLimit(t *testing.T) {
	text := []byte(`[{"[[\"[":[]},[[1]]]`)
	if err := Validate(text, 3); err != nil || IsDeeper(text, 3) {
		t.Errorf("three levels are rejected: %v", err)
	}
	if Validate(text, 2) == nil || !IsDeeper(text, 2) {
		t.Error("three levels are accepted with a limit of two")
	}
}

func TestScanner_Value(t *testing.T) {
	s := NewScanner(` [1, {}] ,x`, Strict)
	if got := s.Value(2); got != `[1, {}]` || s.Rest() != " ,x" || s.Offset() != 8 {
		t.Errorf("got %q, then %q at offset %d", got, s.Rest(), s.Offset())
	}
}

func TestUnescape(t *testing.T) {
	for raw, want := range map[string][2]string{
		`a\"\\\/\b\f\n\r\t`: {"a\"\\/\b\f\n\r\t", ""}, `\u00e9\uFFFF\u0000`: {"é\uffff\x00", ""}, "\x01": {"\x01", ""},
		`\uD83D\ude00!`: {"😀!", ""}, `a\ud83d`: {"a", `\ud83d`}, `\ud83d\u0041`: {"", `\ud83d\u0041`},
		`\ude00\ud83d`: {"", `\ude00\ud83d`}, `\u004`: {"", `\u004`}, `\u+041`: {"", `\u+041`},
		`\U0041`: {"", `\U0041`}, `a\`: {"a", `\`}, `a"b`: {"a", `"b`},
	} {
		if out, rest := Unescape(nil, raw); string(out) != want[0] || rest != want[1] {
			t.Errorf("%s: got %q and %q, want %q", raw, out, rest, want)
		}
	}
}

func TestInt32(t *testing.T) {
	for number, want := range map[string]int32{"7": 7, "-4.7": -4, "1e3": 1000, "2147483648": math.MaxInt32, "-1e400": math.MinInt32} {
		if got := Int32(number); got != want {
			t.Errorf("%s: got %d, want %d", number, got, want)
		}
	}
}

type emptyReader struct{}

func (emptyReader) Read([]byte) (int, error) { return 0, nil }

func TestStream_Errors(t *testing.T) {
	const maxToken = 100
	repeat := func(start, part string, n int, end string) io.Reader {
		return strings.NewReader(start + strings.Repeat(part, n) + end)
	}
	for name, c := range map[string]struct {
		r    io.Reader
		want error
	}{
		"longest string":    {repeat(`"`, "x", maxToken, `"`), nil},
		"many short tokens": {repeat("[", "1,     ", 10*maxToken, "1]"), nil},
		"long string":       {repeat(`"`, "x", 3*maxToken, `"`), ErrTokenTooLong},
		"long number":       {repeat("", "1", 3*maxToken, ""), ErrTokenTooLong},
		"read error":        {io.MultiReader(strings.NewReader("1"), iotest.ErrReader(io.ErrClosedPipe)), io.ErrClosedPipe},
		"no progress":       {emptyReader{}, io.ErrNoProgress},
	} {
		s := NewStream(c.r, maxToken)
		s.Skip(1)
		if !errors.Is(s.End(), c.want) {
			t.Errorf("%s: got %v, want %v", name, s.Err(), c.want)
		}
	}
}

// decode returns the next value in the form that a json.Decoder with UseNumber returns.
func decode[T Text](s *Scanner[T], decodeString func() T) any {
	switch s.Peek() {
	case '"':
		return string([]rune(string(decodeString())))
	case '[':
		list := []any{}
		for s.Enter('['); s.More(']'); {
			list = append(list, decode(s, decodeString))
		}
		return list
	case '{':
		object := map[string]any{}
		for s.Enter('{'); s.More('}'); {
			key := string([]rune(string(s.Key())))
			object[key] = decode(s, decodeString)
		}
		return object
	}
	literal := string(s.Literal())
	if v, ok := map[string]any{"true": true, "false": false, "null": nil}[literal]; ok {
		return v
	}
	return json.Number(literal)
}

// FuzzScanner checks that Strict accepts the same input as encoding/json. It also
// checks that valid input decodes as it does with encoding/json: in every dialect, in
// place, and from a stream.
func FuzzScanner(f *testing.F) {
	for _, seed := range []string{
		`[{"id":1,"name" :"a\u00e4\ud83d\ude00\n","x":[1,{"y":null}],"code":-1.5e3}]`, `[true,false,0,-0.0E-1]`, `01`, `1.`, `1e+`,
		`"\ud83d\ud83d\ude00\ude00x\ud83d\n"`, `"x\ud83d"`, `"\u12"`, "\"\x01\xff\"", ` tru`, `{"\"":1,"\"":2}`, `[1,]`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		const maxDepth = 10_000 // encoding/json's nesting limit
		if len(text) > maxDepth {
			return
		}
		valid := json.Valid([]byte(text))
		if err := Validate(text, maxDepth); valid != (err == nil) {
			t.Fatalf("Validate returns %v, json.Valid returns %t", err, valid)
		}
		var want any
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if err := decoder.Decode(&want); valid && err != nil {
			t.Fatal(err)
		}
		check := func(name string, strict bool, got any, err error) {
			if valid && (err != nil || !reflect.DeepEqual(got, want)) || !valid && strict && err == nil {
				t.Fatalf("%s: got %#v (%v), want %#v", name, got, err, want)
			}
		}
		for _, dialect := range []Dialect{Strict, Shallow, Lenient} {
			s := NewScanner(text, dialect)
			check("string", dialect == Strict, decode(&s, s.String), s.End())
			b := NewScanner([]byte(text), dialect)
			check("in place", dialect == Strict, decode(&b, func() []byte { return b.AppendString(b.Rest()[:0]) }), b.End())
		}
		s := NewStream(iotest.OneByteReader(strings.NewReader(text)), len(text)+1)
		check("stream", true, decode(&s, s.String), s.End())
		s = NewStream(iotest.DataErrReader(iotest.OneByteReader(bytes.NewReader([]byte(text)))), len(text)+1)
		check("stream with AppendString", true, decode(&s, func() []byte { return s.AppendString(nil) }), s.End())
	})
}
