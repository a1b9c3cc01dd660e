package enroldb

import (
	"errors"
	"log/slog"
	"path/filepath"
	"testing"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/shortdir"
)

// An unreachable database causes errors other than ErrRefused, so that the registrar
// retries.
func TestExternal_DatabaseUnreachable(t *testing.T) {
	client := wdb.Dial(filepath.Join(shortdir.New(t), layout.DatabaseSocket), wdb.ClientOptions{})
	defer client.Close()
	rows := External(wdb.NewExternal(client, nil), nil, slog.New(slog.DiscardHandler))
	newcomer := registrar.NewAgent{ID: 1, Name: "a", RegisterIP: "any", Groups: []string{"default"}, GroupSync: "syncreq"}
	_, stateErr := rows.State(t.Context(), 1)
	for name, err := range map[string]error{
		"state": stateErr, "insert": rows.Insert(t.Context(), newcomer), "delete": rows.Delete(t.Context(), 1, "a"),
	} {
		if err == nil || errors.Is(err, registrar.ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
