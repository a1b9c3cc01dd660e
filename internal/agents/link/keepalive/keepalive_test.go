package keepalive

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
)

func TestParse_Systems(t *testing.T) {
	for name, test := range map[string]struct {
		system string
		want   System
	}{
		"Linux": {
			"Linux |web-01 |6.1.0 |#1 SMP |x86_64 [Ubuntu|ubuntu: 22.04.3 LTS (Jammy Jellyfish)]",
			System{
				Name: new("Ubuntu"), Platform: new("ubuntu"), Version: new("22.04.3 LTS"), Major: new("22"), Minor: new("04"),
				Codename: new("Jammy Jellyfish"), Uname: new("Linux |web-01 |6.1.0 |#1 SMP |x86_64"), Arch: new("x86_64"),
			},
		},
		"version of one number": {
			"Linux web-01 [Debian GNU/Linux|debian: 12]",
			System{Name: new("Debian GNU/Linux"), Platform: new("debian"), Version: new("12"), Major: new("12"), Uname: new("Linux web-01")},
		},
		"rolling release": {
			"Linux |arch |aarch64 [Arch Linux|arch: ]",
			System{
				Name: new("Arch Linux"), Platform: new("arch"), Version: new(""),
				Uname: new("Linux |arch |aarch64"), Arch: new("aarch64"),
			},
		},
		"no platform, no version": {"SunOS sun [Solaris]", System{Name: new("Solaris"), Uname: new("SunOS sun")}},
		"Windows": {
			"Microsoft Windows 10 Pro [Ver: 10.0.19045.3803]",
			System{
				Name: new("Microsoft Windows 10 Pro"), Platform: new("windows"), Version: new("10.0.19045.3803"), Major: new("10"),
				Minor: new("0"), Build: new("19045.3803"), Uname: new("Microsoft Windows 10 Pro"),
			},
		},
		"Windows from 4.14.3 on": {
			"Microsoft Windows 11 Pro [Ver: 10.0.22631.4037] |WIN11 |x86_64",
			System{
				Name: new("Microsoft Windows 11 Pro"), Platform: new("windows"), Version: new("10.0.22631.4037"), Major: new("10"),
				Minor: new("0"), Build: new("22631.4037"), Uname: new("Microsoft Windows 11 Pro"), Arch: new("x86_64"),
			},
		},
		"Windows without a machine": {
			"Microsoft Windows [Ver: unknown] |WIN | ",
			System{Name: new("Microsoft Windows"), Platform: new("windows"), Version: new("unknown"), Uname: new("Microsoft Windows")},
		},
		"nothing known":         {"No system info available", System{Uname: new("No system info available")}},
		"separator in the name": {"Linux |a - b |x86_64", System{Uname: new("Linux |a - b |x86_64"), Arch: new("x86_64")}},
	} {
		t.Run(name, func(t *testing.T) {
			r := Parse([]byte(test.system + " - Wazuh v4.7.5 / 0123\n"))
			if diff := cmp.Diff(Report{System: test.want, Version: new("Wazuh v4.7.5"), ConfigSum: new("0123")}, r); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestParse_Lines(t *testing.T) {
	for name, test := range map[string]struct {
		text string
		want Report
	}{
		"nothing":         {"\n", Report{}},
		"no line":         {"Linux - Wazuh v4.7.5", Report{}},
		"no file":         {"x merged.mg\n", Report{MergedSum: new("x")}},
		"another file":    {"x other.mg\n", Report{}},
		"no address":      {"#\"_agent_ip\":\n", Report{AgentIP: new("")}},
		"random tail":     {"x merged.mg\nk3 - k3 merged.mg", Report{MergedSum: new("x")}},
		"behind a NUL":    {"x merged.mg\ny\x00 merged.mg\n", Report{MergedSum: new("x")}},
		"labels":          {"\"site\":rack 4\n\n!\"owner\":a:b\n#\"own\":\n", Report{Labels: "\"site\":rack 4\n!\"owner\":a:b\n#\"own\":"}},
		"invalid UTF-8":   {"\"a\":\xe2\x82\xac \xff\xfe\n", Report{Labels: "\"a\":€ \uFFFD\uFFFD"}},
		"another product": {"Linux - Other v1\n", Report{System: System{Uname: new("Linux")}}},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, Parse([]byte(test.text))); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// fields returns all string fields of a report.
func fields(r Report) []*string {
	s := r.System
	return []*string{
		s.Name, s.Platform, s.Version, s.Major, s.Minor, s.Build, s.Codename, s.Uname, s.Arch,
		r.Version, r.ConfigSum, r.MergedSum, r.AgentIP, &r.Labels,
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte("Linux |a |x86_64 [Ubuntu|ubuntu: 22.04 (J)] - Wazuh v4.7.5 / 01\nx merged.mg\n#\"_agent_ip\":::1\n"))
	f.Add([]byte("W [Ver: 10.0.1.] |H |x86_64 - Wazuh v4.14.3\n\"a\":\xff\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		for _, field := range fields(Parse(text)) {
			if field != nil && (!utf8.ValidString(*field) || len(*field) > 3*len(text)) {
				t.Errorf("%q gives %q", text, *field)
			}
		}
	})
}

func BenchmarkParse(b *testing.B) {
	text := []byte(strings.Join([]string{
		"Linux |web-01 |5.15.0-91-generic |#101-Ubuntu SMP |x86_64 [Ubuntu|ubuntu: 22.04.3 LTS (Jammy Jellyfish)] - Wazuh v4.7.5 / ab73af41699f13fdd81903b5f23d8d00",
		"\"site\":rack 4", "4a8724b20dee0124ff9656783c490c4e merged.mg", "#\"_agent_ip\":192.0.2.17", "",
	}, "\n"))
	b.ReportAllocs()
	for b.Loop() {
		Parse(text)
	}
}
