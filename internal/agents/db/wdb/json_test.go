package wdb

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"testudo/internal/platform/cjson"
)

func TestDecode_AcceptsAndRefuses(t *testing.T) {
	for text, good := range map[string]bool{
		`{"id":1}`: true, ` [1, 2 ,3] `: true, "\ufeff{}": true, `null`: true, `5`: true, `"x"`: true,
		`01`: true, `5.`: true, `-.5`: true, `1e400`: true, `{"a":1}` + " \n\x01": true,
		strings.Repeat("[", 1000) + strings.Repeat("]", 1000): true,
		strings.Repeat("[", 1001) + strings.Repeat("]", 1001): false,
		``: false, ` `: false, `{`: false, `{}}`: false, `[1,]`: false, `{"a":1,}`: false, `{a:1}`: false,
		`+5`: false, `.5`: false, `-`: false, `5e`: false, `5e+`: false, `1-2`: false, `1e2e3`: false, `0x11`: false,
		`NaN`: false, `nullx`: false, `True`: false, `"\x"`: false, `"\ud83d"`: false, `"\udc00"`: false,
		`"\ud83dx"`: false, `"\ud83d\ud83d"`: false, `"\u12g4"`: false, `"\u12`: false, `"x`: false, `"x\`: false,
		`{"a" 1}`: false, `{"a"`: false, `{"a":`: false, `{1:2}`: false, `[1 2]`: false,
	} {
		if _, err := decode(text); (err == nil) != good {
			t.Errorf("decode(%.40q): %v", text, err)
		}
	}
}

func TestDecode_Numbers(t *testing.T) {
	for text, want := range map[string]int{
		"4.7": 4, "-4.7": -4, "1e3": 1000, "01": 1, "2147483648": 2147483647, "-1e99": -2147483648,
		"1e400": 2147483647, "253402300799": 2147483647, "-0": 0, strings.Repeat("1", 80): 2147483647,
	} {
		v, err := decode(text)
		if err != nil {
			t.Errorf("decode(%s): %v", text, err)
			continue
		}
		if got := v.Int(); !v.IsNumber() || got != want {
			t.Errorf("%s is %d, want %d", text, got, want)
		}
	}
}

func TestDecode_Strings(t *testing.T) {
	for text, want := range map[string]string{
		`"a\u0000b"`: "a", `"\ud83d\ude00 \/ \u00e9 \"\\\b\f\n\r\t"`: "\U0001f600 / é \"\\\b\f\n\r\t",
		"\"a\xff\x01\n\"": "a\xff\x01\n", `""`: "", `"\u0041bc"`: "Abc",
	} {
		v, err := decode(text)
		if err != nil {
			t.Errorf("decode(%q): %v", text, err)
			continue
		}
		if got := v.Text(); !v.IsString() || got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
	}
}

func TestDecode_Members(t *testing.T) {
	v, err := decode(`{"ID":1,"id":2,"list":[1,"x",{"y":[]}],"na\u006de":"n","last":true}`)
	if err != nil {
		t.Fatal(err)
	}
	if id := v.Get("id"); !id.IsNumber() || id.Int() != 1 {
		t.Errorf("the first of two names counts, got %d", id.Int())
	}
	if name := v.Get("NAME").Text(); name != "n" {
		t.Errorf("got %q", name)
	}
	if v.Get("y").Exists() || !v.Get("last").IsTrue() || !v.Get("list").IsArray() {
		t.Error("members are not where they should be")
	}
	list := slices.Collect(v.Get("list").All())
	if len(list) != 3 || !list[0].IsNumber() || !list[1].IsString() || !list[2].IsObject() {
		t.Errorf("got %s", v.Get("list").Append(nil))
	}
	for range v.Get("absent").All() {
		t.Error("an absent value has members")
	}
}

func TestNumber(t *testing.T) {
	for text, want := range map[string]int64{"12": 12, "007x": 7, "\t5": 5, "-3": -3, "+4": 4, "": 0, "x": 0, "-": 0} {
		if got, _ := number(text); got != want {
			t.Errorf("number(%q) = %d, want %d", text, got, want)
		}
	}
}

// FuzzDecode checks that decode agrees with encoding/json on valid JSON.
func FuzzDecode(f *testing.F) {
	for _, s := range []string{`{"id":1,"a":[true,null,"\u00e9"]}`, `[1e5,-0.5]`, `"\ud83d\ude00"`, `{"a":{"a":{}}}`, "\xff"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := decode(text)
		var want any
		if len(text) > 1000 || json.Unmarshal([]byte(text), &want) != nil {
			return
		}
		if err != nil && !strings.Contains(text, `\u`) { // unlike decode, encoding/json accepts unpaired surrogates
			t.Fatalf("refused %q", text)
		}
		if err == nil {
			compare(t, v, want)
		}
	})
}

func compare(t *testing.T, v cjson.Value, want any) {
	t.Helper()
	switch want := want.(type) {
	case float64:
		if v.Float() != want {
			t.Errorf("number %v, want %v", v.Float(), want)
		}
	case bool:
		if v.IsTrue() != want {
			t.Errorf("got %s, want %v", v.Append(nil), want)
		}
	case []any:
		i := 0
		for m := range v.All() {
			compare(t, m, want[i])
			i++
		}
		if i != len(want) || !v.IsArray() {
			t.Errorf("list of %d, want %d", i, len(want))
		}
	}
}

func BenchmarkDecode_Commas(b *testing.B) {
	text := "[" + strings.Repeat(",", requestBytes)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := decode(text); err == nil {
			b.Fatal("decoded")
		}
	}
}
