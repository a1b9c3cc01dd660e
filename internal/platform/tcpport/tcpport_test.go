package tcpport

import (
	"context"
	"errors"
	"slices"
	"testing"
)

func TestFree(t *testing.T) {
	ports, err := Free(t.Context(), 50)
	if err != nil {
		t.Fatal(err)
	}
	for range 20 {
		more, err := Free(t.Context(), 50)
		if err != nil {
			t.Fatal(err)
		}
		ports = append(ports, more...)
	}
	slices.Sort(ports)
	if len(slices.Compact(ports)) != 21*50 {
		t.Errorf("ports are given twice: %v", ports)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Free(ctx, 1); !errors.Is(err, context.Canceled) {
		t.Errorf("after the end of the context: %v", err)
	}
}
