package webui

import (
	"cmp"
	"net/http"
	"net/url"
	"strconv"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/call/rbac"
)

const blocksPath = prefix + "blocks"

// blockTabs returns the tabs of the section Blocks, with the one at path as the current one.
func blockTabs(path string) []tab {
	return []tab{
		{link{"Blocks", blocksPath}, path == blocksPath},
		{link{"Trusted addresses", trustedPath}, path == trustedPath},
	}
}

// mayBlock reports whether the user may be able to block an address on some agent.
func (r *request) mayBlock() bool {
	return !r.who.Permissions.ForBlocks().DeniesAll(rbac.Block, "agent:id")
}

var outcomeTones = map[block.Outcome]tone{
	block.Confirmed:    good,
	block.Waiting:      warn,
	block.Failed:       bad,
	block.NoAnswer:     bad,
	block.Disconnected: warn,
	block.Skipped:      warn,
	block.Lifting:      warn,
	block.MayRemain:    bad,
	block.OtherBlock:   warn,
	block.Unconfirmed:  off,
	block.Removed:      off,
}

// blockView is a block with the labels that templates need.
type blockView struct{ *block.Block }

// Path returns the URL of the block's view.
func (b blockView) Path() string { return blocksPath + "/" + url.PathEscape(b.ID) }

// IsActive reports whether the block hasn't ended.
func (b blockView) IsActive() bool { return b.State == block.Active }

// Label says how far the block is in force. It is good only if every agent has confirmed.
func (b blockView) Label() state {
	confirmed := b.Counts[block.Confirmed]
	switch {
	case !b.IsActive() && b.Counts[block.MayRemain] > 0:
		return state{bad, "Ended, but may remain"}
	case !b.IsActive() && !b.IsSettled():
		return state{warn, "Ending"}
	case b.State == block.Lifted:
		return state{off, "Lifted"}
	case b.State == block.Expired:
		return state{off, "Expired"}
	case b.IsComplete():
		return state{good, "In force"}
	case confirmed > 0:
		return state{warn, "In force on " + number(confirmed) + " of " + number(b.Total)}
	case !b.IsSettled():
		return state{warn, "Waiting for agents"}
	}
	return state{bad, "Not in force"}
}

// OutcomeLabel returns the label of an agent's outcome.
func (blockView) OutcomeLabel(o block.Outcome) state {
	return state{cmp.Or(outcomeTones[o], off), capitalise(o.Text())}
}

func (h *Handler) readBlocks(r *request, query url.Values) (views []blockView, total int, _ error) {
	var answer struct{ Data block.List }
	if err := h.get(r, "/blocks?"+query.Encode(), &answer); err != nil {
		return nil, 0, err
	}
	for i := range answer.Data.Blocks {
		views = append(views, blockView{&answer.Data.Blocks[i]})
	}
	return views, answer.Data.Total, nil
}

// activeBlocks returns the blocks of an address that haven't ended, for the user's agents. Label says how far each
// is in force, and {{template "active-blocks" .}} shows them. A text that isn't an address has none.
func (h *Handler) activeBlocks(r *request, address string) ([]blockView, error) {
	if _, err := block.ParseAddress(address); err != nil {
		return nil, nil //nolint:nilerr // such a text can't be blocked
	}
	views, _, err := h.readBlocks(r, url.Values{"ip": {address}, "active": {"true"}})
	return views, err
}

// blocksPage is the data of blocks.html.
type blocksPage struct {
	pager
	Tabs     []tab
	Blocks   []blockView
	MayBlock bool
}

func (h *Handler) blocks(r *request) (content, error) {
	if !readsAgents(r.who.Permissions) {
		return content{}, denied("the blocks", agentRead)
	}
	p := &blocksPage{pager: newPager(r), Tabs: blockTabs(blocksPath), MayBlock: r.mayBlock()}
	var err error
	p.Blocks, p.Total, err = h.readBlocks(r, url.Values{"offset": {strconv.Itoa(p.offset())}, "limit": {strconv.Itoa(perPage)}})
	if err != nil {
		return content{}, err
	}
	return content{template: "blocks", title: "Blocks", data: p, redirect: p.overrun()}, nil
}

// blockPage is the data of block.html.
type blockPage struct {
	pager
	Block    blockView
	Agents   []block.Agent // of this page
	Back     string
	Self     string
	Evidence string
}

// backOf returns the view that a parameter names, or "" unless it is a view on this host.
func backOf(values url.Values) string {
	back := values.Get("back")
	checked := returnAddress(back)
	if checked == "/" && back != "/" { // returnAddress has refused it
		return ""
	}
	return checked
}

func (h *Handler) block(r *request) (content, error) {
	var answer struct{ Data block.Block }
	if err := h.get(r, "/blocks/"+url.PathEscape(r.PathValue("id")), &answer); err != nil {
		return content{}, err
	}
	p := &blockPage{
		pager:    newPager(r, "back"),
		Block:    blockView{&answer.Data},
		Back:     backOf(r.URL.Query()),
		Self:     r.URL.RequestURI(),
		Evidence: block.Evidence,
	}
	p.Total = len(answer.Data.Agents)
	p.Agents = rowsOfPage(&p.pager, answer.Data.Agents)
	return content{template: "block", title: "Block of " + answer.Data.IP.String(), data: p, redirect: p.overrun()}, nil
}

func (h *Handler) liftBlock(r *request) (content, error) {
	id := url.PathEscape(r.PathValue("id"))
	err := h.do(r, http.MethodDelete, "/blocks/"+id, nil, nil)
	return content{redirect: address(blocksPath+"/"+id, url.Values{}, "back", backOf(r.PostForm))}, err
}
