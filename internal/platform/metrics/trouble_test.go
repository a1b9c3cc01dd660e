package metrics

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"testudo/internal/platform/status"
)

func TestSet_LostNodesAndConditions(t *testing.T) {
	s, board := New("m", "master"), status.NewBoard()
	s.ReadLostNodes(func() LostNodes { return LostNodes{Absent: 2, Undecryptable: 1} })
	s.ReadConditions(board)
	board.Raise("shrink-held", status.Critical, "", "")
	page := httptest.NewRecorder()
	s.Handler().ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	for _, line := range []string{
		`testudo_lost_nodes{kind="absent"} 2`,
		`testudo_lost_nodes{kind="undecryptable"} 1`,
		`testudo_lost_nodes{kind="refused"} 0`,
		`testudo_condition{name="shrink-held",severity="critical"} 1`,
	} {
		if !strings.Contains(page.Body.String(), line+"\n") {
			t.Errorf("no line %s", line)
		}
	}
}
