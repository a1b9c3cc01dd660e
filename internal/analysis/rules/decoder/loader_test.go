package decoder

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
)

const bothKinds = `<decoder name="n"><prematch>^n</prematch></decoder><decoder name="p"><program_name>p</program_name></decoder>`

// TestRead_Refused covers load errors that don't occur in the recordings of Wazuh.
func TestRead_Refused(t *testing.T) {
	const bad = "f.xml:1: (2107): Decoder configuration error: 'x'."
	tests := []struct{ name, text, want string }{
		{"broken XML", "<decoder", "f.xml:1: (1226): Error reading XML file 'f.xml': XMLERR: End of file and some elements were not closed. (line 1)."},
		{"no element", "<!-- none -->", "(1231): Invalid NULL element in the configuration."},
		{"empty decoder", `<decoder name="x"></decoder>`, "(1231): Invalid NULL element in the configuration."},
		{"other root", "<rule/>", "(1230): Invalid element in the configuration: 'rule'."},
		{"unknown attribute", `<decoder name="x" id="1"><prematch>a</prematch></decoder>`, "(1230): Invalid element in the configuration: 'decoder'."},
		{"unknown parent", `<decoder name="x"><parent>y</parent></decoder>`, "(2101): Parent decoder name invalid: 'y'."},
		{"regex without order", `<decoder name="x"><prematch>a</prematch><regex>(a)</regex></decoder>`, bad},
		{"empty name in order", `<decoder name="x"><prematch>a</prematch><regex>(a)</regex><order>id, </order></decoder>`, "decode-xml: Wrong field ' ' in the order of decoder 'x'"},
		{"long order", `<decoder name="x"><order>` + strings.Repeat("a,", defaultMaxFields) + `a</order></decoder>`, "Order has too many fields."},
		{"unknown field in fts", `<decoder name="x"><prematch>a</prematch><regex>(a)(b)</regex><order>id,b</order><fts>id, b x</fts></decoder>`, "decode-xml: Wrong field ' b' in the fts decoder 'x'"},
		{"offset twice", `<decoder name="x"><parent>n</parent><regex>a</regex><regex offset="after_parent">(a)</regex></decoder>`, "(2109): Duplicated offsets for same regex: 'x'."},
		{"after_prematch without a prematch", `<decoder name="x"><parent>n</parent><regex offset="after_prematch">(a)</regex><order>id</order></decoder>`, "(2120): Invalid offset value: 'after_prematch'"},
		{"after_regex without an earlier one", `<decoder name="x"><parent>n</parent><regex offset="after_regex">(a)</regex><order>id</order></decoder>`, "(2120): Invalid offset value: 'x'"},
		{"prematch after_regex", `<decoder name="x"><parent>n</parent><prematch offset="after_regex">a</prematch></decoder>`, bad},
		{"plugin and regex", `<decoder name="x"><prematch>a</prematch><plugin_decoder>JSON_Decoder</plugin_decoder><regex>(a)</regex><order>id</order></decoder>`, "(2111): Additional data to plugin decoder: 'x'."},
		{"continued with fts", `<decoder name="x"><parent>n</parent><regex>(a)</regex><order>id</order></decoder>
<decoder name="x"><parent>n</parent><regex>(a)</regex><order>id</order><fts>id</fts></decoder>`, "f.xml:2: (2103): Duplicated decoder with fts set: 'x'."},
		{"continued without a regex", `<decoder name="x"><parent>n</parent><regex>(a)</regex><order>id</order></decoder>
<decoder name="x"><parent>n</parent></decoder>`, "f.xml:2: (2104): Invalid duplicated decoder: 'x'."},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l := NewLoader(Options{})
			if !l.Read("both.xml", []byte(bothKinds)) {
				t.Fatal(l.Problems().Err())
			}
			if l.Read("f.xml", []byte(test.text)) {
				t.Fatal("accepted")
			}
			if err := l.Problems().Err(); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got %v, want %s", err, test.want)
			}
		})
	}
}

func TestSet_NeedsBothKinds(t *testing.T) {
	for _, text := range []string{`<decoder name="n"><prematch>n</prematch></decoder>`, `<decoder name="p"><program_name/></decoder>`} {
		l := NewLoader(Options{})
		if !l.Read("f.xml", []byte(text)) {
			t.Fatal(l.Problems().Err())
		}
		if l.Set() != nil || l.Problems().Err() == nil {
			t.Errorf("%s alone is enough", text)
		}
	}
}

func TestSet_Has(t *testing.T) {
	l := NewLoader(Options{})
	if !l.Read("f.xml", []byte(bothKinds+`<decoder name="child"><parent>n</parent></decoder>`)) || !l.Read(LocalFile, nil) {
		t.Fatal(l.Problems().Err())
	}
	set := l.Set()
	for name, want := range map[string]bool{"n": true, "child": true, "rootcheck": true, "N": false, "": false} {
		if set.Has(name) != want {
			t.Errorf("Has(%q) is %t", name, !want)
		}
	}
}

func TestWorker_BoundedPrograms(t *testing.T) {
	l := NewLoader(Options{})
	if !l.Read("f.xml", []byte(bothKinds)) {
		t.Fatal(l.Problems().Err())
	}
	w := l.Set().Worker()
	for i := range 3 * maxPrograms {
		w.forProgram(&event.Event{}, strings.Repeat("p", i%40)+strings.Repeat("q", i/40))
	}
	w.forProgram(&event.Event{}, strings.Repeat("p", maxProgramLength+1))
	if len(w.programs) > maxPrograms {
		t.Errorf("%d program names are kept", len(w.programs))
	}
}

// A Worker must not keep captured strings after Decode. They point into a buffer that a
// whole batch of events shares.
func TestWorker_KeepsNoGroups(t *testing.T) {
	l := NewLoader(Options{})
	if !l.Read("f.xml", []byte(bothKinds+`<decoder name="d"><prematch>^a</prematch><regex>(\w+) (\w+)</regex><order>user,id</order></decoder>`)) {
		t.Fatal(l.Problems().Err())
	}
	w := l.Set().Worker()
	e := event.Event{Log: "a1 b2"}
	w.Decode(&e, nil)
	if got, _ := e.Static.Get(event.ID); got != "b2" || strings.Join(w.groups, "") != "" {
		t.Errorf("id %q, groups %q", got, w.groups)
	}
}

// TestRead_Faults covers errors in a decoder file that a node tolerates, but that keep a
// logtest session from starting.
func TestRead_Faults(t *testing.T) {
	tests := []struct{ name, text, want string }{
		{"unknown offset of a prematch", `<decoder name="x"><prematch offset="later">a</prematch></decoder>`, "f.xml:1: (7601): Invalid value for attribute 'offset' in 'prematch' option (decoder `x`). Default value will be used."},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l := NewLoader(Options{})
			if !l.Read("both.xml", []byte(bothKinds)) || !l.Read("f.xml", []byte(test.text)) {
				t.Fatal(l.Problems().Err())
			}
			if p := l.Problems(); len(p) != 1 || !p[0].FailsLogtest || !strings.HasPrefix(p[0].Error(), test.want) {
				t.Errorf("got %v, want %s", p, test.want)
			}
		})
	}
}

func TestRead_TooLarge(t *testing.T) {
	l := NewLoader(Options{})
	l.size = maxSize - 100_000
	isAccepted := l.Read("a.xml", []byte(`<decoder name="a"><prematch>a</prematch></decoder>
<decoder name="b"><prematch type="pcre2">(a+b){2000}</prematch></decoder>`))
	if isAccepted || !strings.Contains(fmt.Sprint(l.Problems()), "a.xml:2: With this decoder, all decoders take more than") {
		t.Errorf("accepted: %v, %v", isAccepted, l.Problems())
	}
}
