package agentlabels

import (
	"context"
	"errors"
	"testing"
)

type answer string

func (a answer) Query(context.Context, string) (string, error) {
	if a == "" {
		return "", errors.New("away")
	}
	return string(a), nil
}

func TestRows(t *testing.T) {
	for text, want := range map[answer]int{
		`ok [{"id":1},{"id":2}]`: 2, `due [{"id":1}]`: 1, `ok []`: 0,
		`err Agent not found`: -1, `ok`: -1, `ok [{"id"`: -1, ``: -1,
	} {
		rows, more, err := Rows[struct{ ID int }](t.Context(), text, "global get-labels 1")
		if err != nil != (want < 0) || err == nil && len(rows) != want || more != (want == 1) {
			t.Errorf("%q: %v, %t, %v", text, rows, more, err)
		}
	}
}
