package dapi

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
)

// electedMaster returns a master with one function, test.f, that needs action.
func electedMaster(t *testing.T, action string, settle func(context.Context, ...string) error, run func(context.Context, *Call) error) *Master {
	t.Helper()
	f := Function{Module: "test", Name: "f", Needs: []Permission{{Action: action}}}
	r, err := NewRegistry(Typed(f, func(ctx context.Context, c *Call, _ struct{}) (result.Result, error) {
		if err := run(ctx, c); err != nil {
			return nil, err
		}
		return result.NewPlain(struct{}{})
	}))
	if err != nil {
		t.Fatal(err)
	}
	m := NewMaster(Config{Node: "m", Settle: settle}, r, roster{}, func() []string { return []string{"m"} })
	t.Cleanup(m.Close)
	return m
}

func TestSettle(t *testing.T) {
	exists, heldBack := errcode.New(errcode.UploadExists, nil), errcode.New(errcode.NotReplicated, nil)
	tests := []struct {
		name, action, wrote string
		err, settleErr      error
		want                errcode.Code
		settled             string // the arguments of Settle; "" if it isn't called
	}{
		{"a read", "rules:read", "", nil, ledger.ErrDeposed, 0, ""},
		{"an upload", "rules:update", "a", nil, nil, 0, "[a]"},
		{"an upload that is held back", "rules:update", "a", nil, heldBack, errcode.NotReplicated, "[a]"},
		{"an upload at a deposed master", "rules:update", "a", nil, ledger.ErrDeposed, errcode.MasterChanged, "[a]"},
		{"a refusal", "rules:update", "", exists, nil, errcode.UploadExists, "[]"},
		{"a refusal by a deposed master", "rules:update", "", exists, ledger.ErrDeposed, errcode.MasterChanged, "[]"},
		{"a change while other files are stuck", "security:create", "", nil, heldBack, 0, "[]"},
		{"an enrolment", "agent:create", "", nil, ledger.ErrDeposed, 0, ""},
		{"a failed enrolment", "agent:create", "", errcode.New(errcode.RegisterFailed, nil), ledger.ErrDeposed, errcode.MasterChanged, "[]"},
		{"a store's own error", "", "", fmt.Errorf("store: %w", ledger.ErrDeposed), nil, errcode.MasterChanged, ""},
		{"a store's error under a number", "", "", errcode.Wrap(errcode.DatabaseRefused, nil, ledger.ErrDeposed), nil, errcode.MasterChanged, ""},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			settled := ""
			m := electedMaster(t, test.action, func(_ context.Context, paths ...string) error {
				settled = fmt.Sprint(paths)
				return test.settleErr
			}, func(_ context.Context, c *Call) error {
				if test.wrote != "" {
					c.Wrote(test.wrote)
				}
				return test.err
			})
			answer, err := m.Ask(t.Context(), "1", ask{function: "test.f", requestType: LocalMaster}.JSON())
			if got := code(t, mustAsk(t, answer, err)); got != test.want || settled != test.settled {
				t.Errorf("got error %d after Settle(%s), want %d after Settle(%s)", got, settled, test.want, test.settled)
			}
		})
	}
}

// An external program doesn't say which files it has written.
func TestSettle_CoversAllFilesAfterTheFallback(t *testing.T) {
	r, err := NewRegistry()
	if err != nil {
		t.Fatal(err)
	}
	steps := ""
	m := NewMaster(Config{
		Node: "m", MayHaveWritten: func() { steps += " invalidate" },
		Fallback: fallbackFunc(func(context.Context, []byte) ([]byte, error) { steps += "run"; return []byte("{}"), nil }),
		Settle:   func(context.Context, ...string) error { steps += " settle"; return nil },
	}, r, roster{}, func() []string { return []string{"m"} })
	defer m.Close()
	if _, err := m.Ask(t.Context(), "1", ask{function: "test.f", requestType: LocalMaster}.JSON()); err != nil || steps != "run invalidate settle" {
		t.Errorf("%s; %v", steps, err)
	}
}

func TestSettle_TermEndsDuringARequest(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := electedMaster(t, "", func(context.Context, ...string) error { return nil }, func(ctx context.Context, _ *Call) error {
			<-ctx.Done()
			return ctx.Err()
		})
		go func() {
			synctest.Wait()
			m.Close()
		}()
		answer, err := m.Ask(t.Context(), "1", ask{function: "test.f", requestType: LocalMaster}.JSON())
		if got := code(t, mustAsk(t, answer, err)); got != errcode.MasterChanged {
			t.Errorf("got error %d", got)
		}
	})
}
