package config

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// setNetworks stores a list of addresses and networks. A text may hold several, separated
// by commas or spaces.
func setNetworks(at *[]netip.Prefix, n *node) error {
	items := []*node{n}
	if n.kind == kindList || n.kind == kindNull {
		items = n.list
	}
	var networks []netip.Prefix
	for _, item := range items {
		if item.kind != kindText {
			return fmt.Errorf("must be a list such as [192.0.2.1, 10.0.0.0/24], not %s", item.describe())
		}
		for text := range strings.FieldsSeq(strings.ReplaceAll(item.text, ",", " ")) {
			network, err := netip.ParsePrefix(text)
			if address, addressErr := netip.ParseAddr(text); addressErr == nil {
				network, err = address.Prefix(address.BitLen())
			}
			if err != nil {
				return fmt.Errorf("%.64q is neither an IP address nor a network such as 10.0.0.0/24", text)
			}
			if mapped := network.Bits() - 96; network.Addr().Is4In6() && mapped >= 0 {
				network = netip.PrefixFrom(network.Addr().Unmap(), mapped)
			}
			networks = append(networks, network.Masked())
		}
	}
	*at = networks
	return nil
}

func showNetworks(networks []netip.Prefix) string {
	texts := make([]string, len(networks))
	for i, network := range networks {
		texts[i] = strconv.Quote(network.String())
	}
	return "[" + strings.Join(texts, ", ") + "]"
}
