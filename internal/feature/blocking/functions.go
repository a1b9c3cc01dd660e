package blocking

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
)

// Functions implements functions.Part.
func (m *Master) Functions() []dapi.Function {
	read := dapi.Permission{Action: readAction, Resource: agentResource}
	change := dapi.Permission{Action: rbac.Block, Resource: agentResource}
	describe := func(name string, needs ...dapi.Permission) dapi.Function {
		return dapi.Function{Module: block.Module, Name: name, Type: dapi.LocalMaster, Needs: needs}
	}
	return []dapi.Function{
		dapi.Typed(describe("get_blocks", read), m.getBlocks),
		dapi.Typed(describe("get_block", read), m.getBlock),
		dapi.Typed(describe("add_block", read, change), m.addBlock),
		dapi.Typed(describe("lift_block", read, change), m.liftBlock),
	}
}

// serve calls answer with the state of a fresh round, and returns its value as the result.
func (m *Master) serve(ctx context.Context, c *dapi.Call, answer func(*viewer) (any, error)) (result.Result, error) {
	if !c.Permissions.AllowsAny(readAction) || c.Permissions.DeniesAll(readAction, agentResource) {
		return nil, rbac.Denied(agentResource)
	}
	var value any
	err := m.withState(ctx, func() (err error) {
		if err = m.refresh(ctx); err != nil {
			return err
		}
		value, err = answer(m.viewer(c.Permissions))
		return err
	})
	if errors.Is(err, ledger.ErrUnreadable) { // the cause may quote another user's block
		return nil, errcode.Wrap(errcode.FileUnreadable, Table.Path()+"; 'testudo status' on the master says what to do", err)
	}
	if err != nil {
		return nil, err
	}
	return result.Data(value)
}

func invalid(field string, err error) error {
	return errcode.New(errcode.InvalidBlock, field+": "+err.Error())
}

type listArgs struct {
	query.Page
	IP     string `json:"ip"`
	Active bool   `json:"active"`
}

func (m *Master) getBlocks(ctx context.Context, c *dapi.Call, a listArgs) (result.Result, error) {
	page, err := (&query.Args{Page: a.Page}).Request(0)
	if err != nil {
		return nil, err
	}
	return m.serve(ctx, c, func(v *viewer) (any, error) {
		ip, err := block.ParseAddress(a.IP)
		if err != nil && a.IP != "" {
			return nil, invalid("ip", err)
		}
		all, ended := m.state.sortedBlocks()
		if !a.Active {
			all = append(all, ended...)
		}
		all = slices.DeleteFunc(all, func(r record) bool { return ip.IsValid() && r.IP != ip || !v.isVisible(&r) })
		list := block.List{Blocks: []block.Block{}, Total: len(all)}
		all = all[min(page.Offset, len(all)):]
		if page.Limit > 0 {
			all = all[:min(page.Limit, len(all))]
		}
		for i := range all {
			b := v.show(&all[i])
			b.Agents = nil
			list.Blocks = append(list.Blocks, b)
		}
		return list, nil
	})
}

type blockArgs struct {
	ID string `json:"block_id" required:"true"`
}

// find returns a block. A hidden block fails like an absent one.
func (v *viewer) find(id string) (record, error) {
	r, exists := v.state.blocks[id]
	if !exists || !v.isVisible(&r) {
		return record{}, errcode.New(errcode.UnknownBlock, nil)
	}
	return r, nil
}

func (m *Master) getBlock(ctx context.Context, c *dapi.Call, a blockArgs) (result.Result, error) {
	return m.serve(ctx, c, func(v *viewer) (any, error) {
		r, err := v.find(a.ID)
		if err != nil {
			return nil, err
		}
		return v.show(&r), nil
	})
}

type liftArgs struct {
	ID     string `json:"block_id" required:"true"`
	Author string `json:"author"` // counts only for a local program
}

// liftBlock ends a block. It succeeds without a change if the block has ended already.
func (m *Master) liftBlock(ctx context.Context, c *dapi.Call, a liftArgs) (result.Result, error) {
	if err := requireBlocking(c.Permissions); err != nil {
		return nil, err
	}
	return m.serve(ctx, c, func(v *viewer) (any, error) {
		r, err := v.find(a.ID)
		if err != nil {
			return nil, err
		}
		if _, _, mayLift := v.scope(&r); !mayLift {
			return nil, rbac.Denied(agentResource)
		}
		if r.State == block.Active {
			r.State = block.Lifted
			r.Until = wallTime()
			r.LiftedBy = authorOf(c, a.Author)
			err = m.change(ctx, r)
		}
		return m.viewer(c.Permissions).show(&r), err
	})
}

func requireBlocking(p rbac.Permissions) error {
	if p.ForBlocks().DeniesAll(rbac.Block, agentResource) {
		return rbac.Denied(agentResource)
	}
	return nil
}

func authorOf(c *dapi.Call, account string) string {
	return cmp.Or(c.User, block.Shorten(account), "(local)")
}

type addArgs struct {
	block.Request
	Author string `json:"author"` // counts only for a local program
	Client string `json:"client"` // the address from which the user works
}

// parse returns the block that the arguments ask for, without its agents and its author.
func (a *addArgs) parse() (record, error) {
	ip, err := block.ParseAddress(a.IP)
	if err != nil {
		return record{}, invalid("ip", err)
	}
	duration, err := block.ParseDuration(cmp.Or(a.Duration, block.DefaultDuration))
	if err != nil {
		return record{}, invalid("duration", err)
	}
	if err := block.CheckReason(a.Reason); err != nil {
		return record{}, invalid("reason", err)
	}
	targets := []bool{len(a.Agents) > 0, a.Group != "", a.All}
	if len(slices.DeleteFunc(targets, func(isSet bool) bool { return !isSet })) != 1 {
		return record{}, invalid("agents, group, all", errors.New("give exactly one of them"))
	}
	now := wallTime()
	return record{
		ID:      strings.ToLower(rand.Text()[:10]),
		IP:      ip,
		Reason:  strings.TrimSpace(a.Reason),
		Created: now,
		Until:   now.Add(duration),
		State:   block.Active,
	}, nil
}

func (m *Master) addBlock(ctx context.Context, c *dapi.Call, a addArgs) (result.Result, error) {
	if err := requireBlocking(c.Permissions); err != nil {
		return nil, err
	}
	r, err := a.parse()
	if err != nil {
		return nil, err
	}
	r.Author = authorOf(c, a.Author)
	if why := m.whyProtected(ctx, r.IP, a.Client); why != "" {
		return nil, errcode.New(errcode.AddressNotBlocked, r.IP.String()+" can't be blocked, because "+why)
	}
	return m.serve(ctx, c, func(v *viewer) (any, error) {
		if err := m.setTargets(&r, v, a.Request); err != nil {
			return nil, err
		}
		hosts, _, _ := v.scope(&r)
		if err := m.checkRoom(v, r.IP, hosts); err != nil {
			return nil, err
		}
		for _, h := range hosts {
			if held, exists := m.state.agentBlocks[agentAddress{h.ID, r.IP}]; exists {
				held.retry()
				m.state.putAgentBlock(held)
			}
		}
		err := m.change(ctx, r)
		return m.viewer(c.Permissions).show(&r), err
	})
}

// whyProtected returns why no agent may block an address, or "".
func (m *Master) whyProtected(ctx context.Context, ip netip.Addr, client string) string {
	if from, err := netip.ParseAddr(client); err == nil && from.WithZone("").Unmap() == ip {
		return "you are connected from it"
	}
	if why := m.Node.guard.WhyProtected(ctx, ip.String()); why != "" {
		return why
	}
	if !ip.IsGlobalUnicast() {
		return "it is a link-local, multicast or unspecified address"
	}
	return ""
}

// setTargets sets the agents of a block. A group or all agents stand for their present and future members only if the
// user may block on all of these. Otherwise they stand for the present members on which the user may.
func (m *Master) setTargets(r *record, v *viewer, q block.Request) (err error) {
	if len(q.Agents) > 0 {
		r.Agents, err = v.named(q.Agents)
		return err
	}
	r.Group = q.Group
	r.All = q.All
	hosts, _, isOpen := v.scope(r)
	if isOpen && q.Group != "" {
		return m.checkGroup(q.Group)
	}
	if isOpen {
		return nil
	}
	r.Group = ""
	r.All = false
	r.Agents = map[agent.ID]string{}
	for _, h := range hosts {
		if v.mayBlock(h) {
			r.Agents[h.ID] = h.Name
		}
	}
	if len(r.Agents) == 0 {
		return rbac.Denied(agentResource)
	}
	return nil
}

func (m *Master) checkGroup(name string) error {
	if err := agent.CheckGroupName(name); err != nil {
		return invalid("group", err)
	}
	exists, err := m.Agents.HasGroup(name)
	if err == nil && !exists {
		return errcode.New(errcode.GroupAbsent, name)
	}
	return err
}

// named returns the agents with the given ids, or else names. A hidden agent fails like an absent one.
func (v *viewer) named(words []string) (map[agent.ID]string, error) {
	byName := map[string]*agentapi.Host{}
	for i := range v.fleet.hosts {
		if v.isSeen[i] {
			byName[v.fleet.hosts[i].Name] = &v.fleet.hosts[i]
		}
	}
	agents := map[agent.ID]string{}
	for _, word := range words {
		h := byName[word]
		id, err := agent.ParseID(word)
		if withID := v.fleet.byID[id]; err == nil && withID != nil && v.sees(withID) {
			h = withID
		}
		switch {
		case h == nil && err == nil && id == agent.Manager:
			return nil, invalid("agents", errors.New("000 is a node; only agents take these blocks"))
		case h == nil:
			return nil, errcode.New(errcode.UnknownAgent, fmt.Sprintf("%.60q", word))
		case !v.mayBlock(h):
			return nil, rbac.Denied(agentResource, h.ID.String())
		}
		agents[h.ID] = h.Name
	}
	return agents, nil
}

// checkRoom returns an error unless the agents can take a further block.
func (m *Master) checkRoom(v *viewer, ip netip.Addr, hosts []*agentapi.Host) error {
	var why string
	switch {
	case len(v.active) >= maxActive:
		why = fmt.Sprintf("%d blocks are active; lift some", maxActive)
	case len(m.state.agentBlocks)+len(hosts) > maxAgentBlocks:
		why = fmt.Sprintf("the agents may have %d blocks in total; lift some, or choose fewer agents", maxAgentBlocks)
	default:
		return nil
	}
	return errcode.New(errcode.AddressNotBlocked, ip.String()+" can't be blocked, because "+why)
}
