// Command keys prints, as JSON, the broker's settings and flags.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/kaas-rs/kaas/kaas-broker/config"
)

func main() {
	var brokerKeys []object
	keys, foreign := config.DescribeAll()
	for _, key := range keys {
		o := setting(key.Definition)
		o["Served"], o["Dynamic"], o["Flag"], o["Variables"], o["Refusal"] = key.Served, key.Running, key.Flag, key.Variables, key.Refusal
		brokerKeys = append(brokerKeys, o)
	}
	err := json.NewEncoder(os.Stdout).Encode(object{
		"BrokerKeys": brokerKeys, "ForeignKeys": foreign, "Command": object{"Flags": flags(config.BrokerFlags())},
	})
	if err != nil {
		log.Fatal(err)
	}
}
