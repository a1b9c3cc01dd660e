package registrar

import (
	"context"
	"errors"
	"slices"
	"testing"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/keytable"
	"testudo/internal/testkit/check"
)

type register = func(context.Context, enrolment.Request, string) (*Registration, error)

// Each route restricts an agent without a credential, unless open enrolment is confirmed.
func TestOpenEnrolment(t *testing.T) {
	routes := map[string]func(t *testing.T, w *fixture) register{
		"master": func(_ *testing.T, w *fixture) register { return w.Register },
		"worker": func(_ *testing.T, w *fixture) register {
			return NewWorker(WorkerConfig{Ask: w.ask, MasterRestricts: func() bool { return true }}).Register
		},
		"older worker": func(_ *testing.T, w *fixture) register {
			return func(ctx context.Context, r enrolment.Request, from string) (*Registration, error) {
				isOpen := r.IsAnonymous
				w.cfg.IsOpenAt = func(context.Context, string) (bool, error) { return isOpen, nil }
				r.IsAnonymous = false
				return NewWorker(WorkerConfig{Ask: w.ask}).Register(ctx, r, from)
			}
		},
		"older master": func(t *testing.T, w *fixture) register {
			keys := keytable.Open(keytable.File{Home: w.root})
			changed := w.cfg.Changed
			w.cfg.Changed = nil
			return NewWorker(WorkerConfig{
				Ask: w.ask, Settings: w.cfg.Settings, Keys: keystore.OpenLocal(w.root, keys), Changed: changed,
			}).Register
		},
	}
	for name, route := range routes {
		t.Run(name, func(t *testing.T) {
			tryOpenEnrolment(t, route, true, false)
			tryOpenEnrolment(t, route, true, true)
			tryOpenEnrolment(t, route, false, false)
		})
	}
}

func tryOpenEnrolment(t *testing.T, route func(*testing.T, *fixture) register, isAnonymous, isConfirmed bool) {
	var reported []Change
	w := newFixture(t, withForce(replaceAll()), func(c *MasterConfig) {
		set(c, func(s *enrolment.Settings) { s.OpenConfirmed = isConfirmed })
		c.Changed = func(c Change) { reported = append(reported, c) }
	})
	w.enrol(t, line("shop"))
	w.enrol(t, line("till", "IP:'192.0.2.9'"))
	register := route(t, w)
	enrol := func(text string) (*Registration, error) {
		r := request(t, text)
		r.IsAnonymous = isAnonymous
		return register(t.Context(), r, "192.0.2.7")
	}
	isRestricted := isAnonymous && !isConfirmed

	for _, text := range []string{line("shop"), line("other", "IP:'192.0.2.9'")} {
		if _, err := enrol(text); (err != nil) != isRestricted {
			t.Errorf("anonymous %t, confirmed %t: %q: %v", isAnonymous, isConfirmed, text, err)
		}
	}
	made, err := enrol(line("visitor", "G:'web,default'"))
	check.Must(t, err)
	want := []string{"web", "default"}
	if isRestricted {
		want = []string{"default"}
	}
	if row, _ := w.db.row(numericID(made.Entry)); !slices.Equal(row.Groups, want) {
		t.Errorf("anonymous %t, confirmed %t: groups %v, want %v", isAnonymous, isConfirmed, row.Groups, want)
	}
	isReported := slices.ContainsFunc(reported, func(c Change) bool {
		return c.IsRestricted && c.Name == "visitor" && slices.Equal(c.Withheld, []string{"web"})
	})
	if isReported != isRestricted {
		t.Errorf("anonymous %t, confirmed %t: reported %+v", isAnonymous, isConfirmed, reported)
	}
}

func TestOpenEnrolment_UnknownWorkerEnrolsNobody(t *testing.T) {
	w := newFixture(t, func(c *MasterConfig) {
		c.IsOpenAt = func(context.Context, string) (bool, error) { return false, errors.New("no answer") }
	})
	_, err := NewWorker(WorkerConfig{Ask: w.ask}).Register(t.Context(), request(t, line("visitor", "G:'web'")), "")
	if err == nil || w.keys.Len() != 0 {
		t.Errorf("error %v, %d keys", err, w.keys.Len())
	}
}
