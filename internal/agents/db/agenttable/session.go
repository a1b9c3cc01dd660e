package agenttable

import "testudo/internal/platform/sqlitedb"

// session executes the statements of one command. It keeps the first database error and
// skips all later statements, so a command needs to handle only constraint violations.
type session struct {
	conn    *sqlitedb.Conn
	version Version
	now     int64 // Unix time
	err     error // the first database error
	refusal error // the last constraint violation
}

// value is the value of a statement's parameter. The zero value is NULL.
type value struct {
	kind    valueKind
	text    string
	integer int64
	float   float64
}

type valueKind uint8

const (
	nullValue valueKind = iota
	textValue
	integerValue
	floatValue
)

func text(s string) value { return value{kind: textValue, text: s} }

func integer(n int64) value { return value{kind: integerValue, integer: n} }

func float(f float64) value { return value{kind: floatValue, float: f} }

func (v value) isNull() bool { return v.kind == nullValue }

// prepare returns the cached statement for query with args bound to ?1, ?2 and so on,
// or nil after a failure. Surplus args are ignored.
func (s *session) prepare(query string, args []value) *sqlitedb.Stmt {
	if s.err != nil {
		return nil
	}
	stmt, err := s.conn.Prepare(query) // also sets all parameters to NULL
	if err != nil {
		s.err = err
		return nil
	}
	for i := range min(len(args), stmt.BindParamCount()) {
		switch v := &args[i]; v.kind {
		case textValue:
			stmt.BindText(i+1, v.text)
		case integerValue:
			stmt.BindInt64(i+1, v.integer)
		case floatValue:
			stmt.BindFloat(i+1, v.float)
		}
	}
	return stmt
}

// exec runs a statement that returns no rows, and reports whether it succeeded. A
// statement that violates a constraint changes nothing.
func (s *session) exec(query string, args ...value) bool {
	stmt := s.prepare(query, args)
	if stmt == nil {
		return false
	}
	_, err := stmt.Step()
	switch {
	case err == nil:
		return true
	case sqlitedb.IsConstraint(err):
		s.refusal = err
	default:
		s.err = err
	}
	return false
}

// changed reports whether the last statement inserted, updated or deleted a row.
func (s *session) changed() bool { return s.conn.Changes() > 0 }

// each calls visit for every row of a query until visit returns false.
func (s *session) each(query string, visit func(row *sqlitedb.Stmt) bool, args ...value) {
	stmt := s.prepare(query, args)
	if stmt == nil {
		return
	}
	for {
		found, err := stmt.Step()
		if !found {
			s.err = err
			return
		}
		if !visit(stmt) {
			s.err = stmt.Reset()
			return
		}
	}
}

// first returns the first column of a query's first row as text, and whether there is a
// row.
func (s *session) first(query string, args ...value) (result string, found bool) {
	s.each(query, func(row *sqlitedb.Stmt) bool {
		result, found = row.ColumnText(0), true
		return false
	}, args...)
	return result, found
}

// column returns the first column of all rows of a query as text.
func (s *session) column(query string, args ...value) (results []string) {
	s.each(query, func(row *sqlitedb.Stmt) bool {
		results = append(results, row.ColumnText(0))
		return true
	}, args...)
	return results
}
