package member

import (
	"errors"
	"io"
	"net"
	"strconv"
	"strings"
	"syscall"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/status"
)

// Problem returns why the worker isn't connected to its master. It is the zero value
// while the worker is connected, and before its first attempt. Problem.Err is a
// *errcode.Error or nil.
func (w *Worker) Problem() status.Problem { return w.problem.Problem() }

// MasterAddress returns the host and port that the worker connects to.
func (w *Worker) MasterAddress() string { return w.Route().Address }

func (w *Worker) configuredAddress() string {
	return net.JoinHostPort(w.cfg.Master, strconv.Itoa(w.cfg.Port))
}

// fail records why the connection to the master failed and what the operator can do
// about it. f is the numbered Wazuh error, or nil if there is none.
func (w *Worker) fail(text, remedy string, f *errcode.Error) {
	var err error
	if f != nil {
		err = f
	}
	w.problem.Fail(text, remedy, err)
}

// MovedRemedy is the advice for a worker that reaches no master at the addresses that it knows.
const MovedRemedy = "If the master has a new address, run 'testudo readdress --master ADDRESS' here."

// recordDialError records a failed connection attempt as the worker's problem.
func (w *Worker) recordDialError(err error) {
	text := dialText(err)
	hint := "Check the master's address and port, and any firewall between the nodes."
	if errors.Is(err, syscall.ECONNREFUSED) {
		text = "the connection is refused"
		hint = "Check that the master is running, and that <nodes> and <port> of this worker point to it."
	}
	w.fail(text, hint+" "+MovedRemedy, nil)
}

func sentence(text string) string { return strings.ToUpper(text[:1]) + text[1:] + "." }

// recordSessionEnd records why the connection to the master ended, so that
// [Worker.Problem] can report it.
func (w *Worker) recordSessionEnd(err error, try *attempt) {
	var remote *session.RemoteError
	switch {
	case try.isRefused(errcode.WrongVersion) && errors.As(try.refused, &remote):
		fact, remedy := w.versionAdvice(try)
		w.fail("the master refuses this worker: "+remote.Error()+"; "+fact, sentence(remedy), remote.Numbered)
	case try.isRefused(errcode.InvalidNodeName) && errors.As(try.refused, &remote):
		w.fail("the master refuses this worker: "+remote.Error()+"; "+wazuhversion.DottedName, sentence(wazuhversion.RenameRemedy(try.hello.Name)), remote.Numbered)
	case errors.As(try.refused, &remote):
		if cause, remedy, ok := SplitRefusal(remote.Numbered); ok {
			w.fail("the master refuses this worker: "+cause, remedy, nil)
			return
		}
		w.fail("the master refuses this worker: "+remote.Error(), remote.Numbered.Code.Advice(), remote.Numbered)
	case try.refused != nil:
		w.fail("it accepts connections but does not answer", "Check that a cluster master listens there, and that it isn't overloaded.", errcode.From(try.refused))
	case try.held:
		w.fail("it waits and closes the connection without a reply, probably because no master is elected", noMasterRemedy, nil)
	case !try.welcome && isClosed(err):
		w.fail("the master closes the connection without a reply, probably because the cluster keys differ",
			"Set the master's <key> in the <cluster> section of etc/ossec.conf and restart this node. "+
				"If the keys are equal, see the master's log: its limit of connections may be reached; "+addressLimit+".", nil)
	case errors.Is(err, io.EOF):
		w.fail("the master closed the connection", "It has probably stopped or is restarting.", nil)
	case errors.Is(err, errSilent):
		w.fail("the master did not answer keep-alives", errcode.RequestTimeout.Advice(), errcode.New(errcode.RequestTimeout, nil))
	default:
		w.fail(connectionText(err), "", numbered(err))
	}
}
