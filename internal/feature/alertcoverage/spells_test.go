package alertcoverage

import (
	"context"
	"fmt"
	"testing"
	"time"

	"testudo/internal/installation/trustedtime"
	"testudo/internal/testkit/check"
)

func TestSpells_OutliveTheirNodeAndTheMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		w.worker.Clock = trustedtime.Jumped(0)
		w.worker.Clock.SetLead(-48 * time.Hour)
		w.want()
		if spells := w.current().spells(); len(spells) > 0 {
			t.Errorf("a node without alerts has %v", spells)
		}

		w.raise(1)
		w.want()
		w.forget()
		w.want("w left 1-1")
		w.startAs("w")
		w.want()
		spells := w.Coverage(w.Context()).Spells
		if len(spells) != 1 {
			t.Fatalf("got %v", spells)
		}
		s := spells[0]
		if s.Node != "w" || !s.HasLeft || s.Off != -48*time.Hour || !s.From.Equal(w.start) || s.To.Before(w.start.Add(time.Hour)) {
			t.Errorf("got %+v", s)
		}

		_, err := w.Handle(w.Context(), Request{Accept: "w"})
		if spells := w.Coverage(w.Context()).Spells; err != nil || len(spells) > 0 {
			t.Errorf("after the acceptance, got %v and %v", spells, err)
		}
	})
}

func TestSpells_AreBounded(t *testing.T) {
	inWorld(t, func(w *world) {
		for i := range maxFormerSpells {
			w.startAs(fmt.Sprint("w", i))
			w.followRoster()
			check.Must(t, w.check(w.Context(), w.worker.node, func(context.Context, question) (report, error) {
				return report{Spells: make([]spell, 100)}, nil
			}))
		}
		if n := len(w.current().spells()); n != maxFormerSpells+maxSpells {
			t.Errorf("got %d", n)
		}
	})
}
