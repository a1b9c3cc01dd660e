package wdb

import (
	"strconv"

	"testudo/internal/agents/db/agentdb"
)

// replyBytes is the maximum size of a reply. A longer reply is truncated to it; clients
// recognise that size and ask for less (docs/internals/agentdb.md#messages).
const replyBytes = 65536

// reply is the text of an answer (docs/internals/agentdb.md#replies).
type reply []byte

func ok() reply { return reply("ok") }

func okText(payload string) reply { return append(reply("ok "), payload...) }

func fail(text string) reply { return append(reply("err "), text...) }

// page returns the reply for a page of rows: "due" if another page follows, else "ok".
func page(p agentdb.Page) reply {
	word := "ok "
	if p.More {
		word = "due "
	}
	return append(append(make(reply, 0, len(word)+len(p.JSON)+1), word...), p.JSON...)
}

// near returns an error reply that quotes the first 32 bytes of the invalid text.
func near(what, text string) reply {
	return fail(what + ", near '" + text[:min(len(text), 32)] + "'")
}

func badQuery(text string) reply { return near("Invalid DB query syntax", text) }

func badJSON(text string) reply { return near("Invalid JSON syntax", text) }

func badData(text string) reply { return near("Invalid JSON data", text) }

// failed reports whether r is an error reply.
func (r reply) failed() bool { return len(r) >= 3 && string(r[:3]) == "err" }

// number parses the integer at the start of text, like C's atoi
// (docs/internals/agentdb.md#agents). If there are no digits, it returns 0 and
// false.
func number(text string) (n int64, digits bool) {
	for len(text) > 0 && (text[0] == ' ' || text[0] >= '\t' && text[0] <= '\r') {
		text = text[1:]
	}
	end := 0
	if end < len(text) && (text[0] == '-' || text[0] == '+') {
		end++
	}
	first := end
	for end < len(text) && text[end] >= '0' && text[end] <= '9' {
		end++
	}
	if end == first {
		return 0, false
	}
	// For a number that is out of range, ParseInt returns an error together with the
	// nearest int64. Accept that value.
	n, err := strconv.ParseInt(text[:end], 10, 64)
	return n, err == nil || n != 0
}
