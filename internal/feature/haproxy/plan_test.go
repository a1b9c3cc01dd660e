package haproxy

import (
	"fmt"
	"testing"
	"time"

	"testudo/internal/installation/config"
)

func TestPlanServers(t *testing.T) {
	set := config.DefaultHAProxy()
	set.Excluded = []string{"x"}
	for _, tt := range []struct {
		name   string
		nodes  []Node
		server Server
		want   string
	}{
		{"same", []Node{{"a", "2001:db8::1"}}, Server{Name: "a", Address: "[2001:DB8:0::1]"}, "{[] []}"},
		{"new address", []Node{{"a", "h2"}}, Server{Name: "a", Address: "h1", State: "UP"}, "{[a] [{a h2}]}"},
		{"down, but in the cluster", []Node{{"a", "h"}}, Server{Name: "a", Address: "h", State: "DOWN", lasted: 9 * time.Hour}, "{[] []}"},
		{"lost, but up", []Node{{"b", "h"}}, Server{Name: "a", State: "UP", lasted: 9 * time.Hour}, "{[] [{b h}]}"},
		{"lost, just reloaded", nil, Server{Name: "a", State: "UP 1/3", lasted: 9 * time.Hour}, "{[] []}"},
		{"lost recently", nil, Server{Name: "a", State: "DOWN", lasted: 4*time.Hour - time.Second}, "{[] []}"},
		{"lost long ago", nil, Server{Name: "a", State: "DOWN", lasted: 4 * time.Hour}, "{[a] []}"},
		{"name doesn't resolve", nil, Server{Name: "a", State: "MAINT (resolution)", lasted: 4 * time.Hour}, "{[a] []}"},
		{"excluded", nil, Server{Name: "x", State: "UP"}, "{[x] []}"},
	} {
		if got := fmt.Sprint(planServers(tt.nodes, []Server{tt.server}, set)); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestPlanMoves(t *testing.T) {
	for _, tt := range []struct {
		connections, weights []int // weight 0 stands for a server that takes no agents
		want                 string
	}{
		{nil, nil, "map[]"},
		{[]int{0, 0}, []int{1, 1}, "map[]"},
		{[]int{1, 1, 0}, []int{1, 1, 1}, "map[]"},
		{[]int{2, 0}, []int{1, 1}, "map[0:1]"},
		{[]int{2, 0, 0}, []int{1, 1, 1}, "map[0:2]"},
		{[]int{110, 90}, []int{1, 1}, "map[]"},
		{[]int{111, 89}, []int{1, 1}, "map[0:11]"},
		{[]int{105, 105, 105, 85}, []int{1, 1, 1, 1}, "map[0:5 1:5 2:5]"},
		{[]int{100, 0}, []int{1, 0}, "map[]"},
		{[]int{200, 100}, []int{2, 1}, "map[]"},
		{[]int{150, 150}, []int{2, 1}, "map[1:50]"},
	} {
		servers := make([]Server, len(tt.connections))
		for i, n := range tt.connections {
			servers[i] = Server{Name: fmt.Sprint(i), State: "UP", Connections: n, weight: tt.weights[i]}
		}
		if got := fmt.Sprint(planMoves(servers, 0.1)); got != tt.want {
			t.Errorf("%v with weights %v: got %s, want %s", tt.connections, tt.weights, got, tt.want)
		}
	}
}

func TestPlanMigration(t *testing.T) {
	up := func(name string, connections int) Server {
		return Server{Name: name, State: "UP", Connections: connections, weight: 1}
	}
	agents := map[string][]string{"a": {"1", "2", "3", "4"}, "b": {"5", "6"}}
	for _, tt := range []struct {
		name          string
		before, after []Server
		want          string
	}{
		{"new server", []Server{up("a", 4), up("b", 2)}, []Server{up("a", 0), up("b", 0), up("c", 0)}, "[{b  [5 6]} {a b [1 2]} {  [3 4]}]"},
		{"new server is down", []Server{up("a", 4)}, []Server{up("a", 0), {Name: "c", State: "DOWN"}}, "[{  [1 2 3 4]}]"},
		{"removed server", []Server{up("a", 4), up("b", 2)}, []Server{up("a", 0)}, "[{  [1 2 3 4 5 6]}]"},
		{"agents that bypass HAProxy", []Server{up("a", 0), up("b", 2)}, []Server{up("b", 0)}, "[{b  [5 6]}]"},
	} {
		if got := fmt.Sprint(planMigration(tt.before, tt.after, agents, "a", 0.1)); got != tt.want {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestChange_RemovesFormerNodesAtOnce(t *testing.T) {
	var ch change
	servers := []Server{{Name: "left"}, {Name: "back"}, {Name: "absent"}}
	ch.removeFormer([]Node{{Name: "back"}}, servers, map[string]bool{"left": true, "back": true})
	if got := fmt.Sprint(ch.remove); got != "[left]" {
		t.Errorf("removed %s", got)
	}
}
