package agentapi

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
)

// fakeForeign implements [Foreign], the interface to an agent database that another
// process serves. It refuses replies larger than maxReply.
type fakeForeign struct {
	*agentdb.Store
	maxReply int // maximum reply size in bytes
	queries  int
	err      error
	reply    string // if set, returned instead of rows
}

func (f *fakeForeign) SQL(ctx context.Context, statement string) ([]byte, error) {
	f.queries++
	if f.err != nil || f.reply != "" {
		return []byte(f.reply), f.err
	}
	p, err := f.Store.SQL(ctx, statement, false)
	if err == nil && len(p.JSON) > f.maxReply {
		return nil, errcode.New(errcode.DatabaseTooLarge, nil)
	}
	return p.JSON, err
}

func run(t *testing.T, a *API, name, args string) (result.Result, error) {
	t.Helper()
	list := a.Functions()
	i := slices.IndexFunc(list, func(f dapi.Function) bool { return f.Name == name })
	return list[i].Run(t.Context(), &dapi.Call{Permissions: rbac.All()}, json.RawMessage(args))
}

// If a reply is too large, External fetches smaller pages and still returns the same
// result as Embedded.
func TestExternal_Paging(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	own := New(Config{Home: w.root, Database: Embedded{w.store}})
	db := &fakeForeign{Store: w.store, maxReply: 1000}
	other := New(Config{Home: w.root, Database: External{db}})
	for _, c := range []struct{ function, args string }{
		{"get_agents", `{}`},
		{"get_agents", `{"sort": {"fields": ["name"], "order": "desc"}, "search": {"value": "agent", "negation": false}}`},
		{"get_distinct_agents", `{"fields": ["node_name"]}`},
		{"get_full_overview", `{}`},
		{"get_agents_keys", `{}`},
	} {
		want, err := run(t, own, c.function, c.args)
		check.Must(t, err)
		before := db.queries
		got, err := run(t, other, c.function, c.args)
		check.Must(t, err)
		if g, w := string(result.Outcome{Result: got}.JSON()), string(result.Outcome{Result: want}.JSON()); g != w {
			t.Errorf("%s %s\ngives %s\nwant  %s", c.function, c.args, g, w)
		}
		if c.function == "get_agents" && db.queries-before < 4 {
			t.Errorf("%s %s: asked only %d times", c.function, c.args, db.queries-before)
		}
	}
}

func TestExternal_Errors(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	away := errcode.New(errcode.DatabaseUnreachable, "queue/db/wdb")
	for name, c := range map[string]struct {
		db   fakeForeign
		args string
		want errcode.Code
	}{
		"unreachable":           {fakeForeign{err: away}, `{}`, errcode.DatabaseUnreachable},
		"no rows in the answer": {fakeForeign{reply: "nonsense"}, `{}`, errcode.DatabaseRead},
		"a row that never fits": {fakeForeign{maxReply: 10}, `{}`, errcode.DatabaseTooLarge},
		"statement too long":    {fakeForeign{maxReply: 1 << 20}, `{"search": {"value": "` + strings.Repeat("x", 65000) + `", "negation": false}}`, errcode.DatabaseRefused},
	} {
		c.db.Store = w.store
		_, err := run(t, New(Config{Home: w.root, Database: External{&c.db}}), "get_agents", c.args)
		if f, ok := errors.AsType[*errcode.Error](err); !ok || f.Code != c.want {
			t.Errorf("%s: %v, want error %d", name, err, c.want)
		}
	}
}

func TestForeignRow(t *testing.T) {
	for raw, want := range map[string]struct {
		null   bool
		number int64
		text   string
	}{
		``: {true, 0, ""}, `null`: {true, 0, ""}, `""`: {false, 0, ""}, `7`: {false, 7, "7"}, `5.0`: {false, 5, "5.0"},
		`"12"`: {false, 12, "12"}, `"a\u00e9"`: {false, 0, "aé"}, `1e300`: {false, 0, "1e300"}, `-1`: {false, -1, "-1"},
	} {
		row := foreignRow{json.RawMessage(raw)}
		if null, number, text := row.Null(0), row.Int64(0), string(row.AppendText(nil, 0)); null != want.null || number != want.number || text != want.text {
			t.Errorf("%s: %t %d %q", raw, null, number, text)
		}
	}
}
