package decoder

import (
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
)

// Patterns for the messages of SonicWall.
var (
	sonicNumbers   = mustCompile(`pri=(\d) c=(\d+) m=(\d+) `)
	sonicAddresses = mustCompile(`src=(\d+.\d+.\d+.\d+):(\d+):\S+ dst=(\d+.\d+.\d+.\d+):(\d+):`)
	sonicProxy     = mustCompile(`result=(\d+) dstname=(\S+) arg=(\S+)$`)
)

func mustCompile(text string) *match.Pattern {
	p, err := match.Compile(match.OSRegex, text)
	if err != nil {
		panic(err)
	}
	return p
}

// nameChars lists the characters allowed in a protocol name.
const nameChars = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789()-.@_"

// sonicActions maps SonicWall message numbers to firewall actions.
var sonicActions = map[string]string{
	"98": "pass", "597": "pass", "598": "pass",
	"36": "drop", "37": "drop", "38": "drop", "173": "drop", "174": "drop",
	"537": "close",
}

// readSonicWall reads a message of a SonicWall firewall. The type of the event
// depends on its category and number:
//
//	pri=6 c=262144 m=98 msg="Connection Opened" n=23419 src=2.2.2.2:36701:WAN dst=1.1.1.1:50000:WAN proto=tcp/50000
func (d *decoding) readSonicWall() {
	d.setType("syslog")
	rest, numbers, ok := d.cutMatch(sonicNumbers, d.event.Log, 3)
	if !ok {
		return
	}
	category, number := numbers[1], numbers[2]
	d.set(event.Status, numbers[0])
	d.set(event.ID, number)
	rest, addresses, ok := d.cutMatch(sonicAddresses, rest, 4)
	if !ok {
		return
	}
	for i, field := range []event.Field{event.SrcIP, event.SrcPort, event.DstIP, event.DstPort} {
		d.set(field, addresses[i])
	}
	_, rest, more := strings.Cut(rest, " ")
	if protocol, ok := strings.CutPrefix(rest, "proto="); ok {
		protocol = protocol[:min(6, len(protocol))]
		end := strings.IndexFunc(protocol, func(r rune) bool { return !strings.ContainsRune(nameChars, r) })
		if end >= 0 {
			protocol = protocol[:end]
		}
		d.set(event.Protocol, protocol)
	}
	action := sonicActions[number]
	switch {
	case category == "32":
		d.setType("ids")
	case action != "":
		d.setType("firewall")
		d.set(event.Action, action)
	case number == "97":
		d.setType("squid")
		if _, page, ok := d.cutMatch(sonicProxy, rest, 3); ok && more {
			d.set(event.ID, page[0])
			d.set(event.URL, page[1]+page[2])
		}
	}
}

// cutMatch returns the capture groups of a match and the rest of the text, starting at
// the match's last character. It fails if there are fewer groups than wanted.
func (d *decoding) cutMatch(p *match.Pattern, text string, wanted int) (rest string, groups []string, ok bool) {
	end, groups, ok := p.Find(text, nil, d.Meter)
	if !ok || len(groups) < wanted {
		return "", nil, false
	}
	return text[max(end, 0):], groups, true
}
