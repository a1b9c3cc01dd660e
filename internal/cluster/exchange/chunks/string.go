package chunks

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/platform/jsontext"
)

// MaxChunks is the maximum number of chunks in one upload. At about 64 kB a chunk, no
// real database comes near it. The limit stops a peer from sending tiny chunks that
// each cost us a 24-byte slice header.
const MaxChunks = 100_000

// maxDepth bounds the nesting of JSON objects and arrays in an upload or a chunk.
const maxDepth = 65

var (
	// ErrNoChunks is returned when an upload is a JSON object without the member
	// "chunks".
	ErrNoChunks = errors.New("the object has no 'chunks'")
	// ErrTooMany is returned when an upload holds more than MaxChunks chunks.
	ErrTooMany = fmt.Errorf("more than %d chunks", MaxChunks)
)

// String is a decoded upload: a list of chunks. The name is Wazuh's term for a large
// payload.
type String struct {
	// Command is the database command that the sender asks the receiver to run. We
	// never run it; the receiver uses Kind.Store instead.
	Command string
	Chunks  [][]byte
	// Object is set instead of Chunks if the member "chunks" is a JSON object, as in the
	// agent-info of Wazuh 4.13 and later.
	Object []byte
}

// Decode decodes an uploaded list of chunks in place: it overwrites data, and the
// returned chunks point into data. The error is a *jsontext.SyntaxError, ErrNoChunks or
// ErrTooMany.
func Decode(data []byte) (String, error) {
	var out String
	found := false
	s := jsontext.NewScanner(data, jsontext.Shallow)
	for s.Enter('{'); s.More('}'); {
		switch key := string(s.Key()); {
		case key == "set_data_command" && s.Peek() == '"':
			out.Command = readShort(&s, 256)
		case key == "chunks" && s.Peek() == '{':
			found, out.Chunks, out.Object = true, nil, s.Value(maxDepth-1)
		case key == "chunks":
			found, out.Chunks, out.Object = true, nil, nil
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

// readInPlace decodes the next JSON string in place, overwriting the input. Chunks make up
// nearly all of the input, so a copy would double the memory use.
func readInPlace(s *jsontext.Scanner[[]byte]) []byte {
	return slices.Clip(s.AppendString(s.Rest()[:0]))
}

// readShort decodes the next JSON string and returns at most limit bytes of it.
func readShort(s *jsontext.Scanner[[]byte], limit int) string {
	text := readInPlace(s)
	return string(text[:min(len(text), limit)])
}

// Encode encodes a list of chunks for upload, byte for byte as Wazuh does. payload must
// be a JSON object. Invalid UTF-8 becomes U+FFFD, because a Wazuh 4.7.5 node would
// otherwise reject the whole upload.
func Encode(command, payload string, chunks [][]byte) []byte {
	head := encodeHead(command, payload)
	size := len(head) + len("[]}")
	for _, c := range chunks {
		// Each quote needs a backslash. Leave a little room for the rarer escapes too.
		size += len(c) + bytes.Count(c, []byte{'"'}) + len(c)/64 + len(`"", `)
	}
	dst := append(make([]byte, 0, size), head...)
	return append(jsontext.AppendArray(dst, chunks, jsontext.AppendASCII), '}')
}

// EncodeObject is like Encode for an upload that holds a JSON object in place of chunks.
func EncodeObject(command, payload string, object []byte) []byte {
	return slices.Concat([]byte(encodeHead(command, payload)), object, []byte("}"))
}

func encodeHead(command, payload string) string {
	return `{"set_data_command": "` + command + `", "payload": ` + payload + `, "chunks": `
}

// Groups is a decoded agent-groups chunk.
type Groups struct {
	Data    []byte // JSON list of agents; refers to the chunk's memory
	HasHash bool   // the chunk has a "hash" member, as the last chunk of a periodic sync does
	Hash    string // hash over the groups of all agents; empty if it was null
}

// ParseGroups decodes an agent-groups chunk: `[{"data":[…],"hash":"…"}]`. Like Wazuh,
// it ignores all elements after the first. It may overwrite parts of chunk.
func ParseGroups(chunk []byte) (Groups, error) {
	var out Groups
	s := jsontext.NewScanner(chunk, jsontext.Shallow)
	s.Enter('[')
	if s.More(']') {
		readGroups(&s, &out)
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

// readGroups reads the first element of a chunk into g.
func readGroups(s *jsontext.Scanner[[]byte], g *Groups) {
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
