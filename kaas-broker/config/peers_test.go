package config_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func TestNodeOfACluster(t *testing.T) {
	for name, test := range map[string]struct {
		args, environ []string
		want          config.Peers
	}{
		"flag alone":       {[]string{"--node-id", "7"}, nil, config.Peers{Host: "127.0.0.1", Port: 9094, MayMove: true}},
		"variable":         {nil, []string{"KAAS_CLUSTER_NODE_ID=7"}, config.Peers{Host: "127.0.0.1", Port: 9094, MayMove: true}},
		"advertised host":  {[]string{"--node-id", "7", "--advertised-listeners", "PLAINTEXT://host7:9092"}, nil, config.Peers{Host: "host7", Port: 9094, MayMove: true}},
		"port for peers":   {[]string{"--node-id", "7", "--peer-listener", "9194"}, nil, config.Peers{Host: "127.0.0.1", Port: 9194}},
		"another network":  {[]string{"--node-id", "7", "--peer-listener", "storage7:9194"}, nil, config.Peers{Host: "storage7", Port: 9194}},
		"IPv6":             {[]string{"--node-id", "7", "--peer-listener", "[fd00::7]:9194"}, nil, config.Peers{Host: "fd00::7", Port: 9194}},
		"Kafka's, as well": {[]string{"--node-id", "7", "--override", "node.id=7"}, nil, config.Peers{Host: "127.0.0.1", Port: 9094, MayMove: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c := load(t, append([]string{"--data-dir", "/d"}, test.args...), test.environ, "")
			if c.Mode != config.ModeCluster || c.BrokerID != 7 || c.Peers != test.want {
				t.Errorf("%s mode, node %d, peers %+v", c.Mode, c.BrokerID, c.Peers)
			}
		})
	}
	if c := load(t, []string{"--data-dir", "/d"}, nil, "node.id=7"); c.Mode != config.ModeSingle || c.Peers != (config.Peers{}) {
		t.Errorf("node.id in Kafka's file starts a cluster: %s mode, peers %+v", c.Mode, c.Peers)
	}
}

func TestRefusedNodes(t *testing.T) {
	for name, test := range map[string]struct {
		args []string
		want string
	}{
		"no number":             {[]string{"--data-dir", "/d", "--node-id", "two"}, "--node-id: Invalid value two"},
		"no number, with peers": {[]string{"--data-dir", "/d", "--node-id", "two", "--peer-listener", "9094"}, "1 problem in"},
		"nothing":               {[]string{"--data-dir", "/d", "--node-id", ""}, "--node-id: Invalid value"},
		"negative":              {[]string{"--data-dir", "/d", "--node-id", "-2"}, "must be 0 or higher, and another one for each broker"},
		"minus one":             {[]string{"--data-dir", "/d", "--node-id", "-1"}, "must be 0 or higher, and another one for each broker"},
		"too large":             {[]string{"--data-dir", "/d", "--node-id", "2147483648"}, "--node-id: Invalid value 2147483648"},
		"no directory":          {[]string{"--node-id", "2"}, "--data-dir DIR"},
		"another one for Kafka": {[]string{"--data-dir", "/d", "--node-id", "2", "--override", "node.id=3"}, "node.id is 3 and --node-id is 2"},
		"peers of nobody":       {[]string{"--data-dir", "/d", "--peer-listener", "9094"}, "set --node-id, too"},
		"all addresses":         {[]string{"--data-dir", "/d", "--node-id", "2", "--peer-listener", "0.0.0.0:9094"}, "with a host that the other brokers can reach"},
		"no port":               {[]string{"--data-dir", "/d", "--node-id", "2", "--peer-listener", "host2"}, "must be HOST:PORT or PORT"},
		"port too large":        {[]string{"--data-dir", "/d", "--node-id", "2", "--peer-listener", "host2:65536"}, "must be HOST:PORT or PORT"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := config.Load(input(test.args, nil, ""))
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v", err)
			}
		})
	}
}
