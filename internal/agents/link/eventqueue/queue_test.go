package eventqueue

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// TestBuffer_KeepsOrder compares a Buffer with a slice.
func TestBuffer_KeepsOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var b Buffer
		var want []string
		size := 0
		for range rapid.IntRange(1, 200).Draw(t, "steps") {
			if len(want) > 0 && rapid.Bool().Draw(t, "pop") {
				if got := string(b.First()); got != want[0] {
					t.Fatalf("got %q, want %q", got, want[0])
				}
				b.Pop()
				size -= lengthSize + len(want[0])
				want = want[1:]
			} else {
				event := strings.Repeat("x", rapid.IntRange(0, 3000).Draw(t, "size"))
				b.Push([]byte(event))
				size += lengthSize + len(event)
				want = append(want, event)
			}
			if b.Len() != len(want) || b.Size() != size {
				t.Fatalf("%d events, %d bytes, want %d, %d", b.Len(), b.Size(), len(want), size)
			}
		}
		if got := b.Clear(); got != len(want) || b.Len() != 0 || cap(b.data) > keptCapacity {
			t.Fatalf("%d events cleared, %d bytes kept", got, cap(b.data))
		}
	})
}

func TestQueue(t *testing.T) {
	q := NewQueue(2, 100)
	if !q.Push([]byte("a")) || !q.Push([]byte("b")) || q.Push([]byte("c")) {
		t.Error("the number isn't bounded")
	}
	if e, ok := q.Next(nil); !ok || string(e) != "a" {
		t.Errorf("got %q, %v", e, ok)
	}
	if q.Push(make([]byte, 100)) {
		t.Error("the memory isn't bounded")
	}
	q.End()
	if e, ok := q.Next([]byte("> ")); !ok || string(e) != "> b" || q.Len() != 0 {
		t.Errorf("got %q, %v", e, ok)
	}
	if e, ok := q.Next(nil); ok {
		t.Errorf("got %q after the end", e)
	}
}

func TestQueue_Waits(t *testing.T) {
	q := NewQueue(10, 1000)
	go func() {
		for i := range 1000 {
			for !q.Push(fmt.Append(nil, i)) {
			}
		}
		q.End()
	}()
	for i := range 1000 {
		if e, ok := q.Next(nil); !ok || string(e) != fmt.Sprint(i) {
			t.Fatalf("got %q, %v, want %d", e, ok, i)
		}
	}
	if _, ok := q.Next(nil); ok {
		t.Error("Next returned an event after End")
	}
}
