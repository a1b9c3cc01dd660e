package editapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/silencedraft"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// NewSilence is the request to silence alerts like a given one.
type NewSilence struct {
	Alert   string   `json:"alert" required:"true"`
	Fields  []string `json:"fields,omitzero"` // nil selects the suggested fields
	Reason  string   `json:"reason" required:"true"`
	Expires *string  `json:"expires,omitempty"`
	Author  string   `json:"author,omitempty"` // ignored unless a local command calls
}

func (n *NewSilence) note(c *dapi.Call) (note silencedraft.Note, err error) {
	note.Reason = strings.TrimSpace(n.Reason)
	note.Author = cmp.Or(c.User, n.Author, "(local)")
	note.Created = time.Now()
	if note.Reason == "" {
		return note, errors.New("give a reason, so that others know why these alerts are missing")
	}
	if n.Expires != nil {
		note.Expires, err = ParseExpiry(*n.Expires, note.Created)
	}
	return note, err
}

func (a *API) addSilence(ctx context.Context, c *dapi.Call, args NewSilence) (result.Result, error) {
	if err := ruleFile("").require(c, rules.create); err != nil {
		return nil, err
	}
	if err := requireMaster(c); err != nil {
		return nil, err
	}
	note, err := args.note(c)
	if err != nil {
		return nil, invalid(err)
	}
	x, err := a.choicesFor(ctx, c, args.Alert)
	if err != nil {
		return nil, invalid(err)
	}
	chosen, err := choose(x.Values, args.Fields)
	if err != nil {
		return nil, invalid(err)
	}
	x.AvoidIDsOf(a.cfg.PastSilences(ctx))
	name, err := x.Save(chosen, note, func(draft silencedraft.File) error { return a.createSilence(ctx, c, draft) })
	if err != nil {
		return nil, invalid(err)
	}
	return result.Data(a.readSilence(ruleFile(name)))
}

// createSilence stores a draft unless another silence covers it. It fails with fs.ErrExist if the name is taken.
func (a *API) createSilence(ctx context.Context, c *dapi.Call, draft silencedraft.File) error {
	f := ruleFile(draft.Name)
	err := a.cfg.Ruleset.PutText(ctx, c, f.path, draft.Text, func() error {
		if err := a.checkNewSilence(draft); err != nil {
			return invalid(err)
		}
		return a.unchanged(f, NoFile)()
	})
	if errcode.Has(err, errcode.FileChanged) {
		return fs.ErrExist
	}
	return err
}

// checkNewSilence compares a draft with the files, because the ruleset in use lags behind them.
func (a *API) checkNewSilence(draft silencedraft.File) error {
	files, err := a.silenceFiles()
	if err != nil {
		return err
	}
	for _, f := range files {
		text, _, _ := a.read(f) // an unreadable file covers nothing
		if err := silencedraft.CheckNew(draft, silencedraft.File{Name: f.name, Text: text}); err != nil {
			return err
		}
	}
	return nil
}

// choicesFor returns the choices for silencing an alert, if the user may read the alert and its rule.
func (a *API) choicesFor(ctx context.Context, c *dapi.Call, reference string) (*silencedraft.Silence, error) {
	set := a.cfg.Rules()
	if set == nil {
		return nil, errcode.New(errcode.MasterNeeded, "it doesn't analyse events itself, or hasn't loaded a ruleset yet")
	}
	alert, err := a.cfg.Alert(ctx, c, reference)
	if err != nil {
		return nil, err
	}
	cause, err := explain.Alert(set, alert)
	if err != nil {
		return nil, err
	}
	if chain := cause.Chain; chain != nil {
		f := ruleFile(path.Base(chain[len(chain)-1].File))
		if err := f.require(c, rules.read); err != nil {
			return nil, err
		}
	}
	return silencedraft.New(set, cause)
}

// choose returns the values of the named fields, or the suggested values if fields is nil.
func choose(values []silencedraft.Value, fields []string) (chosen []silencedraft.Value, _ error) {
	keys := make([]string, len(values))
	for i, v := range values {
		keys[i] = v.Key
		if slices.Contains(fields, v.Key) || fields == nil && v.Suggested {
			chosen = append(chosen, v)
		}
		if fields == nil && v.Telling && !v.Suggested {
			return nil, fmt.Errorf("a silence would cover every value of %s, because %s; to accept that, name the fields",
				v.Key, v.Unusable)
		}
	}
	for _, field := range fields {
		if !slices.Contains(keys, field) {
			return nil, fmt.Errorf("the alert has no field %.80q; it has %.1000s", field, strings.Join(keys, ", "))
		}
	}
	return chosen, nil
}
