package config_test

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

type files map[string]string

// inImage is a container with variables, one a line, and mounted files.
func inImage(variables string, mounted files) config.Input {
	in := input(nil, strings.Split(variables, "\n"), "")
	in.KafkaImage, in.Container = true, true
	in.ReadFile = func(path string) ([]byte, error) {
		if content, found := mounted[path]; found {
			return []byte(content), nil
		}
		return nil, &fs.PathError{Op: "open", Path: path, Err: fs.ErrNotExist}
	}
	return in
}

func loadImage(t *testing.T, variables string, mounted files) *config.Config {
	t.Helper()
	c, err := config.Load(inImage(variables, mounted))
	if err != nil {
		t.Fatalf("%s\n%v", variables, err)
	}
	return c
}

func volumeAt(path string) files {
	return files{"/proc/self/mountinfo": "20 1 0:1 / / rw - overlay overlay rw\n21 20 8:1 /volumes/data " + path + " rw - ext4 /dev/sda1 rw\n"}
}

func TestDefaultsOfTheImages(t *testing.T) {
	const (
		derived = "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092"
		bound   = "PLAINTEXT=0.0.0.0:29092 PLAINTEXT as localhost:29092"
		usual   = "PLAINTEXT=:9092 PLAINTEXT as machine:9092"
	)
	for _, test := range []struct {
		name, variables    string
		mounted            files
		dataDir, listeners string
	}{
		{"no settings", "KAFKA_HEAP_OPTS=-Xmx1g", nil, "/var/lib/kafka/data", "PLAINTEXT=:9092 PLAINTEXT as localhost:9092"},
		{"no settings, a volume", "", volumeAt("/tmp/kraft-combined-logs"), "/tmp/kraft-combined-logs", "PLAINTEXT=:9092 PLAINTEXT as localhost:9092"},
		{"settings of kaas only", "KAAS_NUM_PARTITIONS=3\nCLUSTER_ID=x", nil, "/var/lib/kafka/data", "PLAINTEXT=127.0.0.1:9092 PLAINTEXT as 127.0.0.1:9092"},
		{"memory on request", "KAAS_MEMORY_MAX_BYTES=64MiB", nil, "", "PLAINTEXT=127.0.0.1:9092 PLAINTEXT as 127.0.0.1:9092"},
		{"listeners from the advertised ones", derived, nil, "/var/lib/kafka/data", bound},
		{"a stray variable of Bitnami", derived + "\nKAFKA_CFG_NUM_PARTITIONS=3\nALLOW_PLAINTEXT_LISTENER=yes", nil, "/var/lib/kafka/data", bound},
		{"a volume at Apache's default", derived, volumeAt("/tmp/kafka-logs"), "/tmp/kafka-logs", bound},
		{"a directory by name", derived + "\nKAFKA_LOG_DIRS=/data", volumeAt("/tmp/kafka-logs"), "/data", bound},
		{"KAAS_ wins", derived + "\nKAFKA_LOG_DIRS=/data\nKAAS_DATA_DIR=/own", nil, "/own", bound},
		{"Bitnami with ZooKeeper", "KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper:2181\nALLOW_PLAINTEXT_LISTENER=yes", nil, "/bitnami/kafka/data", usual},
		{"Bitnami's older names", "KAFKA_ZOOKEEPER_CONNECT=zookeeper:2181", volumeAt("/bitnami"), "/bitnami/kafka/data", usual},
		{"Bitnami binds 9092", "KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092", nil, "/bitnami/kafka/data", "PLAINTEXT=:9092 PLAINTEXT as localhost:29092"},
		{"no advertised host", "KAFKA_CFG_LISTENERS=PLAINTEXT://:9092,CONTROLLER://:9093\nKAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://:9092", nil, "/bitnami/kafka/data", usual},
		{"a mounted file", "KAFKA_LOG_DIRS=/variable", files{"/mnt/shared/config/server.properties": "log.dirs=/file\nlisteners=PLAINTEXT://h:1"}, "/variable", "PLAINTEXT=h:1 PLAINTEXT as h:1"},
		{"a file mounted for Bitnami", "", files{"/bitnami/kafka/config/server.properties": "num.partitions=3"}, "/bitnami/kafka/data", usual},
	} {
		c := loadImage(t, test.variables, test.mounted)
		if got := describe(c.Listeners); c.DataDir != test.dataDir || got != test.listeners || c.ClusterID != "" {
			t.Errorf("%s: data in %q, listeners %s, cluster %q", test.name, c.DataDir, got, c.ClusterID)
		}
	}
}

func TestVariablesThatAreSkipped(t *testing.T) {
	c := loadImage(t, `KAFKA_NODE_ID=3
CLUSTER_ID=q1Sh-9_ISia_zwGINzRvyQ==
KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092
KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM=
KAFKA_HEAP_OPTS=-Xmx1g
KAFKA_OPTS=-Djava.security.auth.login.config=/missing
KAFKA_SECURITY_PROTOCOL=plaintext
KAFKA_JMX_PORT=9101
KAFKA_JMX_HOSTNAME=localhost
KAFKA_LOG4J_LOGGERS=kafka.authorizer.logger=INFO
KAFKA_TOOLS_LOG4J_LOGLEVEL=ERROR
KAFKA_PORT=tcp://10.0.0.1:9092
KAFKA_SSL_SERVICE_HOST=10.0.0.1
KAFKA_SSL_PORT_9093_TCP_ADDR=10.0.0.1`, nil)
	if c.Mode != config.ModeSingle || c.BrokerID != 3 || c.ClusterID != "q1Sh-9_ISia_zwGINzRvyQ" || !c.Health.MayMove || len(c.Warnings) != 0 {
		t.Errorf("%+v", c)
	}
	c = loadImage(t, "KAFKA_CREATE_TOPICS=a:1:1\nKAFKA_CONFLUENT_METRICS_REPORTER_SASL_MECHANISM=PLAIN\nKAFKA_ZOOKEEPER_PASSWORD=x\nKAFKA_REST_SSL_CLIENT_AUTH=x", nil)
	if warnings := fmt.Sprint(c.Warnings); strings.Count(warnings, "is ignored") != 4 {
		t.Error(warnings)
	}
}

func TestSecurityVariablesThatNoListenerUses(t *testing.T) {
	c := loadImage(t, "KAFKA_CLIENT_USERS=ada\nKAFKA_SSL_KEYSTORE_FILENAME=k.jks", nil)
	for _, want := range []string{"KAFKA_CLIENT_USERS has no effect: no listener has SASL", "KAFKA_SSL_KEYSTORE_FILENAME has no effect: no listener has TLS"} {
		if warnings := fmt.Sprint(c.Warnings); !strings.Contains(warnings, want) {
			t.Errorf("%s\nwant %s", warnings, want)
		}
	}
}

func TestVariablesOutsideOfTheImage(t *testing.T) {
	c := load(t, nil, []string{"KAFKA_LOG_DIRS=/data", "KAFKA_CFG_SSL_CLIENT_AUTH=required", "KAFKA_SASL_SECRET=x", "KAFKA_HOME=/opt", "KAFKA_BOOTSTRAP_SERVERS=h:1"}, "")
	warnings := fmt.Sprint(c.Warnings)
	if c.Mode != config.ModeDev || len(c.Warnings) != 3 || !strings.Contains(warnings, "set KAAS_LOG_DIRS") || !strings.Contains(warnings, "set KAAS_SSL_CLIENT_AUTH") {
		t.Errorf("mode %s, warnings %s", c.Mode, warnings)
	}
}

func TestStoresOfTheImages(t *testing.T) {
	const certs = "/opt/bitnami/kafka/config/certs/kafka."
	mounted := files{
		"/etc/kafka/secrets/store": "\ufeffstore-pw\r\n", "/etc/kafka/secrets/key": "key-pw\n", "/run/secrets/pw": "bitnami-pw\n",
		certs + "keystore.jks": "", certs + "truststore.jks": "", certs + "keystore.pem": "", certs + "truststore.pem": "",
	}
	for variables, want := range map[string]string{
		"KAFKA_ADVERTISED_LISTENERS=SSL://h:1\nKAFKA_SSL_KEYSTORE_FILENAME=k.jks\nKAFKA_SSL_KEYSTORE_LOCATION=/unused\nKAFKA_SSL_KEYSTORE_CREDENTIALS=store\n" +
			"KAFKA_SSL_KEY_CREDENTIALS=key\nKAFKA_SSL_TRUSTSTORE_FILENAME=t.jks\nKAFKA_SSL_TRUSTSTORE_CREDENTIALS=store\nKAFKA_SSL_CLIENT_AUTH=required": "/etc/kafka/secrets/k.jks /etc/kafka/secrets/t.jks required store-pw key-pw store-pw",
		"KAFKA_CFG_LISTENERS=SSL://:1\nKAFKA_CERTIFICATE_PASSWORD_FILE=/run/secrets/pw":                                                      certs + "keystore.jks " + certs + "truststore.jks required bitnami-pw bitnami-pw bitnami-pw",
		"KAFKA_LISTENERS=SSL://:1\nKAFKA_CFG_SSL_KEYSTORE_LOCATION=/k.jks":                                                                   "/k.jks " + certs + "truststore.jks required   ",
		"KAFKA_CFG_LISTENERS=SSL://:1\nKAFKA_TLS_TYPE=pem\nKAFKA_TLS_CLIENT_AUTH=none":                                                       certs + "keystore.key  none   ",
		"KAFKA_CFG_LISTENERS=SASL_SSL://:1\nKAFKA_TLS_TYPE=PEM\nKAFKA_TLS_SASL_SSL_CLIENT_AUTH=requested\nKAFKA_TLS_TRUSTSTORE_FILE=/ca.pem": certs + "keystore.key /ca.pem requested   ",
	} {
		c := loadImage(t, variables, mounted)
		tls := c.Listeners[0].TLS
		got := []string{tls.KeyFile, tls.ClientCAFile, string(tls.ClientAuth)}
		for _, key := range []string{"ssl.keystore.password", "ssl.key.password", "ssl.truststore.password"} {
			value, _ := c.Values.Lookup(key)
			got = append(got, value.Text())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s\ngot  %q\nwant %q", variables, got, want)
		}
	}
}

func TestUsersOfTheImages(t *testing.T) {
	const apache = "KAFKA_ADVERTISED_LISTENERS=SASL_PLAINTEXT://h:1\nKAFKA_SASL_ENABLED_MECHANISMS=PLAIN\nKAFKA_OPTS=-Xss1m -Djava.security.auth.login.config="
	const bitnami = "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1\nKAFKA_CFG_SASL_ENABLED_MECHANISMS=SCRAM-SHA-256\n"
	all := "KafkaServer {\r\n" + plainModule + "\r\n debug=true user_ada=\"a\";\r\n};\r\n"
	mounted := files{"/all": "\ufeff" + all, "/own": all + "sasl_plaintext.KafkaServer {" + plainModule + `user_bob="b"; };`}
	for variables, want := range map[string]string{
		apache + "/all": "PLAIN:ada=a",
		apache + "/own": "PLAIN:bob=b",
		apache + "/all\nKAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG=" + plainModule + `\ user_eve="e";`: "PLAIN:eve=e",
		bitnami:                              "",
		bitnami + "KAFKA_CLIENT_PASSWORDS=p": "SCRAM-SHA-256:user=p",
		bitnami + "KAFKA_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT\nKAFKA_INTER_BROKER_USER=b\nKAFKA_INTER_BROKER_PASSWORD=p,q": "SCRAM-SHA-256:b=p,q",
	} {
		got := ""
		for mechanism, users := range loadImage(t, variables, mounted).Listeners[0].SASL.Users {
			for user, password := range users {
				got += mechanism + ":" + user + "=" + string(password)
			}
		}
		if got != want {
			t.Errorf("%s\ngot %q, want %q", variables, got, want)
		}
	}
}

func TestVariablesThatStopTheImage(t *testing.T) {
	const sasl, ssl = "KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:1\n", "KAFKA_ADVERTISED_LISTENERS=SSL://h:1\n"
	mounted := files{"/jaas.conf": "KafkaServer {" + plainModule + `user_ada="${ada.password}"; };`}
	for variables, want := range map[string]string{
		"KAFKA_CONTROLLER_QUORUM_VOTERS=1@a:9093,2@b:9093,3@c:9093":         "names 3 nodes",
		"KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=a:9093,b:9093,c:9093":    "bootstrap.servers names 3 nodes",
		"KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS=a:9093,b:9093":       "bootstrap.servers names 2 nodes",
		"KAFKA_NUM_PARTITIONS=many":                                         "variable KAFKA_NUM_PARTITIONS: Invalid value many",
		"KAFKA_NUM_PARTITIONS=1\nKAFKA_CFG_NUM_PARTITIONS=2":                "contradicting settings",
		"KAFKA_TLS_INTER_BROKER_AUTH=secret":                                "looks like a security setting",
		"KAFKA_SECURITY_PROTOCOL=SASL_SSL":                                  `no listener has "SASL_SSL"`,
		sasl + "KAFKA_CFG_SASL_MECHANISM=GSSAPI":                            `no listener has "GSSAPI"`,
		"KAFKA_TLS_CLIENT_AUTH=yes":                                         "Invalid value yes",
		ssl + "KAFKA_TLS_TYPE=P12":                                          "use JKS or PEM",
		ssl + "KAFKA_SSL_KEYSTORE_CREDENTIALS=missing":                      "variable KAFKA_SSL_KEYSTORE_CREDENTIALS: open /etc/kafka/secrets/missing",
		sasl + "KAFKA_CLIENT_USERS=a,b\nKAFKA_CLIENT_PASSWORDS=secret":      "has 2 users, and KAFKA_CLIENT_PASSWORDS has 1",
		sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=/jaas.conf":    "refers to a Java system property",
		sasl + "KAFKA_OPTS=-Djava.security.auth.login.config=/missing.conf": "variable KAFKA_OPTS: kaas.sasl.jaas.file: open /missing.conf",
	} {
		if _, err := config.Load(inImage(variables, mounted)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret ") {
			t.Errorf("%s\n%v\nwant %s", variables, err, want)
		}
	}
}
