package client_test

import (
	"context"
	"errors"
	"fmt"
	"os"

	"testudo/api/client"
)

func Example() {
	c, err := client.New(client.Config{
		URL:  "https://master.example:55000",
		User: "wazuh", Password: os.Getenv("TESTUDO_PASSWORD"),
		CAFile: "server.crt",
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	defer c.Close()

	answer, err := c.ListAgents(context.Background(), &client.ListAgentsParams{Status: []string{"disconnected"}, Sort: "name"})
	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == 4000 {
		fmt.Println("this user may not read agents")
		return
	}
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, agent := range answer.Data.AffectedItems {
		fmt.Println(agent.ID, agent.Name, agent.LastKeepAlive)
	}
}
