package localfile

import (
	"context"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

func utf16(order unicode.Endianness, text string) string {
	text, _ = unicode.UTF16(order, unicode.IgnoreBOM).NewEncoder().String(text)
	return text
}

func TestFormats(t *testing.T) {
	const record1, record2, record3 = "type=SYSCALL msg=audit(1.5:7): a=1", "type=PATH msg=audit(1.5:7): b=2", "type=SYSCALL msg=audit(1.5:71): c=3"
	x := strings.Repeat("x", 40_000)
	cut := strings.Repeat("x", maxMessage-len("1::a.log"))
	for _, test := range []struct {
		name, format, options, text string
		want                        []string
		flaw                        flaw
	}{
		{name: "Windows", format: "syslog", text: "\ufeffa\r\n\r\n \t\r\nb\r\n", want: []string{"a", "b"}},
		{name: "lone CR", format: "syslog", text: "a\rb\r", want: []string{"a", "b"}},
		{name: "UTF-16LE", format: "iis", text: utf16(unicode.LittleEndian, "\ufeffa\u0a41\u0100\r\nü\r\n"), want: []string{"a\u0a41\u0100", "ü"}},
		{name: "UTF-16BE without a mark", format: "syslog", text: utf16(unicode.BigEndian, "abc\nd\n"), want: []string{"abc", "d"}},
		{name: "NUL", format: "syslog", text: "first line\na\x00b\x00\n", want: []string{"first line", "a b"}, flaw: hasNUL},
		{name: "overlong", format: "syslog", text: strings.Repeat(x, 20) + "\nb\n", want: []string{cut, "b"}, flaw: tooLong},
		{name: "no line end", format: "syslog", text: "a\nb", want: []string{"a", "b"}, flaw: unfinished},
		{name: "binary", format: "syslog", options: "<ignore_binaries>yes</ignore_binaries>", text: "\xff\xd8\xffa\nb\n", flaw: isBinary},
		{name: "filters", format: "syslog", options: `<ignore>^#</ignore><restrict type="osregex">\d</restrict><restrict type="osmatch">a|b</restrict>`,
			text: "#a1\na\nc1\nb2\n", want: []string{"b2"}},
		{name: "a search that gives up", format: "syslog", options: `<restrict>^(x+x+)+\1[yz](?!!)</restrict>`, text: x[:5000] + "y!\n", want: []string{x[:5000] + "y!"}},
		{name: "out_format", format: "syslog", options: "<out_format>$(timestamp %%) $(location) $(json_escaped_log) $(base64_log)$(none) $(log</out_format>",
			text: "\"\n", want: []string{`% a.log \" Ig== $(log`}},
		{name: "json", format: "json", options: `<label key="a.b">1</label><label key="c">2</label><label key="d.e">["x"]</label>`,
			text: `{ "a": {"z": "x \" y"}, "c": 12345678901234567890 }` + "\n{\"a\":1}\n[1]\n", flaw: notJSON,
			want: []string{`{"a":{"z":"x \" y","b":"1"},"c":12345678901234567890,"d":{"e":["x"]}}`, `{"a":1,"c":"2","d":{"e":["x"]}}`, "[1]"}},
		{name: "audit", format: "audit", text: record1 + "\n" + record2 + "\nother\n" + record3 + "\n", want: []string{record1 + " " + record2, "other", record3}},
		{name: "multi-line", format: "multi-line: 2", text: "a\nb\nc\nd\ne\n", want: []string{"a b", "c d"}},
		{name: "long group", format: "multi-line:3", text: x + "\n" + x + "\nb\nc\nd\ne\n", want: []string{x, x + " b", "c d e"}, flaw: splitGroup},
		{name: "start", format: "multi-line-regex", options: `<multiline_regex>^\d</multiline_regex>`, text: "1\n a\n2\n b\n", want: []string{"1\n a", "2\n b"}},
		{name: "end", format: "multi-line-regex", options: `<multiline_regex match="end" replace="tab">;$</multiline_regex>`, text: "a\nb;\nc;\n", want: []string{"a\tb;", "c;"}},
		{name: "all", format: "multi-line-regex", options: `<multiline_regex match="all" replace="none">^a.*c</multiline_regex>`, text: "a\nb\nc\nac\n", want: []string{"abc", "ac"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.name == "a search that gives up" {
				long.SkipUnderRace(t)
			}
			r := newRig(t, fileSection(test.format, "a.log", test.options))
			r.start()
			r.write("a.log", test.text)
			got := append(r.read(0), r.read(time.Hour)...)
			for i := range got {
				got[i] = strings.TrimPrefix(got[i], "1:a.log:")
			}
			if test.flaw == tooLong { // the size limit includes the log's path, so shorten the expected text
				test.want[0] = cut[:len(cut)-len(r.dir)-1]
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("got  %.100q\nwant %.100q", got, test.want)
			}
			r.expectFlaw(test.flaw, true)
			if test.flaw == (flaw{}) && r.log.Len() > 0 {
				t.Errorf("log: %s", &r.log)
			}
		})
	}
}

func TestUnfinishedLine_IsNeverSplit(t *testing.T) {
	r := following(t, "a.log")
	r.write("a.log", "Failed pass")
	r.expect()
	r.expectLater(time.Hour, "1:a.log:Failed pass")
	r.write("a.log", "word")
	r.expect()
	r.expectLater(time.Hour, "1:a.log:Failed password")
	r.stop()
	r.start()
	r.write("a.log", "\r\nnext\n")
	r.expect("1:a.log:next")
}

func TestGroup_SurvivesARestart(t *testing.T) {
	r := newRig(t, fileSection("multi-line: 3", "a.log"))
	r.start()
	r.write("a.log", "a\nb\nc\nd\n")
	r.expect("1:a.log:a b c")
	r.write("a.log", "e\n")
	r.expect()
	r.stop()
	r.start()
	r.write("a.log", "f\n")
	r.expect("1:a.log:d e f")
}

// FuzzRead checks that every event is well formed, and that the events are the same if the
// writer pauses and the collector restarts at any byte.
func FuzzRead(f *testing.F) {
	sections := []string{
		fileSection("syslog", "1"), fileSection("json", "2", `<label key="a.b">c</label>`), fileSection("audit", "3"), fileSection("multi-line: 2", "4"),
		fileSection("multi-line-regex", "5", "<multiline_regex>^a</multiline_regex>"),
		fileSection("multi-line-regex", "6", `<multiline_regex match="all" replace="none">a.*b</multiline_regex>`),
	}
	for i := range sections {
		f.Add("a\r\n\x00\x00b\x00\n{\"a\": {}}\ntype=A msg=audit(1:2): \nb", uint8(i), uint8(4))
	}
	f.Add(utf16(unicode.LittleEndian, "\ufeffab\ncd\n"), uint8(0), uint8(7))
	f.Add("a\n\x01\n{", uint8(0), uint8(4))
	f.Add("[{}\"a\":b\n", uint8(0), uint8(4))
	f.Add(" \n[{\"a\": 1}]\n", uint8(0), uint8(2))
	// An array's records are sent before their line ends, so a cut after its start can change the events.
	arrayStart := regexp.MustCompile(`\[[\x00- ]*[{\]]`)
	r := newRig(f, sections...)
	r.start()
	file, err := os.Create(r.path("fuzz"))
	check.Must(r, err)
	defer file.Close()
	f.Fuzz(func(t *testing.T, text string, format, at uint8) {
		events := func(parts ...string) (all []string) {
			r.c.o.Submit = func(_ context.Context, message []byte) error { all = append(all, string(message)); return nil }
			var saved position
			for i := range parts {
				content := strings.Join(parts[:i+1], "")
				_, writeErr := file.WriteAt([]byte(content), 0)
				reader := tail{section: r.c.sections[int(format)%len(sections)], out: newOutlet("a.log"), file: file, at: saved, Saved: saved}
				truncateErr := file.Truncate(int64(len(content)))
				if _, err := reader.read(r.c.files.s, r.c.files.buffer); errors.Join(writeErr, truncateErr, err) != nil {
					t.Fatal(writeErr, truncateErr, err)
				}
				saved = reader.Saved
			}
			return all
		}
		text = text[:min(len(text), 4000)]
		cut := min(int(at), len(text))
		whole := events(text)
		for _, event := range whole {
			if !strings.HasPrefix(event, "1:a.log:") || strings.Contains(event, "\x00") {
				t.Fatalf("event %q", event)
			}
		}
		parts := events(text[:cut], text[cut:])
		first, all := detectForm(strings.NewReader(text[:cut])), detectForm(strings.NewReader(text))
		isSameEncoding := first.newline == all.newline && first.endsAtCR == all.endsAtCR
		if isSameEncoding && !arrayStart.MatchString(text[:cut]) && !slices.Equal(parts, whole) {
			t.Fatalf("in two parts %q, at once %q", parts, whole)
		}
	})
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkFile measures the cost per line of reading a file and passing its lines to
// Submit.
func BenchmarkFile(b *testing.B) {
	for format, line := range map[string]string{
		"syslog": "Dec 20 10:15:01 web1 sshd[811]: Failed password for invalid user admin from 203.0.113.9 port 4242 ssh2\n",
		"json":   `{"time": "2024-12-20T10:15:01Z", "level": "info", "client": "203.0.113.9", "request": {"method": "GET", "path": "/index.html"}, "status": 200}` + "\n",
		"audit":  `type=SYSCALL msg=audit(1734689701.123:4242): arch=c000003e syscall=59 success=yes exit=0 pid=811 uid=0 comm="ls" exe="/usr/bin/ls"` + "\n",
	} {
		b.Run(format, func(b *testing.B) {
			r := newRig(b, fileSection(format, "a.log"))
			r.options.Submit = func(context.Context, []byte) error { return nil }
			r.options.Metrics = status.NewRegistry("bench")
			r.start()
			check.Must(r, os.WriteFile(r.path("a.log"), []byte(strings.Repeat(line, b.N)), 0o640))
			b.ReportAllocs()
			b.ResetTimer()
			before := cpuTime()
			r.read(0)
			b.ReportMetric(float64(cpuTime()-before)/float64(b.N), "cpu-ns/op")
			if read := r.c.files.Files[0].at.Offset; read != int64(b.N*len(line)) {
				b.Fatalf("read %d bytes", read)
			}
		})
	}
}
