package live

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// useKafkaTools lets Apache Kafka's tools authenticate with the Secrets of bob and cy, and create a
// user beside those of the operator.
func (n *namespace) useKafkaTools() {
	if os.Getenv("KAFKA_HOME") == "" {
		n.t.Skip("KAFKA_HOME is not set: `make test SUITE=kubernetes` installs Apache Kafka's tools")
	}
	bob, cy := n.credentialsOf("bob"), n.credentialsOf("cy")
	stores := fmt.Appendf(nil, "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=%s\n"+
		"ssl.keystore.type=PKCS12\nssl.keystore.location=%s\nssl.keystore.password=%s\n",
		n.tempFile(cy["ssl.truststore.crt"]), n.tempFile(cy["user.p12"]), cy["user.password"])
	for _, client := range []struct {
		user       string
		properties []byte
	}{{"bob", bob["client.properties"]}, {"cy", cy["client.properties"]}, {"cy", stores}} {
		topics := n.kafkaTool("org.apache.kafka.tools.TopicCommand", "--list", "--command-config", n.tempFile(client.properties),
			"--bootstrap-server", string(n.credentialsOf(client.user)["bootstrap.servers"]))
		if strings.TrimSpace(topics) != client.user {
			n.t.Errorf("%s sees the topics %q", client.user, topics)
		}
	}

	n.kafkaTool("kafka.admin.ConfigCommand", "--bootstrap-server", n.bootstrap(), "--alter",
		"--entity-type", "users", "--entity-name", "dee", "--add-config", "SCRAM-SHA-256=[password=pencil]")
	n.kafkaTool("kafka.admin.AclCommand", "--bootstrap-server", n.bootstrap(), "--add",
		"--allow-principal", "User:dee", "--producer", "--topic", "dee")
	dee := n.credentialsOf("bob")
	dee["username"], dee["password"] = []byte("dee"), []byte("pencil")
	if err := dee.produce("dee"); err != nil {
		n.t.Errorf("the user of kafka-configs.sh: %v", err)
	}
}

func (n *namespace) kafkaTool(class string, arguments ...string) string {
	n.t.Helper()
	out, err := n.run("", "java", javaArguments(class, arguments...)...)
	if err != nil {
		n.t.Fatalf("%v\n%s", err, out)
	}
	return out
}

func javaArguments(class string, arguments ...string) []string {
	// The JVM would print its own warnings among the tool's output.
	java := []string{"-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xlog:disable", "-cp", filepath.Join(os.Getenv("KAFKA_HOME"), "libs", "*"), class}
	return append(java, arguments...)
}

func (n *namespace) tempFile(content []byte) string {
	n.t.Helper()
	path := filepath.Join(n.t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		n.t.Fatal(err)
	}
	return path
}
