package readme

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/testtier"
	"github.com/kaas-rs/kaas/kaas-broker/tests/harness"
)

// examplesFile is what a reader adds to the Go blocks of the README. It takes the output that a
// comment there promises, and the blocks.
const examplesFile = `package shop

import (
	"context"
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kaas-rs/kaas/kaas-broker/brokertest"
	"github.com/kaas-rs/kaas/kaas-storage"
	"github.com/kaas-rs/kaas/kaas-storage/vfs"
)

func Example() {
	disk, err := vfs.OS(".")
	if err == nil {
		err = sell(context.Background(), disk)
	}
	if err != nil {
		fmt.Println(err)
	}
	// Output: %s
}

%s`

func TestGoExamplesOfReadme(t *testing.T) {
	t.Parallel()
	harness.NeedKaas(t)
	text, err := os.ReadFile(filepath.Join(harness.Root(t), "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	var code string
	for _, block := range regexp.MustCompile("(?s)```go\n(.*?)```").FindAllSubmatch(text, -1) {
		code += string(block[1])
	}
	promised := regexp.MustCompile(`// prints "(.*)"`).FindStringSubmatch(code)
	if promised == nil {
		t.Fatal("no example says what it prints")
	}
	file := filepath.Join(t.TempDir(), "shop_test.go")
	if err := os.WriteFile(file, fmt.Appendf(nil, examplesFile, promised[1], code), 0o600); err != nil {
		t.Fatal(err)
	}
	command := harness.Command{Program: "go", Arguments: []string{"test", "-v", file}, Timeout: 15 * time.Minute}
	if testtier.Long() { // outside of the workspace, the broker is compiled once more
		const script = `go mod init example.com/shop && "$0"/scripts/use-checkout.sh && go test -v`
		command.Program, command.Arguments, command.Dir = "sh", []string{"-c", script, harness.Root(t)}, filepath.Dir(file)
	}
	output := command.Run(t)
	for _, name := range []string{"Example", "TestOrders"} {
		if !strings.Contains(output, "--- PASS: "+name) {
			t.Errorf("%s has not passed:\n%s", name, output)
		}
	}
}

// The tests of tools/release run only the first example of a library's README.
func TestSASLServerOfAuthReadme(t *testing.T) {
	t.Parallel()
	harness.NeedKaas(t)
	text, err := os.ReadFile(filepath.Join(harness.Root(t), "kaas-auth", "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	example := regexp.MustCompile("(?s)## Authentication\n.*?```go\n(.*?)```\n\n```text\n(.*?)```").FindSubmatch(text)
	if example == nil {
		t.Fatal("the section Authentication has no example with its output")
	}
	file := filepath.Join(t.TempDir(), "main.go")
	if err := os.WriteFile(file, example[1], 0o600); err != nil {
		t.Fatal(err)
	}
	output := harness.Command{Program: "go", Arguments: []string{"run", file}, Timeout: 15 * time.Minute}.Run(t)
	if !strings.Contains(output, string(example[2])) {
		t.Errorf("the example printed\n%s\nand the README says\n%s", output, example[2])
	}
}
