// Command probe prints, as JSON, the settings, commands, APIs and metrics of the broker that it is
// compiled with. The types that read it are in ../../probe.go.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	broker "github.com/kaas-rs/kaas/kaas-broker"
	"github.com/kaas-rs/kaas/kaas-broker/config"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/groupconfig"
	"github.com/kaas-rs/kaas/kaas-broker/internal/settings/topicconfig"
)

func main() {
	var topicKeys, groupKeys []object
	for _, key := range topicconfig.Keys() {
		o := setting(key.Definition)
		o["Broker"] = key.Broker
		topicKeys = append(topicKeys, o)
	}
	for _, key := range groupconfig.Keys() {
		o := setting(key.Definition)
		o["Broker"] = key.Broker
		groupKeys = append(groupKeys, o)
	}
	apis, err := askBroker()
	if err != nil {
		log.Fatal(err)
	}
	err = json.NewEncoder(os.Stdout).Encode(object{
		"TopicKeys": topicKeys, "GroupKeys": groupKeys,
		"Command": command(cli.NewCommand()), "APIs": apis, "Metrics": instruments,
	})
	if err != nil {
		log.Fatal(err)
	}
}

func command(c *cobra.Command) object {
	var verbs []object
	for _, verb := range c.Commands() {
		if !verb.Hidden {
			verbs = append(verbs, command(verb))
		}
	}
	_, arguments, _ := strings.Cut(c.Use, " ")
	return object{
		"Name": c.CommandPath(), "Arguments": arguments, "Short": c.Short, "Long": c.Long, "Example": c.Example,
		"Flags": flags(c.LocalFlags()), "Commands": verbs,
	}
}

// askBroker runs a broker in memory, which creates all instruments, and asks it for its APIs.
func askBroker() ([]object, error) {
	c, err := config.Load(config.Input{Args: []string{"--listeners", "PLAINTEXT://127.0.0.1:0", "--health-addr", "off"}})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	b, err := broker.Open(ctx, broker.Options{Config: c, MeterProvider: provider{}})
	if err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() { ended <- b.Run(ctx) }()
	client, err := kgo.NewClient(kgo.SeedBrokers(b.Addr("PLAINTEXT").String()), kgo.RequestTimeoutOverhead(time.Minute))
	if err != nil {
		return nil, err
	}
	request := kmsg.NewPtrApiVersionsRequest()
	request.Version, request.ClientSoftwareName, request.ClientSoftwareVersion = 3, "reference", "1"
	response, err := request.RequestWith(ctx, client)
	client.Close()
	cancel()
	<-ended
	if err != nil || len(response.ApiKeys) == 0 {
		return nil, cmp.Or(err, errors.New("ApiVersions lists no API"))
	}
	var apis []object
	for key := range int16(kmsg.MaxKey + 1) {
		api := object{"Key": key, "Name": kmsg.NameForKey(key)}
		for _, served := range response.ApiKeys {
			if served.ApiKey == key {
				api["Served"], api["Min"], api["Max"] = true, served.MinVersion, served.MaxVersion
			}
		}
		if kmsg.RequestForKey(key) != nil {
			apis = append(apis, api)
		}
	}
	return apis, nil
}
