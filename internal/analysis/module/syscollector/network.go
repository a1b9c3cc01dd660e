package syscollector

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
)

// maxAddresses is the maximum number of addresses stored per interface and protocol. It
// limits how many database requests one message can cause.
const maxAddresses = 512

// protocols describes the IPv4 and IPv6 members of a scanned interface. Database requests
// identify a protocol by its index in this array.
var protocols = [...]struct {
	member   string
	settings []column
	lists    []column // arrays with one element for each address
}{
	{"IPv4", columns("netinfo.iface.ipv4.", settingMembers), columns("netinfo.iface.ipv4.", listMembers)},
	{"IPv6", columns("netinfo.iface.ipv6.", settingMembers), columns("netinfo.iface.ipv6.", listMembers)},
}

const (
	settingMembers = "gateway DHCP=dhcp metric:int"
	listMembers    = "address netmask broadcast"
)

// saveProtocols stores the IPv4 and IPv6 settings and addresses of an interface.
func (d *Decoder) saveProtocols(ctx context.Context, e *event.Event, message, iface cjson.Value) error {
	for number, protocol := range protocols {
		settings := iface.Get(protocol.member)
		if !settings.IsObject() {
			continue
		}
		request := d.start(e, "netproto save", message, iface.Get("name")).Int(number)
		addColumns(request, e, protocol.settings, settings)
		if _, err := request.Query(ctx, d.database); err != nil {
			return err
		}
		if err := d.saveAddresses(ctx, e, message, iface, number); err != nil {
			return err
		}
	}
	return nil
}

// saveAddresses stores an interface's addresses for one protocol. It stops at the first
// address that isn't a string.
func (d *Decoder) saveAddresses(ctx context.Context, e *event.Event, message, iface cjson.Value, number int) error {
	protocol := &protocols[number]
	settings, name := iface.Get(protocol.member), iface.Get("name")
	lists := make([][]cjson.Value, len(protocol.lists))
	for i, c := range protocol.lists {
		if array := settings.Get(c.member); array.IsArray() {
			lists[i] = slices.Collect(array.All())
		}
	}
	saved := make([][]string, len(lists))
	for n, address := range lists[0] {
		if !address.IsString() {
			break
		}
		if n == maxAddresses {
			return fmt.Errorf("interface %q has more than %d %s addresses; the rest isn't stored", name.Text(), maxAddresses, protocol.member)
		}
		request := d.start(e, "netaddr save", message, name).Int(number)
		for i, values := range lists {
			if n < len(values) && values[n].IsString() {
				request.Text(values[n].Text())
				saved[i] = append(saved[i], values[n].Text())
			} else {
				request.Null()
			}
		}
		if _, err := request.Query(ctx, d.database); err != nil {
			return err
		}
	}
	for i, c := range protocol.lists {
		if len(saved[i]) > 0 {
			module.AddField(e, c.field, module.ListField(strings.Join(saved[i], ",")))
		}
	}
	return nil
}
