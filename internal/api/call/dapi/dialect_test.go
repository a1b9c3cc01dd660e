package dapi

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
)

func TestTranslate(t *testing.T) {
	for _, c := range []struct{ peer, function, args, want string }{
		{"4.12.0", "agent.restart_agents", `{}`, `{} false`},
		{"4.13.0", "agent.restart_agents", `{}`, `{} true`},
		{"4.7.5", "active_response.run_command", `{"custom": true}`, `{"custom": true} false`},
		{"4.8.0", "active_response.run_command", `{"command": "a", "custom": true}`, `{"command": "a"} false`},
		{"4.9.0", "agent.get_file_conf", `{"return_format": "xml"}`, `{"raw": true} false`},
		{"4.9.0", "agent.get_file_conf", `{"return_format": "json"}`, `{"raw": false} false`},
		{"4.8.2", "agent.get_file_conf", `{"filename": "agent.conf", "type_conf": "rcl", "raw": true}`, `{"filename": "agent.conf", "return_format": "xml"} false`},
		{"4.8.2", "agent.get_file_conf", `{"filename": "a.txt", "raw": true}`, "get_file_conf with raw needs Wazuh 4.9.0 or later"},
		{"4.5.4", "cluster.get_nodes_info", `{"distinct": false}`, `{} false`},
		{"4.8.2", "agent.get_file_conf", `{"raw": false}`, `{} false`},
		{"4.5.4", "manager.ossec_log", `{"distinct": false, "limit": 1}`, `{"limit": 1} false`},
		{"4.5.4", "manager.ossec_log", `{"distinct": true}`, "ossec_log with distinct needs Wazuh 4.6.0 or later"},
		{"4.5.4", "agent.get_agent_groups", `{"sort_by": ["name"], "sort_ascending": false}`, `{"sort": {"fields":["name"],"order":"desc"}} false`},
		{"4.8.2", "agent.upgrade_agents", `{"package_type": "rpm"}`, "upgrade_agents with package_type needs Wazuh 4.9.0 or later"},
		{"4.13.1", "syscollector.get_item_agent", `{"element_type": "users"}`, "get_item_agent with element_type=users needs Wazuh 4.14.0 or later"},
		{"4.13.1", "syscollector.get_item_agent", `{"element_type": "os"}`, `{"element_type": "os"} false`},
		{"4.8.0", "vulnerability.last_scan", `{}`, "last_scan was removed in Wazuh 4.8.0"},
		{"4.10.4", "agent.get_full_overview", `{}`, "get_full_overview runs in Wazuh 4.10.4 only for the node's own API"},
		{"4.14.4", "agent.get_full_overview", `{}`, `{} false`},
	} {
		peer, _ := wazuhversion.Parse(c.peer)
		r, err := DecodeRequest(ask{function: "wazuh." + c.function, args: c.args}.JSON(), 1<<16)
		if err != nil {
			t.Fatal(err)
		}
		before := string(r.JSON())
		var got any
		if sent, refusal := translate(peer, r); refusal != nil {
			got = refusal.Extra
		} else {
			got = fmt.Sprint(string(sent.Args.JSON()), " ", sent.Async)
		}
		if got != c.want || string(r.JSON()) != before {
			t.Errorf("%s %s for %s: got %s, want %s; the request is %s", c.function, c.args, c.peer, got, c.want, r.JSON())
		}
	}
}

func TestOwnFunctionsStayAwayFromWazuh(t *testing.T) {
	forBothPeers(t, func(t *testing.T, isWazuh bool) {
		w := newWorld(t, nil)
		worker := w.join("w3", isWazuh, nil)
		w.register("testudo.sources", "get_sources", func(context.Context, *Call, struct{}) (result.Result, error) {
			return &result.Affected{}, nil
		})
		answer := own(t, worker, "testudo.sources", "get_sources", LocalMaster, "{}")
		if isRefused := strings.Contains(string(answer), "get_sources needs a Testudo node"); isRefused != isWazuh {
			t.Errorf("got %s", answer)
		}
	})
}

// register adds a function without arguments to all nodes of a world.
func (w *world) register(module, name string, run func(context.Context, *Call, struct{}) (result.Result, error)) {
	f := Typed(Function{Module: module, Name: name}, run)
	w.registry.functions[f.Key()] = &f
	for _, m := range w.workers {
		m.registry.functions[f.Key()] = &f
	}
}

func TestOlderWorker(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.join("w3", true, nil)
		w.join("w4", false, nil)
		w.register("wazuh.analysis", "reload_ruleset", func(_ context.Context, c *Call, _ struct{}) (result.Result, error) {
			r := &result.Affected{SortCasting: []string{"str"}}
			return r, r.Add(c.Node)
		})
		reload := ask{"wazuh.analysis.reload_ruleset", `{"node_list": "*"}`, DistributedMaster, `, "broadcasting": true`}.JSON()
		answer, err := w.Ask(t.Context(), "c", reload)
		if got := items(t, mustAsk(t, answer, err)); got != `"m3" "w4"` {
			t.Errorf("got the items %s", got)
		}
		if failed := read(t, answer).Result.(*result.Affected).Failed; len(failed) != 1 || failed[0].Err.Code != errcode.NotInRelease || fmt.Sprint(failed[0].IDs) != "[w3]" {
			t.Errorf("got %s", answer)
		}
		if answer, err = w.AskNode(t.Context(), "c", "w3", reload); code(t, mustAsk(t, answer, err)) != errcode.NotInRelease {
			t.Errorf("forwarded: %s", answer)
		}
		restart := ask{"wazuh.agent.restart_agents", `{"agent_list": ["001", "005", "009"]}`, DistributedMaster, `, "is_async": true`}.JSON()
		if answer, err = w.Ask(t.Context(), "c", restart); items(t, mustAsk(t, answer, err)) != `"001" "005" "009"` {
			t.Errorf("in the form of 4.13: %s", answer)
		}
	})
}

func TestMaskedUpload_ReachesOnlyTestudoNodes(t *testing.T) {
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w.join("w3", plain, nil)
		w.register("wazuh.manager", "update_ossec_conf", func(context.Context, *Call, struct{}) (result.Result, error) {
			return result.NewPlain(map[string]string{"message": "stored"})
		})
		for conf, refused := range map[string]bool{"<api_key>***</api_key>": plain, "<!-- *** -->": false} {
			answer, err := w.Ask(t.Context(), "c", ask{"wazuh.manager.update_ossec_conf", `{"node_id": "w3", "new_conf": "` + conf + `"}`, DistributedMaster, ""}.JSON())
			if text := string(mustAsk(t, answer, err)); strings.Contains(text, "write the credentials") != refused {
				t.Errorf("%s: %s", conf, text)
			}
		}
	})
}

func TestSecrets(t *testing.T) {
	const key = "SECRET6789abcdefGHIJKLMNOPQRSTUV"
	forBothPeers(t, func(t *testing.T, plain bool) {
		w := newWorld(t, nil)
		w.join("w3", plain, nil)
		w.register("wazuh.manager", "read_ossec_conf", func(context.Context, *Call, struct{}) (result.Result, error) {
			return result.NewPlain(map[string]string{
				"key": key, "authd.pass": `SECRET"SECRET`, "client_cert_password": "SECRET", "name": "visible",
				"message": "<!-- <key>\n  " + key + "</key> --><haproxy_password>SECRET \"<$SECRET</haproxy_password>visible<haproxy_password>SECRET",
			})
		})
		for _, node := range []string{"m3", "w3"} {
			for permitted, secrets := range map[string]int{node: 8, "other": 0} {
				answer, err := w.Ask(t.Context(), "c", ask{
					"wazuh.manager.read_ossec_conf", `{"node_id": "` + node + `"}`, DistributedMaster,
					`, "rbac_permissions": {"rbac_mode": "black", "cluster:update_config": {"node:id:*": "deny", "node:id:` + permitted + `": "allow"}}`,
				}.JSON())
				text := string(mustAsk(t, answer, err))
				if code(t, answer) != 0 || strings.Count(text, "SECRET") != secrets || strings.Count(text, "visible") != 2 {
					t.Errorf("%s, for a user who may change %s: %s", node, permitted, text)
				}
			}
		}
	})
}
