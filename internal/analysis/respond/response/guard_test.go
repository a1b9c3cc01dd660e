package response

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/installation/config"
)

func TestRespond_WhiteListCoversOtherSources(t *testing.T) {
	for field, want := range map[event.DynamicField]Stats{
		{Name: "SRCIP", Value: "10.9.0.1"}:                    {WhiteListed: 1},
		{Name: "win.eventdata.ipAddress", Value: "10.9.0.1"}:  {WhiteListed: 1},
		{Name: "win.eventdata.ipAddress", Value: "192.0.2.1"}: {Sent: 1},
		{Name: "win.eventdata.ipAddress", Value: "127.0.0.1"}: {Sent: 1},
		{Name: "gateway", Value: "10.9.0.1"}:                  {Sent: 1},
	} {
		a := alertOf("000", "")
		a.Event.Static, a.Event.Dynamic = event.Fields{}, []event.DynamicField{field}
		r := nodeWith().responder(at(server), "10.9.0.0/16")
		r.Respond(t.Context(), a)
		if r.Stats() != want {
			t.Errorf("%v: %+v, want %+v", field, r.Stats(), want)
		}
	}
}

func TestRespond_SparesGuardedAddresses(t *testing.T) {
	reasons := map[netip.Addr]string{netip.MustParseAddr("192.0.2.1"): "a node", netip.MustParseAddr("2001:db8::1"): "a node"}
	r := nodeWith("Wazuh v4.7.5").responder(at(local))
	r.c.Guard = guard.New(guard.Config{Home: t.TempDir(), Machine: func(context.Context) firewall.Guard {
		return func(a netip.Addr) firewall.Protection { return firewall.Protection{Reason: reasons[a]} }
	}})
	for _, source := range []string{"192.0.2.1", "::ffff:192.0.2.1", "::FFFF:c000:201", "2001:DB8:0::1", "192.0.2.2"} {
		a := alertOf("001", "")
		a.Event.Static.Set(event.SrcIP, source)
		r.Respond(t.Context(), a)
	}
	if want := (Stats{WhiteListed: 4, Sent: 1}); r.Stats() != want {
		t.Errorf("%+v, want %+v", r.Stats(), want)
	}
}

func TestRespond_SparesTheOwnerOfAnAddress(t *testing.T) {
	for _, test := range []struct {
		response config.ActiveResponse
		program  string
		want     Stats
	}{
		{at(local), "block.sh", Stats{WhiteListed: 1}},
		{at(definedAgent), "firewall-drop", Stats{WhiteListed: 1}},
		{at(all), "netsh.exe", Stats{Sent: 2, WhiteListed: 1}},
		{at(local), "disable-account", Stats{Sent: 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			n, a := nodeWith("Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5"), alertOf("002", "x")
			n.agents[1].Reported = "192.0.2.17"
			a.Event.Static.Set(event.SrcIP, "::FFFF:c000:211")
			r := n.responder(test.response)
			settings := r.Settings()
			settings.Commands[0].Executable = test.program
			r.Use(settings)
			defer start(t, r)()
			r.Respond(t.Context(), a)
			synctest.Wait()
			if r.Stats() != test.want {
				t.Errorf("%s at %v: %+v, want %+v", test.program, test.response.Locations, r.Stats(), test.want)
			}
		})
	}
}
