package query

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sqlitedb"
)

// animals is the table that the tests query.
var animals = &Table{
	From: "animal", Key: "id", TimestampFilter: "id <> 0",
	Fields: []Field{
		{Name: "id", Column: "id", Kind: Number},
		{Name: "name", Column: "name"},
		{Name: "legs", Column: "legs", Kind: Number},
		{Name: "size", Column: "size", Order: []string{"CAST(size AS INTEGER)"}},
		{Name: "born", Column: "born", Kind: Timestamp},
		{Name: "herd", Column: "herd", Kind: Names},
	},
	Now: func() time.Time { return time.Unix(1_000_000, 0) },
}

const animalRows = `INSERT INTO animal VALUES
	(0, 'Keeper', 2, NULL, 1, NULL, 'k'),
	(1, 'Ant', 6, '9', 999000, 'small,red', 'a'),
	(2, 'bee', 6, '10', 900000, 'small,flying', 'b'),
	(3, 'Cat', 4, NULL, 500000, 'red', 'c'),
	(4, 'o''duck', 2, '100', NULL, NULL, NULL)`

func animalDB(t *testing.T) *sqlitedb.DB {
	t.Helper()
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{
		Path: filepath.Join(t.TempDir(), "animals.db"), AppID: 1,
		Migrations: []string{"CREATE TABLE animal (id INTEGER PRIMARY KEY, name TEXT, legs INTEGER, size TEXT, born INTEGER, herd TEXT, secret TEXT); " + animalRows},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

// firstColumn runs s and returns the first column of all rows, joined by spaces.
func firstColumn(t *testing.T, db *sqlitedb.DB, s Statement) string {
	t.Helper()
	var got []string
	err := db.Read(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.SelectOnce(c, s.SQL, func(st *sqlitedb.Stmt) error {
			got = append(got, st.ColumnText(0))
			return nil
		}, s.Args...)
	})
	if err != nil {
		t.Fatalf("%s: %v", s.SQL, err)
	}
	return strings.Join(got, " ")
}

func TestWhere_Q(t *testing.T) {
	db := animalDB(t)
	for q, want := range map[string]string{
		"name=ANT":                  "1",
		"name!=ant":                 "0 2 3 4",
		"name~A":                    "1 3",
		"name=o'duck":               "4",
		"name~%":                    "", // "%" and "_" are wildcards only in a search, not in a query
		"name~a_t":                  "",
		"name=o'%":                  "",
		"name!=-":                   "0 1 2 3 4",
		"size!=-":                   "1 2 4",
		"born>1970-01-01":           "1 2 3",
		"name=a_t":                  "",
		"name=o\"duck":              "4",
		"born<1d4h":                 "1 2",
		"name=x' OR '1'='1":         "",
		"id=003":                    "3",
		"id<2":                      "0 1",
		"legs>4":                    "1 2",
		"legs~6":                    "1 2",
		"size=null":                 "0 3",
		"size!=null":                "0 3", // as in Wazuh
		"born<1h":                   "1",
		"born=7d":                   "1 2 3",
		"born>1d":                   "2 3",
		"born>1970-01-06":           "1 2 3",
		"born<1970-01-11 00:00:00":  "3",
		"born=null":                 "4",
		"herd=red":                  "1 3",
		"herd=RED":                  "1 3",
		"herd=re":                   "",
		"herd!=red":                 "2",
		"herd~re":                   "1 3",
		"herd=null":                 "0 4",
		"name=ant,name=bee;legs=4":  "1",
		"(name=ant,name=bee);id=2":  "2",
		"name=all;legs=4":           "3",
		"name=all,legs=4":           "3",
		"name=all":                  "0 1 2 3 4",
		"(name=all,legs=all);id=1":  "1",
		"name>bee;name<o":           "0 3",
		"legs=four":                 "",
		"name=\"Ant\"":              "",
		"herd=small;(id=1,name~ee)": "1 2",
	} {
		w := animals.Where()
		if err := w.Q(q); err != nil {
			t.Errorf("%s: %v", q, err)
			continue
		}
		s, err := w.Keys(&Request{})
		if err != nil {
			t.Fatal(err)
		}
		if got := firstColumn(t, db, s); got != want {
			t.Errorf("%s: %q, want %q (%s)", q, got, want, s.SQL)
		}
	}
}

func TestCheckForChange(t *testing.T) {
	for q, advice := range map[string]string{
		"": "", "size=null;name=all": "", "size!=-,name!=ALL": "",
		"size!=null":             "write 'size!=-'",
		"id>1;(id=2,size~null)":  "'size~null' would mean 'size=null'",
		"herd!=all":              "Write 'herd!=ALL'",
		"size!=null;;nonsense!(": "nonsense",
	} {
		if err := CheckForChange(q); (err == nil) != (advice == "") || err != nil && !strings.Contains(err.Error(), advice) {
			t.Errorf("%s: got %v, want %q", q, err, advice)
		}
	}
}

func TestWhere_Errors(t *testing.T) {
	for q, want := range map[string]errcode.Code{
		"nobody=1": errcode.BadQueryField, "secret~a": errcode.BadQueryField, "herd<x": errcode.BadOperator, "born~2021-01-01": errcode.BadOperator,
		"born>yesterday": errcode.BadDate, "born>2021-13-01": errcode.BadDate, "zzz": errcode.BadQuery,
	} {
		if err := animals.Where().Q(q); !errors.Is(err, errcode.New(want, nil)) {
			t.Errorf("%s: %v, want error %d", q, err, want)
		}
	}
	for _, name := range []string{"nobody", "secret"} {
		if err := animals.Where().Filter(name, []string{"x"}); !errors.Is(err, errcode.New(errcode.BadQueryField, nil)) {
			t.Errorf("filter %s: %v", name, err)
		}
	}
}

func TestWhere_Filter(t *testing.T) {
	db := animalDB(t)
	for _, c := range []struct {
		field  string
		values []string
		want   string
	}{
		{"name", []string{"ANT", "cat"}, "1 3"},
		{"name", []string{"ant", "all"}, "0 1 2 3 4"},
		{"size", []string{"null", "9"}, "0 1 3"},
		{"herd", []string{"flying"}, "2"},
		{"legs", []string{"6"}, "1 2"},
		{"name", nil, "0 1 2 3 4"},
	} {
		w := animals.Where()
		if err := w.Filter(c.field, c.values); err != nil {
			t.Fatal(err)
		}
		s, err := w.Keys(&Request{})
		if err != nil {
			t.Fatal(err)
		}
		if got := firstColumn(t, db, s); got != c.want {
			t.Errorf("%s %v: %q, want %q", c.field, c.values, got, c.want)
		}
	}
}

func TestWhere_Search(t *testing.T) {
	db := animalDB(t)
	for _, c := range []struct {
		search Search
		want   string
	}{
		{Search{Value: "EE"}, "0 2"},
		{Search{Value: "ee", Negated: true}, "1 3 4"},
		{Search{Value: "003"}, "3"},
		{Search{Value: "flying"}, "2"},
		{Search{Value: "a_t"}, "1"},
		{Search{Value: "cat%red"}, ""}, // a wildcard stays within one field
		{Search{Value: "c_t", Negated: true}, "0 1 2 4"},
		{Search{Value: "k", Negated: true}, "1 2 3"}, // only the columns in Table.Fields are searched
		{Search{Value: "' or '1'='1"}, ""},
	} {
		w := animals.Where()
		w.Search(&c.search)
		s, err := w.Keys(&Request{})
		if err != nil {
			t.Fatal(err)
		}
		if got := firstColumn(t, db, s); got != c.want {
			t.Errorf("%+v: %q, want %q", c.search, got, c.want)
		}
	}
}

func TestTable_Order(t *testing.T) {
	db := animalDB(t)
	for _, c := range []struct {
		sort *Sort
		want string
	}{
		{nil, "0 1 2 3 4"},
		{&Sort{Order: "desc"}, "4 3 2 1 0"},
		{&Sort{Fields: []string{"size"}, Order: "asc"}, "0 3 1 2 4"},
		{&Sort{Fields: []string{"legs", "name"}, Order: "desc"}, "2 1 3 4 0"},
	} {
		s, err := animals.Where().Keys(&Request{Sort: c.sort})
		if err != nil {
			t.Fatal(err)
		}
		if got := firstColumn(t, db, s); got != c.want {
			t.Errorf("%+v: %q, want %q", c.sort, got, c.want)
		}
	}
	_, err := animals.Where().Keys(&Request{Sort: &Sort{Fields: []string{"id", "zzz"}, Order: "asc"}})
	if !errors.Is(err, errcode.New(errcode.BadSortField, nil)) {
		t.Errorf("unknown field: %v", err)
	}
}

// RowsOf returns rows in the order of the given keys.
func TestTable_RowsOf(t *testing.T) {
	db := animalDB(t)
	fields, err := animals.Selected([]string{"name"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := animals.RowsOf([]int64{3, 1, 99, 4, 0}, fields)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := firstColumn(t, db, s), "Cat Ant o'duck Keeper"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestTable_Distinct(t *testing.T) {
	db := animalDB(t)
	fields, err := animals.Selected([]string{"legs"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	w := animals.Where()
	w.Filled(fields)
	s, err := w.Rows(&Request{Distinct: true, Limit: 2, Offset: 1, Sort: &Sort{Fields: []string{"legs"}, Order: "desc"}}, fields)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := firstColumn(t, db, s), "4 2"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if got, want := firstColumn(t, db, w.Count(fields)), "3"; got != want {
		t.Errorf("counted %q, want %q", got, want)
	}
	if _, err := animals.Selected([]string{"name", "secret"}, nil); !errors.Is(err, errcode.New(errcode.BadSelect, nil)) {
		t.Errorf("a hidden field: %v", err)
	}
}

func TestWhere_Groups(t *testing.T) {
	db := animalDB(t)
	fields, err := animals.Selected([]string{"legs"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := animals.Where().Groups(&Request{}, fields)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := firstColumn(t, db, s), "2 6 4"; got != want { // ordered by the smallest key of each group
		t.Errorf("%q, want %q", got, want)
	}
}

func TestSpan(t *testing.T) {
	for text, want := range map[string]int64{"10": 10, "10s": 10, "2m": 120, "2h": 7200, "7d": 604800, "0s": 0} {
		if got, ok := ParseSpan(text); !ok || got != want {
			t.Errorf("%s: %d %v, want %d", text, got, ok, want)
		}
	}
	for _, text := range []string{"", "d", "-1", "1w", "1.5h", "10 s", "9999999999999999"} {
		if got, ok := ParseSpan(text); ok {
			t.Errorf("%q is %d seconds", text, got)
		}
	}
}
