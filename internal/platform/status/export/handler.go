package export

import (
	"encoding/json"
	"io"
	"net/http"
	"time"

	"testudo/internal/platform/status"
)

// healthReport is the JSON of /healthz and /readyz.
type healthReport struct {
	Status     string             `json:"status"` // "ok", or the worst severity
	Ready      bool               `json:"ready"`
	Election   any                `json:"election,omitempty"`
	Conditions []status.Condition `json:"conditions"`
}

const index = `/metrics  metrics for Prometheus
/healthz  200, or 503 while a critical condition is raised; the conditions as JSON
/readyz   200 once the node is ready, else 503; the same JSON
/status   what the node is doing, as JSON
`

func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, index) // ignore the error: the client may have disconnected
	})
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) {
		r := s.report()
		s.writeJSON(w, r, r.Status != status.Critical.String())
	})
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, request *http.Request) {
		s.Checks.note(request, time.Now())
		r := s.report()
		s.writeJSON(w, r, r.Ready)
	})
	if s.Registry != nil {
		mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
			s.writeJSON(w, s.Registry, true)
		})
		mux.Handle("GET /metrics", Metrics(s.Registry))
	}
	mux.HandleFunc("/debug/pprof/", s.serveProfile)
	return withHeaders(mux)
}

// withHeaders adds the headers that all responses have.
func withHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		header := w.Header()
		header.Set("Cache-Control", "no-store")
		header.Set("X-Content-Type-Options", "nosniff")
		next.ServeHTTP(w, r)
	})
}

func (s *Server) report() healthReport {
	r := healthReport{Status: "ok", Ready: true, Conditions: s.Health.All()}
	if r.Conditions == nil {
		r.Conditions = []status.Condition{}
	}
	if len(r.Conditions) > 0 {
		r.Status = r.Conditions[0].Severity.String() // the most severe condition comes first
	}
	if s.Ready != nil {
		r.Ready = s.Ready()
	}
	if s.Election != nil {
		r.Election = s.Election()
	}
	return r
}

// writeJSON writes v as JSON, with status 503 unless good is set.
func (s *Server) writeJSON(w http.ResponseWriter, v any, good bool) {
	body, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		s.log().Error("Could not write the status.", "err", err)
		http.Error(w, "the status cannot be written", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	if !good {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	_, _ = w.Write(append(body, '\n')) // ignore the error: the client may have disconnected
}
