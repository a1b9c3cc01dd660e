package node

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"testudo/internal/cluster/why"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// externalTime bounds the wait for the program of an external service.
const externalTime = time.Second

// externalStatus is the snapshot of a service that another program provides.
type externalStatus struct {
	Service string `json:"service"` // always "external"
	Running bool   `json:"running"` // the program answers at its socket

	text, setting, socket string
}

// publishExternal publishes the state of the service services.NAME, which another program
// provides at a socket of the home. text describes that to an operator.
func (n *Node) publishExternal(name, text, network, socket string) {
	status.Publish(n.metrics, name, func() externalStatus {
		ctx, cancel := context.WithTimeout(context.Background(), externalTime)
		defer cancel()
		running := serves(ctx, network, filepath.Join(n.cfg.Home, socket))
		return externalStatus{config.External, running, text, "services." + name, socket}
	})
}

// Explain implements why.Explainer.
func (s externalStatus) Explain() why.Finding {
	if s.Running {
		return note("%s (%s: external).", s.text, s.setting)
	}
	return why.Finding{
		Severity: why.Warning, Text: fmt.Sprintf("%s (%s: external), and no process answers at %s.", s.text, s.setting, s.socket),
		Remedy: fmt.Sprintf("Start that program, or set %s to embedded in %s.", s.setting, config.SettingsPath),
	}
}

func note(format string, args ...any) why.Finding {
	return why.Finding{Severity: why.Note, Text: fmt.Sprintf(format, args...)}
}
