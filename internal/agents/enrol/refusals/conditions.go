package refusals

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

// Strangers can't choose the name of a condition, so they can't cause more than a few alerts. All
// are shared, so that an alert stays open when the master changes.
var (
	// turnedAway means that machines are refused again and again for this reason
	// (docs/reference/agents.md#refused-machines).
	turnedAway = status.Declaration{
		Name:     "agents-turned-away:",
		Subject:  "REASON",
		Severity: status.Warning,
		Title:    "Machines are turned away, so nobody watches them",
		Shared:   true,
	}
	// keyRefused means that machines with an unknown id or a wrong key are refused again and again
	// (docs/reference/agents.md#refused-machines).
	keyRefused = status.Declaration{
		Name:     "agents-refused",
		Severity: status.Warning,
		Title:    "Agents without a valid key are refused",
		Shared:   true,
	}
	// keyShared means that a second machine tries to connect with the key of a connected agent
	// (docs/reference/agents.md#two-machines-with-one-key).
	keyShared = status.Declaration{
		Name:     "agents-share-key",
		Severity: status.Warning,
		Title:    "Two machines use the same key",
		Shared:   true,
	}
	// tooNew means that an agent of a later release was refused in the last ten minutes
	// (docs/reference/wazuh.md#agents-of-later-releases).
	tooNew = status.Declaration{
		Name:     "agents-too-new",
		Severity: status.Warning,
		Title:    "Agents of a later release are refused",
		Shared:   true,
	}
	// crowdRefused means that requests under many names, ids or addresses are refused, none of them
	// often (docs/reference/agents.md#strangers).
	crowdRefused = status.Declaration{
		Name:     "strangers-refused",
		Severity: status.Warning,
		Title:    "Many different machines are refused",
		Shared:   true,
	}
)

// kind describes a Reason.
type kind struct {
	condition status.Declaration // turnedAway if it is zero
	cause     string
	remedy    string

	patience         time.Duration // attempts within this time are no finding, however many they are
	isCertain        bool          // one refusal is a finding
	needsNewIdentity bool          // the machine gets in under a name or id that its refusals didn't show
	comesInWaves     bool          // the reason can affect a whole fleet for a moment
}

const (
	emptyKeys  = "stop its agent, empty the agent's client.keys and start it"
	enrolAgain = "Enrol the machine again: " + emptyKeys + ". If it shouldn't be watched, uninstall its agent. " +
		"If only one worker refuses it, check with 'testudo doctor' that it has the master's client.keys."
	replaceOwner = "If the machine was reinstalled, remove the old agent with 'testudo agents remove ID', or wait for the rules of <force>. "
)

var kinds = map[Reason]kind{
	NameInUse: {
		cause: "the name is in use", comesInWaves: true,
		remedy: replaceOwner + "Otherwise give it another host name, or an <agent_name> in the agent's <enrollment>.",
	},
	AddressInUse: {
		cause: "the address is in use", comesInWaves: true,
		remedy: replaceOwner + "If machines share an address, turn off <use_source_ip> in <auth>, and in the agent's <enrollment>.",
	},
	InvalidName: {
		cause:  "the name is invalid",
		remedy: "Set <agent_name> in the agent's <enrollment> to 2 to 128 letters, digits, '-', '_' and '.'. It must differ from the master's host name.",
	},
	InvalidAddress: {
		cause:  "it asks for an invalid address",
		remedy: "Correct or remove <agent_address> in the agent's <enrollment>.",
	},
	InvalidGroup: {
		cause:  "it asks for an unknown or invalid group",
		remedy: "Add the group with 'testudo groups add NAME', or correct <groups> in the agent's <enrollment>.",
	},
	WrongPassword: {
		cause:  "its enrolment password is wrong or missing",
		remedy: "Copy the node's " + layout.EnrolPassword + " to the agent's authd.pass, and restart the agent. If the machine isn't yours, block its address.",
	},
	UnwantedPassword: {
		cause:  "it sends an enrolment password, but the node uses none",
		remedy: "Delete the agent's authd.pass, or give the cluster that password with 'testudo config set enrolment.password'.",
	},
	BadCertificate: {
		cause: "its certificate is missing or invalid", needsNewIdentity: true, patience: burstSpan,
		remedy: "Give the agent a certificate from the CA in <ssl_agent_ca>, as <agent_certificate_path> and <agent_key_path>. " +
			"With <ssl_verify_host>, it must name the agent's address.",
	},
	NoKey: {
		cause: "the master issues no key", patience: 30 * time.Second, comesInWaves: true,
		remedy: "Check that the master runs, that its <auth> is enabled, and that its disk has room. Its log has the reason.",
	},
	UnknownAgent: {
		condition: keyRefused, cause: "the node has no key for it, as after a removal or a restore", needsNewIdentity: true, comesInWaves: true,
		remedy: enrolAgain,
	},
	WrongKey: {
		condition: keyRefused, cause: "its key is wrong", needsNewIdentity: true, comesInWaves: true,
		remedy: enrolAgain,
	},
	WrongAddress: {
		cause: "its key is registered for another address", needsNewIdentity: true,
		remedy: "If the machine has a new address, remove the agent with 'testudo agents remove ID', so that it enrols again. " +
			"Behind a load balancer, agents need the address 'any' or the PROXY protocol.",
	},
	OldCounter: {
		cause: "its message counter went back", needsNewIdentity: true,
		remedy: "The machine was probably restored from a snapshot. Remove the agent with 'testudo agents remove ID', so that it enrols again.",
	},
	KeyInUse: {
		condition: keyShared, cause: "the same key is in use", isCertain: true, needsNewIdentity: true,
		remedy: "One machine is probably a clone of the other. Give the clone a host name of its own, " + emptyKeys + ". " +
			"Leave client.keys out of machine images. If neither is a clone, the key was stolen: remove the agent.",
	},
	NoRoom: {
		cause: "the node has no room for another connection", patience: burstSpan, comesInWaves: true,
		remedy: "Raise the node's limit of open files and restart it, or add a node.",
	},
	TooNew: {condition: tooNew, cause: "its release is later than the node's", isCertain: true},
}

// admitVersion returns the ways to admit agents of a version. It never suggests that version
// itself: a client can claim any version, and raising the node's release can't be undone.
func admitVersion(version string) string {
	const allow = "Set <agents><allow_higher_versions> to yes in <remote> and <auth> of " + config.ConfPath + ", and restart the node."
	r, err := wazuhversion.Parse(strings.TrimPrefix(version, "v"))
	if err != nil || !r.IsSupported() || r.IsLaterSeries() {
		return allow
	}
	return fmt.Sprintf("%s In a cluster without Wazuh nodes you can instead set 'version: %s' in the master's %s, and restart the master.",
		allow, wazuhversion.Newest, layout.Settings)
}

func (r Reason) declaration() status.Declaration {
	if d := kinds[r].condition; d.Name != "" {
		return d
	}
	return turnedAway.For(string(r))
}

// conditionsOf returns the conditions for the listed machines. own is the node's release.
func conditionsOf(listed []*refused, own wazuhversion.Release) (all status.Conditions) {
	byName := map[string][]*refused{}
	for _, c := range inOrderOfListing(listed) {
		name := c.Machine.Reason.declaration().Name
		byName[name] = append(byName[name], c)
	}
	for _, name := range sorted.Keys(byName) {
		first := byName[name][0]
		remedy := kinds[first.Machine.Reason].remedy
		if first.Machine.Reason == TooNew {
			remedy = admitVersion(first.Detail)
		}
		if id := cmp.Or(first.Owner, first.Machine.Agent); id != 0 && len(byName[name]) == 1 {
			remedy = strings.ReplaceAll(remedy, "remove ID", "remove "+id.String())
		}
		all = append(all, first.Machine.Reason.declaration().With(describeAll(byName[name], own), remedy))
	}
	return all
}

// inOrderOfListing sorts the machines so that strangers can't hide a real machine. The addresses take turns, and
// the machine that has been trying for longer comes first.
func inOrderOfListing(list []*refused) []*refused {
	slices.SortFunc(list, func(a, b *refused) int {
		return cmp.Or(cmp.Compare(b.span(), a.span()), cmp.Compare(a.Machine.Name, b.Machine.Name), cmp.Compare(a.Machine.Agent, b.Machine.Agent))
	})
	type source struct {
		reason  Reason
		address netip.Addr
	}
	turns, seen := map[*refused]int{}, map[source]int{}
	for _, c := range list {
		s := source{c.Machine.Reason, c.Addresses[0]}
		turns[c] = seen[s]
		seen[s]++
	}
	slices.SortStableFunc(list, func(a, b *refused) int { return cmp.Compare(turns[a], turns[b]) })
	return list
}

// maxListing is the room for the machines in a condition's text, in bytes. Reports cut the text at 1,024.
const maxListing = 900

func describeAll(list []*refused, own wazuhversion.Release) string {
	text := list[0].describe(own)
	for i, c := range list[1:] {
		next := " " + c.describe(own)
		if len(text)+len(next) > maxListing {
			return fmt.Sprintf("%s %d more are refused.", text, len(list)-1-i)
		}
		text += next
	}
	return text
}

// describe returns a sentence with the machine's name, addresses, nodes and reason.
func (e *Entry) describe(own wazuhversion.Release) string {
	cause := kinds[e.Machine.Reason].cause
	if e.Machine.Reason == TooNew {
		cause += " " + own.String()
	}
	if e.Detail != "" {
		cause += fmt.Sprintf(" (%.80q)", e.Detail)
	}
	if e.Owner != 0 {
		cause += " by agent " + e.Owner.String()
	}
	if e.Holder.Address.IsValid() {
		cause += fmt.Sprintf(" from %s at %s", e.Holder.Address, logging.Quote(e.Holder.Node))
	}
	return fmt.Sprintf("%s was refused %s at %s: %s.", e.subject(), times(e.Tries), listNodes(e.nodes), cause)
}

// subject returns the machine's name and addresses, as the start of a sentence.
func (e *Entry) subject() string {
	addresses := make([]string, len(e.Addresses))
	for i, a := range e.Addresses {
		addresses[i] = a.String()
	}
	from := " from " + strings.Join(addresses, ", ")
	switch m := e.Machine; {
	case m.Enrols && m.Name != "":
		return fmt.Sprintf("Machine %q%s", m.Name, from)
	case m.Name != "" || e.FormerName != "":
		return fmt.Sprintf("Agent %s (%s)%s", m.Agent, logging.Quote(cmp.Or(m.Name, e.FormerName)), from)
	case m.Agent != 0:
		return "Agent " + m.Agent.String() + from
	}
	return "A machine" + from
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

func listNodes(names []string) string {
	const maxNodes = 3
	names = sorted.Strings(slices.Values(names))
	if len(names) > maxNodes {
		return fmt.Sprintf("%s and %d more nodes", strings.Join(names[:maxNodes], ", "), len(names)-maxNodes)
	}
	return strings.Join(names, ", ")
}

// crowdConditions returns the one condition that stands for a crowd, if there is one.
func crowdConditions(crowd []Entry) status.Conditions {
	if len(crowd) == 0 {
		return nil
	}
	tries := 0
	for _, e := range crowd {
		tries += e.Tries
	}
	latest := slices.MinFunc(crowd, func(a, b Entry) int { return cmp.Compare(a.Idle, b.Idle) })
	latest.Addresses = latest.Addresses[:1]
	detail := fmt.Sprintf("%d attempts under at least %d names, ids or addresses were refused. The latest: %s at %s, because %s.",
		tries, len(crowd), latest.subject(), listNodes(latest.nodes), kinds[latest.Machine.Reason].cause)
	return status.Conditions{crowdRefused.With(detail,
		"If the machines aren't yours, close the ports for agents and enrolment to their addresses. The nodes' logs have each refusal.")}
}

// Withhold returns the text of a condition for a user who may not read all agents. For this package's conditions
// it leaves out the machines, which may belong to any group.
func Withhold(condition, text string) string {
	names := []string{keyRefused.Name, keyShared.Name, tooNew.Name, crowdRefused.Name}
	if slices.Contains(names, condition) || strings.HasPrefix(condition, turnedAway.Name) {
		return "Some machines are refused. To see which, you need agent:read on all agents."
	}
	return text
}
