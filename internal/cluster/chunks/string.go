package chunks

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/platform/jsontext"
)

// MaxChunks is how many chunks one string may hold. A chunk has about 64 kB, so
// this is more than any database has; without it a peer could make each byte of
// a string cost 24 of ours.
const MaxChunks = 100_000

// maxDepth bounds the levels of objects and arrays around a skipped value.
const maxDepth = 65

var (
	// ErrNoChunks is returned when a string is an object, but has no chunks.
	ErrNoChunks = errors.New("the object has no 'chunks'")
	// ErrTooMany is returned when a string holds more than MaxChunks.
	ErrTooMany = fmt.Errorf("more than %d chunks", MaxChunks)
)

// String is a decoded string of chunks.
type String struct {
	// Command is what the sender would have run against the receiver's
	// database. The receiver has its own.
	Command string
	Chunks  [][]byte
}

// Decode reads a string of chunks. The chunks are parts of data, which is
// changed: it belongs to the result. It returns a *jsontext.SyntaxError,
// ErrNoChunks or ErrTooMany.
func Decode(data []byte) (String, error) {
	var out String
	found := false
	s := jsontext.NewScanner(data, jsontext.Shallow)
	for s.Enter('{'); s.More('}'); {
		switch key := string(s.Key()); {
		case key == "set_data_command" && s.Peek() == '"':
			out.Command = readShort(&s, 256)
		case key == "chunks":
			found, out.Chunks = true, nil
			for s.Enter('['); s.More(']'); {
				if len(out.Chunks) == MaxChunks {
					return String{}, ErrTooMany
				}
				out.Chunks = append(out.Chunks, readInPlace(&s))
			}
		default:
			s.Skip(maxDepth - 1)
		}
	}
	err := s.End()
	if err == nil && !found {
		err = ErrNoChunks
	}
	if err != nil {
		return String{}, err
	}
	return out, nil
}

// readInPlace decodes the next JSON string over its own bytes. Chunks make up nearly all
// of the input, so a copy would double the memory.
func readInPlace(s *jsontext.Scanner[[]byte]) []byte {
	return slices.Clip(s.AppendString(s.Rest()[:0]))
}

// readShort decodes the next JSON string and returns at most limit bytes of it.
func readShort(s *jsontext.Scanner[[]byte], limit int) string {
	text := readInPlace(s)
	return string(text[:min(len(text), limit)])
}

// Encode writes a string of chunks as the original does, to the byte. payload
// is a JSON object. Invalid UTF-8 becomes U+FFFD, because a 4.7.5 node would
// refuse the whole string.
func Encode(command, payload string, chunks [][]byte) []byte {
	head := `{"set_data_command": "` + command + `", "payload": ` + payload + `, "chunks": `
	size := len(head) + len("[]}")
	for _, c := range chunks {
		// Count the quotes, and leave a little room for the rarer escapes.
		size += len(c) + bytes.Count(c, []byte{'"'}) + len(c)/64 + len(`"", `)
	}
	dst := append(make([]byte, 0, size), head...)
	return append(jsontext.AppendArray(dst, chunks, jsontext.AppendASCII), '}')
}

// Groups is the content of a chunk of agent-groups.
type Groups struct {
	Data    []byte // the JSON list of agents, a part of the chunk
	HasHash bool   // the last chunk of a periodic message has the hash
	Hash    string // of all groups of all agents; empty for null
}

// ParseGroups reads a chunk of agent-groups: `[{"data":[…],"hash":"…"}]`. What
// follows the first element is passed over, as the original does. Decoded texts
// of the chunk are written over themselves.
func ParseGroups(chunk []byte) (Groups, error) {
	var out Groups
	s := jsontext.NewScanner(chunk, jsontext.Shallow)
	if s.Enter('['); s.More(']') {
		out.read(&s)
		for s.More(']') {
			s.Skip(maxDepth - 1)
		}
	}
	err := s.End()
	if err == nil && out.Data == nil {
		err = errNoData
	}
	if err != nil {
		return Groups{}, err
	}
	return out, nil
}

var errNoData = errors.New("the chunk has no 'data'")

// read reads the first element of a chunk into g.
func (g *Groups) read(s *jsontext.Scanner[[]byte]) {
	for s.Enter('{'); s.More('}'); {
		switch key := string(s.Key()); {
		case key == "data" && s.Peek() != '[':
			s.Expected("a list")
		case key == "data":
			g.Data = s.Value(maxDepth)
		case key == "hash" && s.Peek() == '"':
			g.HasHash, g.Hash = true, readShort(s, 64)
		case key == "hash":
			g.HasHash, g.Hash = true, ""
			fallthrough
		default:
			s.Skip(maxDepth - 2)
		}
	}
}
