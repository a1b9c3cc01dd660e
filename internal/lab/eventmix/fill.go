package eventmix

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// template is the text of an event with placeholders.
type template []part

// part is literal text followed by one placeholder.
type part struct {
	literal string
	fill    filler // nil if no placeholder follows
}

// filler appends the value of a placeholder to dst.
type filler func(s *Source, dst []byte) []byte

// fillers maps placeholder names to their fillers. In addition, {{N}} is a random
// number below N, and {{hexN}} is N random hexadecimal digits.
var fillers = map[string]filler{
	"syslogtime": func(s *Source, dst []byte) []byte { return append(dst, s.clock.syslog...) },
	"host":       func(s *Source, dst []byte) []byte { return append(dst, s.Host...) },
	"webtime":    func(s *Source, dst []byte) []byte { return append(dst, s.clock.web...) },
	"utctime":    func(s *Source, dst []byte) []byte { return append(dst, s.clock.utc...) },
	"epoch":      func(s *Source, dst []byte) []byte { return append(dst, s.clock.epoch...) },
	"count":      func(s *Source, dst []byte) []byte { return strconv.AppendInt(dst, int64(s.count), 10) },
	"port": func(s *Source, dst []byte) []byte {
		return strconv.AppendInt(dst, int64(1024+s.random.IntN(64000)), 10)
	},
	"user":    oneOf("root", "admin", "deploy", "www-data", "mary", "paul", "postgres", "git", "backup", "nagios"),
	"page":    oneOf("/", "/index.php?p=", "/api/v2/orders/", "/assets/site.css?", "/images/header.png?", "/search?q="),
	"status":  oneOf("200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "200", "302", "404", "404", "500"),
	"inside":  privateAddress,
	"outside": publicAddress,

	"idstype":   oneOf("alert", "http", "dns", "tls"),
	"extension": oneOf("tmp", "tmp", "log", "dat", "ps1"),
	"guid":      guid,
	"begin":     mark,
	"end":       mark,
	"again":     again,
}

// mark records the start or the end of a value that {{again}} will repeat.
func mark(s *Source, dst []byte) []byte {
	s.marks = append(s.marks, len(dst))
	return dst
}

// again appends the first marked value that it hasn't yet repeated.
func again(s *Source, dst []byte) []byte {
	dst = append(dst, dst[s.marks[0]:s.marks[1]]...)
	s.marks = slices.Delete(s.marks, 0, 2)
	return dst
}

func guid(s *Source, dst []byte) []byte {
	dst = appendHex(s, append(dst, '{'), 8)
	dst = appendHex(s, append(dst, "-1111-2222-3333-"...), 12)
	return append(dst, '}')
}

func oneOf(texts ...string) filler {
	return func(s *Source, dst []byte) []byte { return append(dst, texts[s.random.IntN(len(texts))]...) }
}

// privateAddress appends a random address of the site's own network.
func privateAddress(s *Source, dst []byte) []byte {
	r := s.random.Uint32()
	dst = append(dst, "10."...)
	dst = strconv.AppendUint(dst, uint64(r&7), 10)
	dst = append(dst, '.')
	dst = strconv.AppendUint(dst, uint64(r>>8&255), 10)
	dst = append(dst, '.')
	return strconv.AppendUint(dst, uint64(r>>16&255), 10)
}

// publicAddress appends a random internet address. A quarter of the time it is one of
// eight fixed "attacker" addresses, which triggers the rules that count events per
// address.
func publicAddress(s *Source, dst []byte) []byte {
	r := s.random.Uint32()
	if r&3 == 0 {
		dst = append(dst, "203.0.113."...)
		return strconv.AppendUint(dst, uint64(1+r>>8&7), 10)
	}
	dst = append(dst, "198.51."...)
	dst = strconv.AppendUint(dst, uint64(100+r>>2&3), 10)
	dst = append(dst, '.')
	return strconv.AppendUint(dst, uint64(r>>8&255), 10)
}

// parse splits a template at its placeholders. An unknown placeholder panics; a test
// parses all templates.
func parse(text string) template {
	var t template
	for text != "" {
		literal, rest, found := strings.Cut(text, "{{")
		p := part{literal: literal}
		if found {
			name, after, _ := strings.Cut(rest, "}}")
			p.fill, rest = fillerOf(name), after
		}
		t = append(t, p)
		text = rest
	}
	return t
}

func fillerOf(name string) filler {
	if f := fillers[name]; f != nil {
		return f
	}
	digits, isHex := strings.CutPrefix(name, "hex")
	n, err := strconv.Atoi(digits)
	switch {
	case err != nil || n < 1:
		panic(fmt.Sprintf("eventmix: unknown placeholder {{%s}}", name))
	case isHex:
		return func(s *Source, dst []byte) []byte { return appendHex(s, dst, n) }
	default:
		return func(s *Source, dst []byte) []byte { return strconv.AppendInt(dst, int64(s.random.IntN(n)), 10) }
	}
}

func appendHex(s *Source, dst []byte, n int) []byte {
	const digits = "0123456789abcdef"
	var r uint64
	for i := range n {
		if i%16 == 0 {
			r = s.random.Uint64()
		}
		dst = append(dst, digits[r&15])
		r >>= 4
	}
	return dst
}

// clockEvery is the number of events between two readings of the clock.
const clockEvery = 64

// clock caches the current time in the formats that the templates use.
type clock struct {
	second                  int64
	syslog, web, utc, epoch string
}

func (s *Source) readClock() {
	now := time.Now
	if s.Now != nil {
		now = s.Now
	}
	t := now()
	if s.clock.second == t.Unix() {
		return
	}
	s.clock = clock{
		second: t.Unix(),
		syslog: t.Format("Jan _2 15:04:05"),
		web:    t.Format("02/Jan/2006:15:04:05 -0700"),
		utc:    t.UTC().Format("2006-01-02T15:04:05.000000000Z"),
		epoch:  strconv.FormatInt(t.Unix(), 10),
	}
}
