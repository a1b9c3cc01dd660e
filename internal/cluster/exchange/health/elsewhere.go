package health

// This file tells each node whether its agents have another node to go to. A node must know that
// beforehand, because it can't ask once its disk hangs.

// elsewhere tells a worker whether the master or another worker took agents in the master's last round.
type elsewhere struct {
	Master bool `json:"master"`
	Worker bool `json:"worker"`
}

// noteTakers records the workers that take agents. A worker that runs Wazuh or Testudo 0.4 doesn't
// report this, and counts while it is connected.
func (m *Master) noteTakers(reports []Report) {
	var names []string
	for _, r := range reports {
		isLost := r.Silent && !r.Busy
		if r.Node != m.name && r.isConnected() && !isLost && !r.refusesAgents {
			names = append(names, r.Node)
		}
	}
	m.takers.Store(&names)
}

// elsewhereFor returns where a worker's agents could go.
func (m *Master) elsewhereFor(worker string, masterTakes bool) *elsewhere {
	takers := *m.takers.Load()
	otherWorkerTakes := len(takers) > 1 || len(takers) == 1 && takers[0] != worker
	return &elsewhere{Master: masterTakes, Worker: otherWorkerTakes}
}

// OthersTakeAgents reports whether a worker took agents in the last Round.
func (m *Master) OthersTakeAgents() bool { return len(*m.takers.Load()) > 0 }

// OthersTakeAgents reports whether another node took agents in the master's last round. It is
// true if the master doesn't report this.
func (w *Worker) OthersTakeAgents() bool {
	e := w.elsewhere.Load()
	return e == nil || e.Worker || e.Master && w.calls.Master() != nil
}
