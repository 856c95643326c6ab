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
//	cluster.MoveLeader("orders", 0, cluster.Broker(2))
//
// # Groups and compaction
//
// [Broker.WaitForGroup] waits for the end of a rebalance, and [Broker.Compact] compacts a topic at once.
//
// # TLS, users and ACLs
//
// With the option [TLS] clients need [Broker.TLSConfig], with [Authentication] a password, and with
// [Authorization] also ACLs. All work for a broker and for a cluster:
//
//	broker := brokertest.Start(t, brokertest.Authorization())
//	broker.CreateUser("ada", "secret")
//	broker.Allow("ada", brokertest.Topic("orders"), brokertest.Read, brokertest.Write)
//
// # Fault injection
//
// [Broker.Intercept] makes the next requests of an API fail, wait or lose their connection, so that
// retries and timeouts of the code under test run for real. [Broker.InterceptFunc] chooses them by
// their content. [Broker.HookFiles] does the same to the broker's file operations: a full disk
// ([FullDisk]), a failing sync. [Broker.Stop] and [Broker.Start] let a client live through a restart;
// records and topics are still there afterwards.
//
// # Life cycle
//
// Start returns when the broker is ready. The broker stops when the test ends, and its log is
// printed if the test has failed. All methods may be called concurrently, except Stop, Kill, Start
// and Restart of one broker. [StartShared] starts a broker in TestMain, for all tests of a package.
//
// It works wherever Go does, Windows and macOS included.
package brokertest
