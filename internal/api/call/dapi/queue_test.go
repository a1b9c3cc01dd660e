package dapi

import (
	"testing"

	"testudo/internal/installation/errcode"
)

func TestGate(t *testing.T) {
	g := &gate{cfg: QueueConfig{Open: 20, OpenAll: 30, OpenBytes: 1000}}
	var leave []func()
	enter := func(asker string, size int) error {
		f, err := g.enter(asker, size)
		if err == nil {
			leave = append(leave, f)
		}
		return err
	}
	for range 20 {
		if err := enter("w1", 1); err != nil {
			t.Fatal(err)
		}
	}
	if err := enter("w1", 1); !errcode.Has(err, errcode.Busy) {
		t.Errorf("the 21st of one asker: %v", err)
	}
	for i := range 16 { // the total exceeds OpenAll, but every sender may have 16 (minOpen) requests
		if err := enter("w2", 1); err != nil {
			t.Fatalf("%d: %v", i, err)
		}
	}
	if err := enter("w2", 1); !errcode.Has(err, errcode.Busy) {
		t.Errorf("more than all may have: %v", err)
	}
	if err := enter("w3", 600); !errcode.Has(err, errcode.Busy) {
		t.Errorf("more bytes than one may have: %v", err)
	}
	if err := enter("w3", 500); err != nil {
		t.Error(err)
	}
	if err := enter("w4", 490); !errcode.Has(err, errcode.Busy) {
		t.Errorf("more bytes than all may have: %v", err)
	}
	for _, f := range leave {
		f()
		f() // a second call does nothing
	}
	if g.Total().Requests != 0 || g.Total().Bytes != 0 {
		t.Errorf("left: %+v", g.Total())
	}
}

func TestAnswers(t *testing.T) {
	a := &answers{limit: 100}
	hold := func(asker string, n int) (func(), error) { return a.hold(asker, n) }
	if _, err := hold("w1", 101); !errcode.Has(err, errcode.Busy) {
		t.Errorf("too large: %v", err)
	}
	first, err := hold("w1", 60) // a sender's first answer may use more than half of the limit
	if err != nil {
		t.Fatal(err)
	}
	if _, err := hold("w1", 1); !errcode.Has(err, errcode.Busy) {
		t.Errorf("a second one beyond half: %v", err)
	}
	second, err := hold("w2", 40)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := hold("w3", 1); !errcode.Has(err, errcode.Busy) {
		t.Errorf("beyond all: %v", err)
	}
	first()
	second()
	second()
	if a.Total().Bytes != 0 {
		t.Errorf("%d bytes held", a.Total().Bytes)
	}
}

func TestAnswers_AFewSmallOnesPassALargeOne(t *testing.T) {
	a := &answers{limit: 10 * smallAnswer}
	if _, err := a.hold("w1", 7*smallAnswer); err != nil {
		t.Fatal(err)
	}
	if _, err := a.hold("w1", 11); !errcode.Has(err, errcode.Busy) {
		t.Errorf("not small: %v", err)
	}
	for held := 1; held <= minOpen; held++ {
		if _, err := a.hold("w1", 10); (err == nil) != (held < minOpen) {
			t.Errorf("with %d answers in memory: %v", held, err)
		}
	}
}
