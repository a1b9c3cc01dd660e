package registrar

import "testudo/internal/agents/enrol/enrolment"

// Screen returns the message to run for a restricted worker's message, or nil. The worker may
// enrol agents by the master's rules, confirm deliveries, and take back a key that it couldn't
// deliver. m is nil if another program enrols the agents.
func (m *Master) Screen(worker string, text []byte) []byte {
	message, err := enrolment.ParseMessage(text)
	if err != nil {
		return nil
	}
	permitted := false
	a := &message.Arguments
	switch message.Function {
	case enrolment.FunctionAdd:
		permitted = a.ID == "" && a.Key.Missing() && a.Force == nil
	case enrolment.FunctionRemove:
		h := m.holdOf(a.ID)
		permitted = h != nil && h.from == fromWorker(worker)
	case enrolment.FunctionConfirm:
		permitted = true
		a.Held = a.Held && m.holdOf(a.ID) != nil // a new hold would let anyone replace the agent
	}
	if !permitted {
		return nil
	}
	return message.JSON()
}

// holdOf returns the unconfirmed registration of an agent, or nil.
func (m *Master) holdOf(id string) *hold {
	if m == nil {
		return nil
	}
	entry, exists := m.cfg.Keys.ByID(id)
	if !exists {
		return nil
	}
	return m.holds.find(entry)
}
