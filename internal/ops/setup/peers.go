package setup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/terminal"
)

const (
	peerCluster  = "wazuh" // the name of a cluster of peers
	peerListen   = "::"    // IPv4 and IPv6; also for the metrics, because health checks come from outside
	peerInterval = 500 * time.Millisecond
	peerTimeout  = 2 * time.Second // for one probe
)

// Peer is a node that finds its cluster through a list of hosts (docs/containers.md).
type Peer struct {
	Dir     string
	Host    string   // this machine's name, whose first label names the node
	Hosts   []string // the names of all master-eligible nodes
	Mounted mounted.Dirs

	EphemeralWorkers bool // allowed only on a master-eligible node

	Notice func(line string)   // receives news for the operator
	Joined func(*Joined) error // called when the node has got an identity

	address     string   // its own entry of Hosts; empty for a plain worker
	others      []string // HOST:PORT of the other entries
	isFirst     bool
	hasLeft     bool                 // the home belongs to an ephemeral worker that has left
	invitations []*identity.Standing // its own first
}

// Prepare makes sure that Dir is the home of a node of the peers' cluster. It waits for as
// long as it can neither join nor found that cluster. It returns the node's standing invitations.
func (p *Peer) Prepare(ctx context.Context) (_ []*identity.Standing, err error) {
	role := identity.Worker
	for i, host := range p.Hosts {
		if strings.HasPrefix(host+".", p.name()+".") {
			p.address = host
			p.isFirst = i == 0
			role = identity.Eligible
		} else {
			p.others = append(p.others, net.JoinHostPort(host, strconv.Itoa(localnode.DefaultClusterPort)))
		}
	}
	if p.EphemeralWorkers && role == identity.Worker {
		return nil, OptionError("--ephemeral-workers is for the master-eligible nodes, because the master decides who is ephemeral")
	}
	if p.invitations, err = p.Mounted.Invitations(role); err != nil {
		return nil, err
	}
	p.hasLeft = identity.HasLeft(p.Dir)
	if identity.Exists(p.Dir) && !p.hasLeft {
		p.renewIdentity(ctx)
	} else if p.hasLeft || p.needsHome() {
		if err := p.joinOrFound(ctx); err != nil {
			return nil, err
		}
	}
	p.completeHome()
	return p.invitations, nil
}

// needsHome reports whether Dir, which has no identity, is empty or was left by an interrupted join.
func (p *Peer) needsHome() bool {
	if !localnode.HasConf(p.Dir) {
		return true
	}
	cfg, _ := config.Load(config.LoadOptions{Home: p.Dir})
	return isKeylessWorker(cfg)
}

func (p *Peer) name() string {
	name, _, _ := strings.Cut(p.Host, ".")
	return name
}

// joinOrFound joins the cluster, or founds it once every other peer has said that it has no home.
// Silence isn't enough: a peer that is down or cut off may hold the cluster's data.
func (p *Peer) joinOrFound(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	var answering sync.WaitGroup
	defer answering.Wait()
	defer stop()
	if p.address != "" {
		listener, err := member.Listen(ctx, ":"+strconv.Itoa(localnode.DefaultClusterPort))
		if err != nil {
			return err
		}
		answering.Go(func() { masterport.AnswerUnjoined(ctx, listener, peerCluster) })
	}
	for reported := ""; ; {
		leading, unjoined, states := p.survey(ctx)
		if p.isFirst && !p.hasLeft && unjoined == len(p.others) {
			return p.Found(ctx)
		}
		if len(leading) > 0 {
			err := p.join(ctx, leading, "")
			if err == nil {
				return nil
			}
			states = terminal.OneLine(err.Error())
		}
		if states != reported && ctx.Err() == nil {
			reported = states
			p.Notice(fmt.Sprintf("Waiting to join the cluster: %s. "+
				"A new cluster begins once all of --peers run without a home.", states))
		}
		if !lifecycle.Sleep(ctx, peerInterval) {
			return ctx.Err()
		}
	}
}

// survey probes the other peers. It returns those that lead to a master, the number without a
// home, and a description of each.
func (p *Peer) survey(ctx context.Context) (leading []string, unjoined int, states string) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	answers := make([]masterport.Answer, len(p.others))
	texts := make([]string, len(p.others))
	var probes sync.WaitGroup
	for i, address := range p.others {
		probes.Go(func() { answers[i], _ = masterport.Probe(ctx, member.Dial, address, peerCluster) }) // an error leaves the role empty
	}
	probes.Wait()
	for i, answer := range answers {
		texts[i] = p.others[i]
		switch {
		case answer.Unjoined:
			texts[i] += " has no home"
			unjoined++
		case answer.Role == masterport.Waiting:
			texts[i] += " has no master; see 'testudo ctl masters' there"
		case answer.Role == masterport.Foreign:
			texts[i] += " belongs to a cluster with another name"
		case answer.Role == "":
			texts[i] += " doesn't answer"
		default:
			leading = append(leading, p.others[i])
		}
	}
	return leading, unjoined, strings.Join(texts, ", ")
}

// Found creates the home of the first master, with the mounted settings: some need a restart, and
// the enrolment password must be in force when the port opens.
func (p *Peer) Found(ctx context.Context) error {
	o := Init{Cluster: peerCluster, Name: p.name()}
	o.Enrol = defaultEnrolPort
	o.Listen = peerListen
	for _, dir := range []string{p.Mounted.Settings, p.Mounted.Secrets} {
		file := filepath.Join(dir, filepath.Base(layout.EnrolPassword))
		if _, err := os.Stat(file); err == nil && dir != "" {
			o.PasswordFile = file
		}
	}
	if _, err := o.Ensure(ctx, p.Dir); err != nil {
		return err
	}
	// Without a shell in the image, nobody could read the file of the first passwords or delete it.
	if err := os.Remove(filepath.Join(p.Dir, userdb.PasswordsFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	p.Notice(fmt.Sprintf("Founded a new cluster in %s. To log in, get a password with 'testudo users password wazuh --random'.", p.Dir))
	if err := p.seedSettings(); err != nil {
		p.Notice(fmt.Sprintf("The cluster begins without the mounted settings: %s.", terminal.OneLine(err.Error())))
	}
	return nil
}

func (p *Peer) seedSettings() error {
	files, err := p.Mounted.Read()
	if err != nil {
		return err
	}
	set, err := files.Settings()
	if err != nil {
		return err
	}
	return settings.Seed(p.Dir, set)
}

// join joins through one of the leading peers. holds is the key of the home's identity, if any.
func (p *Peer) join(ctx context.Context, leading []string, holds identity.Fingerprint) error {
	o := Join{Name: p.name(), Logs: true, Address: p.address, Again: holds != "" || p.hasLeft, holds: holds}
	o.Enrol = defaultEnrolPort
	if !o.Again {
		o.Port = localnode.DefaultClusterPort
		o.Listen = peerListen
	}
	rest := slices.DeleteFunc(slices.Clone(p.others), func(address string) bool { return slices.Contains(leading, address) })
	token := p.invitations[0].Token(peerCluster, slices.Concat(leading, rest))
	joined, err := o.Run(ctx, p.Dir, token)
	if err != nil {
		return err
	}
	return p.Joined(joined)
}

// renewIdentity gives the node a new identity if it was forgotten, or its certificate expired, while it
// was off. Without a master the node starts as it is, because it may be needed to elect one.
func (p *Peer) renewIdentity(ctx context.Context) {
	holder, err := identity.Open(p.Dir)
	leading, _, _ := p.survey(ctx)
	if err != nil || len(leading) == 0 {
		return // the node reports a damaged identity
	}
	self, _ := holder.Self()
	if err := p.join(ctx, leading, self.Key); err != nil && !errors.Is(err, identity.ErrNotNeeded) {
		p.Notice(fmt.Sprintf("Can't check this node's identity with the master, and starting with it: %s.",
			terminal.OneLine(err.Error())))
	}
}
