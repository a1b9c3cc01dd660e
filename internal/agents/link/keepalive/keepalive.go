// Package keepalive parses the keep-alive messages of Wazuh agents 3.0 to 4.14 on all
// operating systems. It does no I/O.
package keepalive

import (
	"bytes"
	"strings"
)

// Report is the content of one keep-alive. A nil field was absent from the message, as
// opposed to being empty.
type Report struct {
	System System

	Version   *string // product and version: "Wazuh v4.7.5"
	ConfigSum *string // MD5 of the agent.conf that the agent uses
	MergedSum *string // MD5 of the agent's merged.mg; "x" if it has none
	AgentIP   *string // the IP address that the agent reports for itself

	// Labels holds the agent's label lines in order, joined by newlines. Each is
	// "KEY":VALUE, optionally prefixed with '#' or '!'.
	Labels string
}

// agentIP is the prefix of the label line with the agent's address.
const agentIP = `#"_agent_ip":`

// Parse parses a keep-alive whose "#!-" prefix has been removed. It ignores unknown
// lines, anything after a NUL byte, and anything after the last newline (agents before
// 3.12 append random characters).
func Parse(text []byte) Report {
	var r Report
	if end := bytes.IndexByte(text, 0); end >= 0 {
		text = text[:end]
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1]
	var labels []string
	for line := range strings.SplitSeq(validUTF8(text), "\n") {
		switch {
		case line == "":
		case strings.HasPrefix(line, agentIP):
			r.AgentIP = new(line[len(agentIP):])
		case strings.IndexByte(`"!#`, line[0]) >= 0:
			labels = append(labels, line)
		case strings.Contains(line, separator):
			r.parseProduct(line)
		default:
			sum, name, _ := strings.Cut(line, " ")
			if strings.HasPrefix(name, "merged.m") {
				r.MergedSum = new(sum)
			}
		}
	}
	r.Labels = strings.Join(labels, "\n")
	return r
}

// validUTF8 replaces each byte that isn't part of valid UTF-8 by U+FFFD.
func validUTF8(text []byte) string {
	var b strings.Builder
	b.Grow(len(text))
	for _, r := range string(text) { // yields U+FFFD for each bad byte
		b.WriteRune(r)
	}
	return b.String()
}

// separator separates the OS description from the product name.
const separator = " - "

// parseProduct parses the first line, "SYSTEM - PRODUCT / SUM". SYSTEM may itself
// contain " - " in a host or kernel name, so the line is split at the " - " that
// precedes "Wazuh v".
func (r *Report) parseProduct(line string) {
	at := strings.LastIndex(line, separator+"Wazuh v")
	if at < 0 {
		at = strings.Index(line, separator)
	}
	r.System = parseSystem(line[:at])
	product := line[at+len(separator):]
	if version, sum, ok := strings.Cut(product, " / "); ok {
		r.Version, r.ConfigSum = &version, &sum
	} else if name := strings.Index(product, "Wazuh"); name >= 0 {
		r.Version = new(product[name:])
	}
}
