package alertindex

import (
	"bytes"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"testudo/internal/analysis/alerts/alertquery"
)

func describeValue(v alertquery.Value) string {
	return fmt.Sprintf("%s %v %q;", v.Field.Path(), v.IsBelow, v.Text)
}

// indexedValues describes the values of a row, or returns false if they are Unknown.
func indexedValues(b *Block, column alertquery.Column, row int) (text string, ok bool) {
	values := b.Values(column)
	for _, v := range values.List(values.ListOf(row)) {
		text += describeValue(v)
	}
	return text, values.ListOf(row) != Unknown
}

// expectValuesOf checks that the known values of a row are those of its line.
func expectValuesOf(t *testing.T, b *Block, row int, line []byte) {
	t.Helper()
	var want [alertquery.Columns]string
	new(alertquery.Walker).Walk(line, func(path, text []byte) bool {
		if v, ok := alertquery.ValueAt(path, text); ok {
			want[v.Field.Column()] += describeValue(v)
		}
		return true
	})
	for column := range alertquery.Columns {
		got, ok := indexedValues(b, column, row)
		mayBeUnknown := len(line) > maxList/2 || hasEchoWord(line) || bytes.Contains(line, []byte(`\u00`))
		if ok && got != want[column] || !ok && !mayBeUnknown {
			t.Errorf("the index has %s (known: %v) for %s", got, ok, line)
		}
	}
}

func buildData(data ...string) (*Reader, *Block) {
	r := new(Reader)
	for _, members := range data {
		r.text = fmt.Appendf(r.text, `{"timestamp":"2026-05-14T10:00:00Z",%s}`+"\n", members)
	}
	return r, r.buildWhole(&Extent{})
}

func TestValues_AreBounded(t *testing.T) {
	account := func(n, size int) string { return fmt.Sprintf(`"data":{"dstuser":"%0*d"}`, size, n) }
	const size, count = 1000, 2 * maxDictionary / 1000
	data := []string{account(0, maxList)}
	for n := range count {
		data = append(data, account(n, size))
	}
	_, b := buildData(append(data, account(0, size))...)
	for row, want := range map[int]bool{0: false, 1: true, count: false, count + 1: true} {
		if _, isKnown := indexedValues(b, alertquery.Accounts, row); isKnown != want {
			t.Errorf("row %d is known: %v", row, isKnown)
		}
	}
	if size := len(b.Values(alertquery.Accounts).stored); size > maxDictionary+maxDictionary/100 {
		t.Errorf("the column has %d bytes", size)
	}
}

func TestValues_RefuseTooManyRepeats(t *testing.T) {
	stored := []byte{newList, formBelow << 1}
	stored = append(stored, bytes.Repeat([]byte{formRepeated << 1}, maxDictionary)...)
	v := Values{stored: append(stored, formRepeated<<1|1)}
	oneRow := &Block{time: column{count: 1}}
	if v.decode(oneRow, alertquery.Accounts) || len(v.items) > maxDictionary/itemHead {
		t.Errorf("%d values are decoded", len(v.items))
	}
}

func TestValues_LeaveOutEchoes(t *testing.T) {
	r, b := buildData(
		`"data":{"srcip":"secret","extra_args":[]}`,
		`"full_log":"e\u0078tra_args","data":{"dstuser":"secret"}`,
		`"full_log":"extra_args"`,
	)
	_, isKnown := indexedValues(b, alertquery.Accounts, 2)
	if bytes.Contains(r.body, []byte("secret")) || !isKnown {
		t.Errorf("the index is %q", r.body)
	}
}

func TestValues_OfAnotherVersionAreIgnored(t *testing.T) {
	r, b := buildData(`"data":{"srcip":"192.0.2.1"}`)
	b.names[0]++
	if !b.parse(r.body, 0) || b.Values(alertquery.Addresses) != nil {
		t.Error("the block is refused, or has values")
	}
}

func TestValues_TakeFewBytes(t *testing.T) {
	var r Reader
	for n := range 1000 {
		r.text = append(r.text, strings.ReplaceAll(record(n), fmt.Sprintf(`"user%d"`, n), fmt.Sprintf(`"user%d"`, n%100))...)
	}
	if size := r.buildWhole(&Extent{}).nameEnd.at(0); size > 10*1000 {
		t.Errorf("the values of 1,000 alerts with different addresses take %d bytes", size)
	}
}

func FuzzParseIPv4(f *testing.F) {
	for _, seed := range []string{"0.0.0.0", "255.10.100.9", "1.2.3.04", "1.2.3.256", "1.2.3", "1.2.3.", "1..2.3", "1.2.3.4.5", "::1", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, ok := parseIPv4([]byte(text))
		want, _ := netip.ParseAddr(text)
		if ok != want.Is4() || ok && string(appendIPv4(nil, got[:])) != text {
			t.Errorf("%q gives %v, %v", text, got, ok)
		}
	})
}
