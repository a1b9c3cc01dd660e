package agentapi

import (
	"bytes"
	"encoding/json"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/api/call/query"
	"testudo/internal/installation/agent"
)

// fakeRow implements Row with ints, strings and nils.
type fakeRow []any

func (v fakeRow) Null(column int) bool { return v[column] == nil }

func (v fakeRow) Int64(column int) int64 {
	n, _ := v[column].(int)
	return int64(n)
}

func (v fakeRow) AppendText(dst []byte, column int) []byte {
	s, _ := v[column].(string)
	return append(dst, s...)
}

func TestRowWriter(t *testing.T) {
	fields := func(names ...string) []*query.Field {
		table := New(Config{}).agentTable()
		list := make([]*query.Field, len(names))
		for i, name := range names {
			list[i] = table.Field(name)
		}
		return list
	}
	for _, tt := range []struct {
		names []string
		row   fakeRow
		want  string
	}{
		{[]string{"id", "name"}, fakeRow{7, "a"}, `{"id":"007","name":"a"}`},
		{[]string{"os.name", "os.version", "id"}, fakeRow{"x", nil, 12345}, `{"os":{"name":"x"},"id":"12345"}`},
		{[]string{"os.name", "os.version", "id"}, fakeRow{nil, nil, 1}, `{"id":"001"}`},
		{[]string{"os.name"}, fakeRow{"x"}, `{"os":{"name":"x"}}`},
		{[]string{"os.name", "os.version"}, fakeRow{nil, "1"}, `{"os":{"version":"1"}}`},
		{[]string{"name"}, fakeRow{nil}, `{}`},
		{[]string{"name"}, fakeRow{""}, `{"name":""}`},
		{[]string{"name"}, fakeRow{"a\"b\\c\n<é>\xff"}, `{"name":"a\"b\\c\n<é>\ufffd"}`},
		{[]string{"name", "version"}, fakeRow{"é", nil}, `{"name":"é"}`},
		{[]string{"group"}, fakeRow{"default,we\"b"}, `{"group":["default","we\"b"]}`},
		{[]string{"status_code", "disconnection_time", "name"}, fakeRow{0, 0, "z"}, `{"status_code":0,"name":"z"}`},
		{[]string{"lastKeepAlive"}, fakeRow{253402300799}, `{"lastKeepAlive":{"__wazuh_datetime__":"9999-12-31T23:59:59+00:00"}}`},
		{[]string{"lastKeepAlive"}, fakeRow{253402300800}, `{}`},
		{[]string{"lastKeepAlive"}, fakeRow{-1}, `{}`},
	} {
		got := newRowWriter(fields(tt.names...)).append(nil, tt.row)
		if !json.Valid(got) {
			t.Errorf("%v: no JSON: %s", tt.row, got)
		}
		if d := cmp.Diff(tt.want, string(got)); d != "" {
			t.Errorf("%v (-want +got)\n%s", tt.row, d)
		}
	}
	got := newRowWriter(fields("os.name", "name")).withNullAs("unknown").append(nil, fakeRow{nil, nil})
	if want := `{"os":{"name":"unknown"},"name":"unknown"}`; string(got) != want {
		t.Errorf("%s, want %s", got, want)
	}
}

func TestTimeEncoder(t *testing.T) {
	var c timeEncoder
	for _, at := range []int64{0, 59, 86399, 86400, 86399, 951782400, 1700000000, 1700000001, maxTimestamp} {
		want := time.Unix(at, 0).UTC().Format(`{"__wazuh_datetime__":"2006-01-02T15:04:05+00:00"}`)
		if got := string(c.append(nil, at)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	for _, id := range []int64{0, 7, 42, 99, 100, 999, 1000, 12345} {
		if got, want := string(appendID(nil, id)), agent.ID(id).String(); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// Slices from an arena never overwrite each other, even when one is appended to.
func TestArena(t *testing.T) {
	var s arena
	var kept [][]byte
	for i := range 3000 {
		kept = append(kept, s.add(func(dst []byte) []byte { return appendID(dst, int64(i*i)) }))
	}
	kept[5] = append(kept[5], "overflow"...)
	for i, text := range kept {
		if want := string(appendID(nil, int64(i*i))); i != 5 && string(text) != want {
			t.Fatalf("text %d is %q", i, text)
		}
	}
	if large := s.add(func(dst []byte) []byte { return append(dst, make([]byte, 2*maxArenaBlock)...) }); len(large) != 2*maxArenaBlock {
		t.Error("a large text is cut")
	}
}

// isPlain accepts valid UTF-8 and detects a quote, backslash, control character or
// invalid byte at any position.
func TestIsPlain(t *testing.T) {
	for size := range 20 {
		text := bytes.Repeat([]byte("a"), size)
		if !isPlain(text) {
			t.Errorf("%q", text)
		}
		for at := range size {
			for c := range 256 {
				text[at] = byte(c)
				want := c >= ' ' && c != '"' && c != '\\' && c < utf8.RuneSelf
				if got := isPlain(text); got != want {
					t.Errorf("%q: %v", text, got)
				}
			}
			text[at] = 'a'
		}
		if text = append(append(text, "é世"...), bytes.Repeat([]byte("z"), size)...); !isPlain(text) {
			t.Errorf("%q", text)
		}
	}
}
