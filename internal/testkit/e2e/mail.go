package e2e

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
)

// mailServer accepts all mail, and records its recipients and texts.
type mailServer struct {
	net.Listener
	recipients sync.Map
	Texts      check.Log
}

// Unanswered is a text whose mail a mailServer records but never acknowledges.
const Unanswered = "delivered-event 1."

// StartMailServer starts a server that ends with the test.
func StartMailServer(t *testing.T) *mailServer {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check.Must(t, err)
	s := &mailServer{Listener: listener}
	var tasks sync.WaitGroup
	tasks.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			tasks.Go(func() { s.serve(conn) })
		}
	})
	t.Cleanup(func() {
		listener.Close()
		tasks.Wait()
	})
	return s
}

func (s *mailServer) serve(conn net.Conn) {
	defer conn.Close()
	fmt.Fprint(conn, "220 ready\r\n")
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if address, ok := strings.CutPrefix(lines.Text(), "RCPT TO:"); ok {
			s.recipients.Store(strings.Trim(address, "<>"), true)
		}
		var text strings.Builder
		if lines.Text() == "DATA" {
			fmt.Fprint(conn, "354 go on\r\n")
			for lines.Scan() && lines.Text() != "." {
				fmt.Fprintln(&text, lines.Text())
			}
			fmt.Fprint(&s.Texts, text.String())
		}
		if !strings.Contains(text.String(), Unanswered) {
			fmt.Fprint(conn, "250 ok\r\n")
		}
	}
}

// AwaitMail raises alerts on a node until one is mailed to the address.
func (s *mailServer) AwaitMail(t *testing.T, n *localcluster.Node, address string) {
	t.Helper()
	s.recipients.Clear()
	check.Within(t, time.Minute, func() string {
		if _, ok := s.recipients.Load(address); ok {
			return ""
		}
		SendEvent(t, n, "1:test:tortoise")
		return fmt.Sprintf("%s sends no mail to %s; its log ends:\n%s", n.Name, address, LogTail(n, 12))
	})
}

// TortoiseRule raises an alert of level 12 for the word "tortoise".
const TortoiseRule = `<group name="test,"><rule id="100900" level="12"><match>tortoise</match><description>Seen.</description></rule></group>`

// MailTortoises configures a new master to mail the alerts that AwaitMail raises.
func (s *mailServer) MailTortoises(n *localcluster.Node) error {
	if n.Role != "master" {
		return nil
	}
	if err := Save(n.Home, "etc/rules/tortoise.xml", []byte(TortoiseRule)); err != nil {
		return err
	}
	if err := Save(n.Home, layout.LocalInternalOptions, []byte("auth.open_enrolment=1\nmaild.grouping=0\n")); err != nil {
		return err
	}
	return EditConf(n, "<global>", "<global><email_notification>yes</email_notification><smtp_server>"+s.Addr().String()+"</smtp_server>"+
		"<email_from>node@example.com</email_from><email_to>first@example.com</email_to><email_maxperhour>9999</email_maxperhour>")
}
