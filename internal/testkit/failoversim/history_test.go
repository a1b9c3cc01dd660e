package failoversim

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// space is a set of independent keys, such as all users, with the sequential model against
// which their history is checked.
type space struct {
	name    string
	initial string // the state of each key at the start
	// apply returns the answer to an operation that isn't a read, and the key's next state.
	apply func(state string, op operation) (answer, next string)
	// read asks a master for the current state of a key.
	read readFunc
}

// key identifies an object of a space.
type key struct {
	space  *space
	number int
}

func (k key) String() string { return fmt.Sprintf("%s-%d", k.space.name, k.number) }

// operation is a client's request.
type operation struct {
	key
	verb string
	arg  string
	old  string // the state that the request refers to, if any
}

func (op operation) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s %v %s %s", op.verb, op.key, op.arg, op.old))
}

const (
	verbRead = "read"

	answerOK = "ok"
	// unknown is the answer recorded for a failed request. Such a request may take effect
	// at any later time, or never.
	unknown = "?"

	// maxUnknown is the maximum number of requests with an unknown outcome per key, because
	// each may double the checker's work. At the limit, clients move on to another key.
	maxUnknown = 5
)

var model = porcupine.Model{
	Init: func() any { return nil },
	Step: func(before, input, output any) (bool, any) {
		op := input.(operation)
		state, ok := before.(string)
		if !ok {
			state = op.space.initial
		}
		if op.verb == verbRead {
			return output == state, state
		}
		answer, next := op.space.apply(state, op)
		return output == unknown || output == answer, next
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%v: %q", input, output) },
}

// history records the operations of all clients. It orders events by a counter, because
// many of them share one instant of virtual time.
type history struct {
	mu         sync.Mutex
	clock      int64
	operations map[key][]porcupine.Operation
	unknown    map[key]int
	answers    map[string]int // counts by verb and the answer's first word
}

func (h *history) now() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	return h.clock
}

func (h *history) record(client int, op operation, called int64, answer string) {
	returned := h.now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if op.verb != verbRead {
		word, _, _ := strings.Cut(answer, " ")
		h.answers[word]++
	}
	if answer == unknown {
		if op.verb == verbRead {
			return
		}
		returned = math.MaxInt64
		h.unknown[op.key]++
	}
	h.operations[op.key] = append(h.operations[op.key], porcupine.Operation{
		ClientId: client, Input: op, Call: called, Output: answer, Return: returned,
	})
}

// pick returns the key at index rank, counting only keys with fewer than maxUnknown unknown
// outcomes.
func (h *history) pick(s *space, rank int) key {
	h.mu.Lock()
	defer h.mu.Unlock()
	for k := (key{s, 1}); ; k.number++ {
		if h.unknown[k] < maxUnknown {
			rank--
			if rank < 0 {
				return k
			}
		}
	}
}

// keys returns the keys that clients have used.
func (h *history) keys() []key {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.SortedFunc(maps.Keys(h.operations), func(a, b key) int { return cmp.Compare(a.String(), b.String()) })
}

// violations returns the keys whose history the checker can't prove linearisable. Call it
// outside the synctest bubble, because the checker's timeout needs real time.
func (h *history) violations() (keys []key) {
	for _, k := range h.keys() {
		if porcupine.CheckOperationsTimeout(model, h.operations[k], time.Minute) != porcupine.Ok {
			keys = append(keys, k)
		}
	}
	return keys
}

// draw writes an HTML page that shows how far a key's history can be linearised.
func (h *history) draw(k key, path string) error {
	_, info := porcupine.CheckOperationsVerbose(model, h.operations[k], time.Minute)
	return porcupine.VisualizePath(model, info, path)
}
