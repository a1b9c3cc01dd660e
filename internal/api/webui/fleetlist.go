package webui

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/platform/terminal"
)

// fleetList describes a list that answers one question about the fleet. fleetview.go shows it.
type fleetList struct {
	One, Many string // nouns for its rows
	Intro     string // stands below the heading; may be empty
	Order     string // describes their order
	Search    string // the label of the search field; empty for none
	Columns   []fleetColumn
	source    fleetSource
}

type fleetColumn struct{ Title, Class string }

// fleetCell is a value in a list: {{template "fleet-cell" .}}.
type fleetCell struct {
	Text, Path, Class string
	Alarm             string // follows the text, as a state
	Note              string // stands below the text
}

func numberCell(n int, path string) fleetCell { return fleetCell{Text: number(n), Path: path} }

// agentCell returns a link to one of an agent's views.
func agentCell(a fleetapi.Agent, view string) fleetCell {
	return fleetCell{Text: a.Name, Path: agentsPath + "/" + a.ID + "/" + view}
}

// firstFew joins up to three names, and counts the others.
func firstFew(names []string) string { return firstOf(names, len(names)) }

// firstOf is firstFew for the beginning of a list that has total names in all.
func firstOf(names []string, total int) string {
	const few = 3
	names = names[:min(len(names), few)]
	if total <= len(names) {
		return strings.Join(names, ", ")
	}
	return strings.Join(names, ", ") + " and " + number(total-len(names)) + " more"
}

// escapeCells makes control characters visible, in place. Otherwise one agent's package could reverse
// the names that follow it.
func escapeCells(cells []fleetCell) []fleetCell {
	for i, c := range cells {
		cells[i].Text = terminal.Escape(c.Text)
		cells[i].Note = terminal.Escape(c.Note)
	}
	return cells
}

// fleetSource is a question without its type of rows.
type fleetSource struct {
	function string
	fill     func(context.Context, fleetapi.Caller, *fleetPage) error
}

func sourceOf[R fleetapi.Row](q fleetapi.Question[R], cells func(*fleetPage, R) []fleetCell) fleetSource {
	fill := func(ctx context.Context, call fleetapi.Caller, p *fleetPage) error {
		answer, err := fleetapi.Ask(ctx, call, q, p.query)
		if err != nil {
			return err
		}
		p.Coverage = answer.Coverage
		p.Total = answer.Total
		for _, item := range answer.Items {
			p.Rows = append(p.Rows, escapeCells(cells(p, item)))
		}
		return nil
	}
	return fleetSource{string(q), fill}
}

// fleetCaller returns a Caller that has the user's permissions.
func (h *Handler) fleetCaller(r *request) fleetapi.Caller {
	return func(ctx context.Context, function string, args json.RawMessage) (json.RawMessage, error) {
		members, err := result.SplitObject(args)
		if err != nil {
			return nil, err
		}
		answer := h.cfg.Calls.Call(ctx, &dapi.Request{
			Function:    dapi.Callable(fleetapi.Module, function),
			Args:        members,
			Type:        dapi.LocalMaster,
			User:        r.who.User,
			Permissions: r.who.Permissions,
			Timeout:     loadTimeout,
		})
		defer answer.Done()
		if answer.Err != nil {
			return nil, answer.Err
		}
		plain, ok := answer.Result.(*result.Plain)
		if !ok {
			return nil, errors.New("the function " + function + " returned a result of the wrong type")
		}
		return bytes.Clone(plain.Body), nil // Done releases the answer's memory
	}
}
