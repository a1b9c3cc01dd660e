package node

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

// externalTime is the timeout for connecting to the socket of an external service.
const externalTime = time.Second

// externalStatus is the status of a service that another program provides, as /status
// shows it.
type externalStatus struct {
	Service string `json:"service"` // always "external"
	Running bool   `json:"running"` // the program answers at its socket

	text, setting, socket string
}

// publishExternal publishes the status of a service that another program provides at
// socket. name is the service's key in the "services" section of testudo.yaml. text is
// the description shown to the operator.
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
		Remedy: fmt.Sprintf("Start that program, or set %s to embedded in %s.", s.setting, layout.Settings),
	}
}

func note(format string, args ...any) why.Finding {
	return why.Finding{Severity: why.Note, Text: fmt.Sprintf(format, args...)}
}
