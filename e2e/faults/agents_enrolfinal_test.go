package faults

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/keyhistory"
)

// finalState returns a node's client.keys and the agents in its database.
func finalState(ctx context.Context, n *localcluster.Node) (keyhistory.Final, error) {
	keys, err := os.ReadFile(filepath.Join(n.Home, "etc/client.keys"))
	if err != nil {
		return keyhistory.Final{}, err
	}
	rows, err := agentRows(ctx, n)
	return keyhistory.Final{Node: n.Name, Keys: keys, Rows: rows}, err
}

func agentRows(ctx context.Context, n *localcluster.Node) ([]keyhistory.Entry, error) {
	conn, err := wdb.ConnectHome(ctx, n.Home)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	rows := []keyhistory.Entry{}
	for last := 0; ; {
		payload, _, err := conn.Call(ctx, fmt.Sprintf("global sql SELECT id, name, register_ip, internal_key FROM agent WHERE id > %d ORDER BY id LIMIT %d", last, queryBatch))
		if err != nil {
			return nil, err
		}
		var some []struct {
			ID      int    `json:"id"`
			Name    string `json:"name"`
			Address string `json:"register_ip"`
			Key     string `json:"internal_key"`
		}
		if err := json.Unmarshal(payload, &some); err != nil {
			return nil, fmt.Errorf("%w: %.100s", err, payload)
		}
		if len(some) == 0 {
			return rows, nil
		}
		for _, r := range some {
			rows = append(rows, keyhistory.Entry{ID: fmt.Sprintf("%03d", r.ID), Name: r.Name, Address: r.Address, Key: r.Key})
			last = r.ID
		}
	}
}

// verdict waits until the state of all nodes is consistent with the recorded history,
// and returns that state. It fails the test after a minute.
func (e *enrolTest) verdict() []keyhistory.Final {
	e.t.Helper()
	for _, n := range e.f.Nodes() {
		if err := n.WaitReady(e2e.Within(e.t, time.Minute)); err != nil {
			e.t.Fatalf("%v; its log ends:\n%s", err, e2e.LogTail(n, 20))
		}
	}
	var findings []keyhistory.Finding
	deadline := time.Now().Add(time.Minute) // a worker may keep a removed key for up to 30 s
	for {
		var finals []keyhistory.Final
		var failed error
		for _, n := range e.f.Nodes() {
			f, err := finalState(e.t.Context(), n)
			if err != nil {
				failed = fmt.Errorf("%s: %w", n.Name, err)
			}
			finals = append(finals, f)
		}
		if findings = e.h.Check(finals...); len(findings) == 0 && failed == nil {
			return finals
		}
		if time.Now().After(deadline) {
			e.t.Error(failed)
			break
		}
		e2e.Pause(e.t, 500*time.Millisecond)
	}
	for _, f := range findings[:min(len(findings), 20)] {
		e.t.Error(f)
	}
	e.t.Fatalf("%d findings; the master's log ends:\n%s", len(findings), e2e.LogTail(e.f.Master(), 20))
	return nil
}

// enrolLast enrols an agent after all faults and removals, so nothing can excuse the loss
// of its key.
func (e *enrolTest) enrolLast(name string) keyhistory.Entry {
	e.t.Helper()
	master := e.f.Master()
	r := e.h.Enrol(e2e.Within(e.t, time.Minute), master.EnrolAddress(), keyhistory.Registration{Agent: name, Node: master.Name, Name: name})
	if r.Outcome != keyhistory.Done {
		e.t.Fatalf("no enrolment after the faults: %s; the master's log ends:\n%s", r.Text, e2e.LogTail(master, 20))
	}
	return r.Entry
}

// checkDetectsLoss tests the checker itself: it deletes one key from a copy of the
// final state and expects a finding.
func (e *enrolTest) checkDetectsLoss(finals []keyhistory.Final, gone keyhistory.Entry) {
	e.t.Helper()
	line := []byte(gone.ID + " " + gone.Name + " " + gone.Address + " " + gone.Key + "\n")
	var spoilt []keyhistory.Final
	for _, f := range finals {
		spoilt = append(spoilt, keyhistory.Final{Node: f.Node, Keys: bytes.Replace(f.Keys, line, nil, 1)})
	}
	if findings := e.h.Check(spoilt...); len(findings) != 1 || findings[0].Kind != keyhistory.Lost {
		e.t.Errorf("without the key of agent %s, the history check finds %v; want one lost key", gone.ID, findings)
	}
}
