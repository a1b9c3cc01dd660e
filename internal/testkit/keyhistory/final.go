package keyhistory

import (
	"strings"
)

// Final is the state of a node at the end of a test.
type Final struct {
	Node string
	Keys []byte  // content of client.keys
	Rows []Entry // the agents in the database (Address is register_ip); nil skips this check
}

// file is a parsed client.keys.
type file struct {
	live, removed []Entry
	bad           []string // malformed lines
}

// readFile parses client.keys. It deliberately duplicates Testudo's own parser, so that
// the code under test doesn't check its own output.
func readFile(content []byte) (f file) {
	for line := range strings.Lines(string(content)) {
		text, whole := strings.CutSuffix(line, "\n")
		if strings.HasPrefix(text, "#") || strings.HasPrefix(text, " ") {
			continue
		}
		e, ok := readLine(text)
		name, removed := strings.CutPrefix(e.Name, "!")
		switch {
		case !ok || !whole || !isNumber(e.ID):
			f.bad = append(f.bad, hideKey(text))
		case removed:
			e.Name = name
			f.removed = append(f.removed, e)
		default:
			f.live = append(f.live, e)
		}
	}
	return f
}

func isNumber(id string) bool {
	return id != "" && len(id) <= 8 && strings.Trim(id, "0123456789") == ""
}

// hideKey truncates a line to avoid printing a whole key.
func hideKey(line string) string {
	if len(line) > 40 {
		return line[:40] + "..."
	}
	return line
}

// plainAddress returns address without its CIDR suffix, such as "/24".
func plainAddress(address string) string {
	address, _, _ = strings.Cut(address, "/")
	return address
}
