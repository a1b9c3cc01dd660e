package balance

// Load is the number of agents at a node that takes agents.
type Load struct {
	Node   string
	Agents int
	Weight int // positive; a node's share of the agents is proportional to it
}

// Plan returns how many agents must leave each node, so that the nodes are balanced by weight.
// It returns nil if every node is within the tolerance, a fraction of its share, or if no move
// would bring two nodes closer to their shares.
func Plan(loads []Load, tolerance float64) map[string]int {
	var total, weights int
	for _, l := range loads {
		total, weights = total+l.Agents, weights+l.Weight
	}
	moves, tolerable := map[string]int{}, true
	var above, below float64 // the most by which any node is above or below its share
	for _, l := range loads {
		share := float64(total*l.Weight) / float64(weights)
		off := float64(l.Agents) - share
		above, below = max(above, off), max(below, -off)
		tolerable = tolerable && max(off, -off) <= share*tolerance
		if surplus := l.Agents - int(share); surplus > 0 {
			moves[l.Node] = surplus
		}
	}
	const rounding = 1e-6
	if tolerable || above+below <= 1+rounding {
		return nil
	}
	return moves
}

// Tolerance is the fraction of its share by which a node may be off after a rebalancing.
const Tolerance = 0.1

// loadsOf returns the loads of the nodes that take agents.
func loadsOf(nodes []State) (loads []Load) {
	for _, s := range nodes {
		if s.IsOpen() {
			loads = append(loads, Load{s.Node, s.Agents, 1})
		}
	}
	return loads
}

// totalOf returns the number of agents at the nodes that take agents.
func totalOf(nodes []State) (total int) {
	for _, l := range loadsOf(nodes) {
		total += l.Agents
	}
	return total
}

// planEven returns the moves that give all nodes equal shares.
func planEven(nodes []State) map[string]int { return Plan(loadsOf(nodes), Tolerance) }

// planRecall is like planEven, but moves only as many agents as the nodes have lost. So it leaves
// a cluster alone that is uneven on purpose. It ignores the losses of nodes with too many recalls.
func planRecall(nodes []State, recalls map[string]int) map[string]int {
	loads, total, missing := loadsOf(nodes), totalOf(nodes), 0
	for _, s := range nodes {
		if !s.IsOpen() || recalls[s.Node] > maxRecalls {
			continue
		}
		if due := min(s.Had, total/len(loads)); float64(s.Agents) < float64(due)*(1-Tolerance) {
			missing += due - s.Agents
		}
	}
	if missing == 0 {
		return nil
	}
	moves := Plan(loads, Tolerance)
	if surplus := sum(moves); surplus > missing {
		for name, n := range moves {
			moves[name] = (n*missing + surplus - 1) / surplus
		}
	}
	return moves
}

// surplusOf returns how many agents the nodes have beyond equal shares.
func surplusOf(nodes []State) int { return sum(Plan(loadsOf(nodes), 0)) }

func sum(moves map[string]int) (total int) {
	for _, n := range moves {
		total += n
	}
	return total
}
