package localcluster

import (
	"context"
	"fmt"
	"path/filepath"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/config"
)

// APIUser is the administrator of a cluster's API.
const APIUser = "wazuh"

// APIPassword returns the random password of APIUser, or "" without Options.API.
func (c *Cluster) APIPassword() string { return c.password }

// APIURL returns the address of the node's API and web UI, without a trailing slash.
func (n *Node) APIURL() string { return "https://" + loopback(n.APIPort) }

// APICertificate returns the path of the certificate that clients of APIURL must trust.
func (n *Node) APICertificate() string { return filepath.Join(n.Home, config.APITLSDir, "server.crt") }

// createUsers gives the master its default users, if it serves the API.
func (c *Cluster) createUsers(ctx context.Context) error {
	if !c.options.API {
		return nil
	}
	hasher := password.New(password.Config{})
	_, err := userdb.Create(ctx, userdb.Config{
		Home: c.Master().Home,
		NewPassword: func(ctx context.Context, user string) (first, hash string, err error) {
			first = password.Random()
			if user == APIUser {
				c.password = first
			}
			hash, err = hasher.Hash(ctx, first)
			return first, hash, err
		},
	})
	if err != nil {
		return fmt.Errorf("create the API's users: %w", err)
	}
	return nil
}
