// Package brokertest runs a Kafka-compatible broker inside a Go test: no Docker, no Java, no
// fixture to clean up.
//
//	func TestOrders(t *testing.T) {
//		broker := brokertest.Start(t)
//		broker.CreateTopic("orders", 3, nil)
//		client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap()...))
//		…
//	}
//
// It is the broker that `kaas` runs, with the same log engine, over a file system in memory: any
// Kafka client can connect, and idempotent producers, consumer groups, transactions and
// `read_committed` consumers behave as they do in production. Topics are also created when a client
// asks for one that does not exist, as Kafka does by default. A new group rebalances as soon as its
// first member joins; set group.initial.rebalance.delay.ms to wait for others, as Kafka does for
// three seconds.
//
// # Clusters
//
// [StartCluster] runs several brokers on one file system. [Broker.Kill] is a crash, after which
// other brokers take the partitions over:
//
//	cluster := brokertest.StartCluster(t, 3)
//	cluster.CreateTopic("orders", 3, nil)
//	cluster.Leader("orders", 0).Kill()
//	cluster.Controller().Restart()
//
// # Users and ACLs
//
// With the option [Authentication] clients need a password, and with [Authorization] also ACLs.
// Both work for a broker and for a cluster:
//
//	broker := brokertest.Start(t, brokertest.Authorization())
//	broker.CreateUser("ada", "secret")
//	broker.Allow("ada", brokertest.Topic("orders"), brokertest.Read, brokertest.Write)
//
// # Fault injection
//
// [Broker.Intercept] makes the next requests of an API fail, wait or lose their connection, so that
// retries and timeouts of the code under test run for real. [Broker.HookFiles] does the same to the
// broker's file operations: a full disk ([FullDisk]), a failing sync. [Broker.Stop] and
// [Broker.Start] let a client live through a restart; records and topics are still there
// afterwards.
//
// # Life cycle
//
// Start returns when the broker is ready. The broker stops when the test ends, and its log is
// printed if the test has failed. All methods may be called concurrently, except Stop, Kill, Start
// and Restart of one broker.
//
// It works wherever Go does, Windows and macOS included.
package brokertest
