package cli_test

import (
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/clitest"
)

func TestProduceStopsAtAnInvalidLineOfJSON(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create t -c max.message.bytes=1000", 0)
	cases := [][2]string{
		{`{`, "jq -c"},
		{`[]`, "unexpected array in the line"},
		{`null`, "value is missing"},
		{`{"key":"k"}`, "value is missing"},
		{`{"kye":"k","value":""}`, `unknown field "kye"`},
		{`{"value":{"a":1}}`, "tojson"},
		{`{"value":""}{"value":""}`, "text follows"},
		{`{"value":"a","valueBase64":"YQ=="}`, "exclude each other"},
		{`{"valueBase64":"?"}`, "valueBase64: illegal"},
		{"{\"value\":\"\xe9\"}", "not UTF-8"},
		{`{"value":"\udc80"}`, "unpaired surrogate"},
		{`{"value":"\ud83dx"}`, "unpaired surrogate"},
		{`{"value":"","headers":[{"key":"h","valueBase64":1}]}`, "unexpected number in headers.0.valueBase64"},
		{`{"value":"","timestamp":1.5}`, "milliseconds since 1970"},
		{`{"value":"","timestamp":"today"}`, "milliseconds since 1970"},
		{`{"value":"","headers":[{"value":""}]}`, "header 1: key is missing"},
		{`{"value":"` + strings.Repeat("x", 1000) + `"}`, "max.message.bytes"},
	}
	for _, tc := range cases {
		sh.Stdin = "{\"value\":\"before\"}\r\n\r\n" + tc[0] + "\n{\"value\":\"after\"}"
		sh.Expect("produce -t t --input json", 1, "line 3: ", tc[1], "; 1 record written")
	}
	expectValues(t, sh, "-e", strings.TrimSpace(strings.Repeat("before ", len(cases))))

	sh.Expect("topics create table -c cleanup.policy=compact", 0)
	sh.Expect(`produce -t table --input json {"key":"k","value":""} {"value":""}`, 1, "line 2: it has no key", "; 1 record written")
}

func TestProduceJSONWithFlags(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create t -p 2", 0)
	const header = `{"key":"�","keyBase64":"/w==","value":null}`
	sh.Expect(`produce -t t -p 1 -H try=2 --input json {"partition":9,"timestamp":0,"value":"","headers":[`+header+`]}`, 0)
	sh.Expect("consume -t t -e -o json", 0, `"partition":1,"offset":0,"timestamp":0,"key":null,"value":"","headers":[`+header+`,{"key":"try","value":"2"}]`)
}

func TestProduceJSONUnescapesText(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t, brokertest.Start(t).Addr())
	sh.Expect("topics create t -p 1", 0)
	sh.Stdin = `{ "Key" : "\ufffd" , "value" : "\ud83d\ude80\"\n" }`
	sh.Expect("produce -t t --input json", 0)
	sh.Expect("consume -t t -e -o json", 0, `"key":"�","value":"🚀\"\n"`)
}
