package statusview

import (
	"context"
	"fmt"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/services"
	"testudo/internal/platform/status"
)

// ExternalDown means that the listener or the analysis is left to another program, which doesn't
// answer at its socket.
var ExternalDown = status.Declaration{
	Name:     "service-down:",
	Subject:  "SETTING",
	Severity: status.Warning,
	Title:    "An external service doesn't answer",
}

// External is the status of a service that another program provides, as /status
// shows it.
type External struct {
	Service string `json:"service"` // always "external"
	Running bool   `json:"running"` // the program answers at its socket

	text, setting, socket string
}

// ExternalOf returns the function that probes the socket of an external service in the home
// dir. text is the description shown to the operator.
func ExternalOf(dir string, s config.Service, text string) func() External {
	_, socket := s.Socket()
	return func() External {
		ctx, cancel := context.WithTimeout(context.Background(), services.ProbeTime)
		defer cancel()
		return External{config.External, services.IsServed(ctx, dir, s), text, s.Setting(), socket}
	}
}

// Explain implements health.Explainer.
func (s External) Explain() health.Finding {
	if s.Running {
		return note("%s (%s: external).", s.text, s.setting)
	}
	return health.Declared(ExternalDown.For(s.setting), health.Finding{
		Text:   fmt.Sprintf("%s (%s: external), and no process answers at %s.", s.text, s.setting, s.socket),
		Remedy: fmt.Sprintf("Start that program, or set %s to embedded in %s.", s.setting, layout.Settings),
	})
}
