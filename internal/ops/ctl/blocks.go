package ctl

import (
	"context"
	"os"
	"strings"

	"testudo/internal/analysis/respond/block"
)

// Block blocks an address on agents. It returns before they have answered.
func (c *Client) Block(ctx context.Context, r block.Request) (*block.Block, error) {
	sshClient, _, _ := strings.Cut(os.Getenv("SSH_CONNECTION"), " ")
	args := Args{
		"ip": r.IP, "group": r.Group, "duration": r.Duration, "reason": r.Reason,
		"author": Implied{Account()}, "client": Implied{sshClient}, // the HTTP API knows its user, and the user's address
	}
	if len(r.Agents) > 0 {
		args["agents"] = r.Agents
	}
	if r.All {
		args["all"] = true
	}
	return Data[block.Block](c.Call(ctx, "addBlock", withoutEmpty(args)))
}

// Blocks lists the blocks, of one address unless ip is "".
func (c *Client) Blocks(ctx context.Context, ip string, onlyActive bool) (*block.List, error) {
	return Data[block.List](c.Call(ctx, "listBlocks", withoutEmpty(Args{"ip": ip, "active": onlyActive, "limit": MaxPage})))
}

// BlockByID returns a block with each agent's outcome.
func (c *Client) BlockByID(ctx context.Context, id string) (*block.Block, error) {
	return Data[block.Block](c.Call(ctx, "getBlock", Args{"block_id": id}))
}

// LiftBlock ends a block. It returns before the agents have answered.
func (c *Client) LiftBlock(ctx context.Context, id string) (*block.Block, error) {
	args := Args{"block_id": id, "author": Implied{Account()}}
	return Data[block.Block](c.Call(ctx, "liftBlock", args))
}
