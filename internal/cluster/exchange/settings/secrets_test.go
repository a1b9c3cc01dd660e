package settings

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestOwnSecretsNeverTravel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		a.write(layout.EnrolPrivateKey, "private")
		a.write("etc/masters.key", "private")
		b.write("etc/masters.key", "mine")
		check.Must(t, os.Symlink("masters.key", a.path("etc/link")), os.Symlink("masters.key", b.path("etc/link")))
		a.add(fmt.Sprintf(webhook, layout.EnrolPrivateKey) + fmt.Sprintf(webhook, "etc/link") + fmt.Sprintf(webhook, "etc/x/../masters.key"))
		a.edit("</cluster>", "<haproxy_helper><haproxy_address>192.0.2.7</haproxy_address><haproxy_user>u</haproxy_user>"+
			"<haproxy_password>balancer</haproxy_password></haproxy_helper></cluster>")
		aSecond()
		b.wantFile(config.ConfPath, "etc/link", "balancer")
		for file, content := range a.master.Review().Accepted {
			if strings.Contains(string(content), "private") || strings.Contains(string(content), "aaaaaaaa") {
				t.Errorf("the set holds a secret in %s", file)
			}
		}
		b.role = identity.Worker
		b.follow(a)
		if strings.Contains(b.read(config.ConfPath), "balancer") {
			t.Error("a plain worker has HAProxy's password")
		}
	})
}

func TestPlainWorkerGetsUnnamedCredentials_ButNoClientSecret(t *testing.T) {
	const sso = "sso:\n  issuer: https://id.example\n  page_url: https://page.example\n  client_id: a\n  client_secret_file: "
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t)
		b.role = identity.Worker
		b.follow(a)
		base := a.read(layout.Settings)
		a.write("etc/first", "secret")
		a.write("etc/second", "secret")
		for i, more := range []string{
			"mail:\n  password_file: etc/mail\n", sso + "etc/first\n", sso + a.path("etc/second") + "\n",
			"heartbeat:\n  url_file: etc/first\n", "sigma:\n  url_file: etc/second\n", "",
		} {
			password := fmt.Sprint("password-", i)
			a.write("etc/mail", password)
			a.write(layout.Settings, base+more)
			aWhile()
			a.wantCondition(condHeld.Name, "")
			b.wantFile("etc/mail", password)
			b.wantNoFile("etc/first", "etc/second")
			b.write(layout.Overrides, "mail.password_file: etc/mail\n")
		}
		a.wantFile("etc/second", "secret")
	})
}
