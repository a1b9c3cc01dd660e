package remotectl

import (
	"encoding/json"
	"fmt"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/status"
)

// withholdMachines takes the refused machines out of a command's answer, for a user who may not read all agents.
func withholdMachines(command string, answer []byte) ([]byte, error) {
	switch command {
	case health.Command.Name:
		reports, err := health.Parse(answer)
		return encode(health.Answer{Reports: health.Reworded(reports, refusals.Withhold)}, err)
	case localsock.GetStatus:
		return withholdInStatus(answer)
	}
	return answer, nil
}

func withholdInStatus(answer []byte) ([]byte, error) {
	var shown struct {
		Conditions status.Conditions `json:"conditions"`
	}
	if err := json.Unmarshal(answer, &shown); err != nil {
		return nil, fmt.Errorf("read the node's status: %w", err)
	}
	if len(shown.Conditions) == 0 {
		return answer, nil
	}
	for i, c := range shown.Conditions {
		shown.Conditions[i].Detail = refusals.Withhold(c.Name, c.Detail)
	}

	members, err := result.SplitObject(answer)
	if err != nil {
		return nil, err
	}
	if err := members.Set("conditions", shown.Conditions); err != nil {
		return nil, err
	}
	return members.JSON(), nil
}
