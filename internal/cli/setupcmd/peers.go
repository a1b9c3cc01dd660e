package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/mounted"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/screen"
)

// PeerFlags are the flags with which "testudo node" makes its own home (docs/containers.md).
type PeerFlags struct {
	Peers    []string `placeholder:"HOST" group:"In containers:" help:"Host names of all master-eligible nodes. A node without a home joins them, as a worker unless its own host name is the first label of one. The first founds the cluster if no other has a home."`
	Secrets  string   `placeholder:"DIR" group:"In containers:" help:"With --peers: directory with the secrets for joining, in the files masters and workers. A worker needs only the second. The master takes other files over as with --settings."`
	Settings string   `placeholder:"DIR" group:"In containers:" help:"Directory of settings, rules and groups' files. While this node is the master, it keeps the cluster's etc/ equal to them."`
}

const (
	peerCluster  = "wazuh"        // the name of a cluster of peers
	peerMetrics  = "0.0.0.0:9616" // health checks come from outside the container
	peerInterval = 500 * time.Millisecond
	peerTimeout  = 2 * time.Second // for one probe
)

func (f *PeerFlags) CheckPeers() error {
	if (len(f.Peers) > 0) != (f.Secrets != "") {
		return errors.New("--peers and --secrets need each other")
	}
	for i, host := range f.Peers {
		if _, err := config.MasterAddress(host, localnode.DefaultClusterPort); err != nil || strings.Contains(host, ":") || net.ParseIP(host) != nil {
			return fmt.Errorf("--peers: %.80q isn't a host name without a port", host)
		}
		name, _, _ := strings.Cut(host, ".")
		if slices.ContainsFunc(f.Peers[:i], func(other string) bool { return strings.HasPrefix(other+".", name+".") }) {
			return fmt.Errorf("--peers: two nodes would be named %s; the host names must differ before the first dot", name)
		}
	}
	return nil
}

// peer is a node that finds its cluster through --peers.
type peer struct {
	*command.Env
	dir, name   string
	mounted     mounted.Dirs
	address     string   // its own entry of --peers; empty for a plain worker
	others      []string // HOST:PORT of the other entries
	isFirst     bool
	invitations []*identity.Standing // its own first
}

// PrepareHome makes sure that dir is the home of a node of the peers' cluster. It waits for as
// long as it can neither join nor found that cluster. It returns the node's standing invitations.
func (f *PeerFlags) PrepareHome(e *command.Env, dir string, dirs mounted.Dirs) ([]*identity.Standing, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("name the node after this machine: %w", err)
	}
	p, role := peer{Env: e, dir: dir, mounted: dirs}, identity.Worker
	p.name, _, _ = strings.Cut(host, ".")
	for i, host := range f.Peers {
		if strings.HasPrefix(host+".", p.name+".") {
			p.address, p.isFirst, role = host, i == 0, identity.Eligible
		} else {
			p.others = append(p.others, net.JoinHostPort(host, strconv.Itoa(localnode.DefaultClusterPort)))
		}
	}
	if p.invitations, err = dirs.Invitations(role); err != nil {
		return nil, err
	}
	if identity.Exists(dir) {
		p.comeBack()
	} else if cfg, _ := config.Load(config.LoadOptions{Home: dir}); !localnode.HasConf(dir) || cfg.Cluster.Role == config.Worker && cfg.Cluster.Key == "" {
		err = p.joinOrFound() // also after an interrupted join
	}
	return p.invitations, err
}

// joinOrFound joins the cluster, or founds it once every other peer has said that it has no home.
// Silence isn't enough: a peer that is down or cut off may hold the cluster's data.
func (p *peer) joinOrFound() error {
	ctx, stop := context.WithCancel(p.Ctx)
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
		leading, unjoined, states := p.survey()
		if p.isFirst && unjoined == len(p.others) {
			return p.found()
		}
		if len(leading) > 0 {
			err := p.join(leading, "")
			if err == nil {
				return nil
			}
			states = screen.OneLine(err.Error())
		}
		if states != reported && ctx.Err() == nil {
			reported = states
			fmt.Fprintf(p.Err, "Waiting to join the cluster: %s. A new cluster begins once all of --peers run without a home.\n", states)
		}
		if !lifecycle.Sleep(ctx, peerInterval) {
			return ctx.Err()
		}
	}
}

// survey probes the other peers. It returns those that lead to a master, the number without a
// home, and a description of each.
func (p *peer) survey() (leading []string, unjoined int, states string) {
	ctx, cancel := context.WithTimeout(p.Ctx, peerTimeout)
	defer cancel()
	answers, texts := make([]masterport.Answer, len(p.others)), make([]string, len(p.others))
	var probes sync.WaitGroup
	for i, address := range p.others {
		probes.Go(func() { answers[i], _ = masterport.Probe(ctx, member.Dial, address, peerCluster) }) // an error leaves the role empty
	}
	probes.Wait()
	for i, answer := range answers {
		texts[i] = p.others[i]
		switch {
		case answer.Unjoined:
			texts[i], unjoined = texts[i]+" has no home", unjoined+1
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

// found creates the home of the first master, with the mounted settings: some need a restart, and
// the enrolment password must be in force when the port opens.
func (p *peer) found() error {
	c := Init{Cluster: peerCluster, Unattended: true, newNodeFlags: newNodeFlags{Name: p.name}}
	c.Enrol, c.Metrics = defaultEnrolPort, peerMetrics
	for _, dir := range []string{p.mounted.Settings, p.mounted.Secrets} {
		file := filepath.Join(dir, filepath.Base(layout.EnrolPassword))
		if _, err := os.Stat(file); err == nil && dir != "" {
			c.PasswordFile = file
		}
	}
	quiet := *p.Env
	quiet.Out = io.Discard // init would name the file of the first passwords
	if err := c.runUnattended(&quiet, p.dir); err != nil {
		return err
	}
	// Without a shell in the image, nobody could read that file or delete it.
	if err := os.Remove(filepath.Join(p.dir, userdb.PasswordsFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	fmt.Fprintf(p.Err, "Founded a new cluster in %s. To log in, get a password with 'testudo users password wazuh --random'.\n", p.dir)
	var set settings.Set
	files, err := p.mounted.Read()
	if err == nil {
		set, err = files.Settings()
	}
	if err == nil {
		err = settings.Seed(p.dir, set)
	}
	if err != nil {
		fmt.Fprintf(p.Err, "The cluster begins without the mounted settings: %s.\n", screen.OneLine(err.Error()))
	}
	return nil
}

// join joins through one of the leading peers. holds is the key of the home's identity, if any.
func (p *peer) join(leading []string, holds identity.Fingerprint) error {
	c := Join{newNodeFlags: newNodeFlags{Name: p.name, Logs: true}, Address: p.address, Again: holds != "", Unattended: true, holds: holds}
	c.Enrol = defaultEnrolPort
	if !c.Again {
		c.Port, c.Metrics = localnode.DefaultClusterPort, peerMetrics
	}
	rest := slices.DeleteFunc(slices.Clone(p.others), func(address string) bool { return slices.Contains(leading, address) })
	return c.join(p.Env, p.dir, p.invitations[0].Token(peerCluster, slices.Concat(leading, rest)))
}

// comeBack gives the node a new identity if it was forgotten, or its certificate expired, while it
// was off. Without a master the node starts as it is, because it may be needed to elect one.
func (p *peer) comeBack() {
	holder, err := identity.Open(p.dir)
	leading, _, _ := p.survey()
	if err != nil || len(leading) == 0 {
		return // the node reports a damaged identity
	}
	self, _ := holder.Self()
	if err := p.join(leading, self.Key); err != nil && !errors.Is(err, identity.ErrNotNeeded) {
		fmt.Fprintf(p.Err, "Can't check this node's identity with the master, and starting with it: %s.\n", screen.OneLine(err.Error()))
	}
}
