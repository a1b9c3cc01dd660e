package rulecheck

import "testing"

func TestCheck_Decoders(t *testing.T) {
	proveTraps(t, []trap{
		{
			name: takesWholeLine, about: "alternative without the key",
			decoders: `<decoder name="c"><parent>kv</parent><regex>a=(\w+)</regex><order>a</order></decoder>
				<decoder name="c"><parent>kv</parent><regex>b=(\w+) |«→b=»(\.*)$</regex><order>b</order></decoder>`,
			intent: "log = kv a=1\nfield b =",
		},
		{
			name: shadowedDecoder, about: "sibling without prematch",
			decoders: `<decoder name="c"><parent>kv</parent><regex>a=(\w+)</regex><order>a</order></decoder>
				<decoder name="«d→c»"><parent>kv</parent><regex>b=(\w+)</regex><order>b</order></decoder>`,
			intent: "log = kv a=1 b=2\nfield b = 2",
		},
		{
			name: shadowedDecoder, about: "JSON comes first",
			decoders: `<decoder name="shop"><prematch>^{«"→»shop</prematch></decoder>`,
			intent:   "log = {shop\ndecoder = shop",
		},
		{
			name: splitSiblings, about: "another decoder in between",
			decoders: `<decoder name="c"><parent>kv</parent><prematch>a=</prematch><regex>a=(\w+)</regex><order>a</order></decoder>
				«<decoder name="d"><parent>kv</parent><prematch>x=</prematch></decoder>→»
				<decoder name="c"><parent>kv</parent><regex>b=(\w+)</regex><order>b</order></decoder>`,
			intent: "log = kv a=1 b=2\nfield b = 2",
		},
		{
			name: orderMismatch, about: "missing group",
			decoders: `<decoder name="c"><parent>kv</parent><regex>a=(\w+) b=«\w+→(\w+)»</regex><order>a, b</order></decoder>`,
			intent:   "log = kv a=1 b=2\nfield b = 2",
		},
		{
			name: orderMismatch, about: "missing comma",
			decoders: `<decoder name="c"><parent>kv</parent><regex>a=(\w+) b=(\w+)</regex><order>a«→,» b</order></decoder>`,
			intent:   "log = kv a=1 b=2\nfield b = 2",
		},
		{
			name: neverMatches, about: "adjacent groups",
			decoders: `<decoder name="c"><parent>kv</parent><regex«→ type="pcre2"»>(\d)(\w)</regex><order>a, b</order></decoder>`,
			intent:   "log = kv 1a\nfield b = a",
		},
		{
			name: noEffect, about: "regex of a parent",
			decoders: `<decoder name="top"><prematch>^top</prematch>«<regex>a=(\w+)</regex><order>a</order>→»</decoder>
				<decoder name="c"><parent>top</parent>«→<regex>a=(\w+)</regex><order>a</order>»</decoder>`,
			intent: "log = top a=1\nfield a = 1",
		},
		{
			name: noEffect, about: "offset of a plugin",
			decoders: `<decoder name="c"><parent>kv</parent>«→<prematch>{</prematch>»<plugin_decoder offset="after_parent">JSON_Decoder</plugin_decoder></decoder>`,
			intent:   "log = kv {\"a\":\"1\"}\nfield a = 1",
		},
	})
}
