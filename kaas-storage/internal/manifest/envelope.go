package manifest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
)

// envelope is the outer form of a manifest file. The body is the Manifest as JSON, and the checksum
// is CRC-32C over the body's bytes.
type envelope struct {
	Version  int             `json:"version"`
	Checksum string          `json:"checksum"`
	Body     json.RawMessage `json:"body"`
}

func checksum(body []byte) string {
	return fmt.Sprintf("%08x", crc32.Checksum(body, logdir.Castagnoli))
}

const bodyField = `,"body":`

// seal is json.Marshal of an envelope, without a second scan of the body.
func seal(body []byte) []byte {
	head := fmt.Appendf(nil, `{"version":%d,"checksum":%q%s`, version, checksum(body), bodyField)
	return bytes.Join([][]byte{head, body, []byte("}")}, nil)
}

// unseal is json.Unmarshal of an envelope, but faster: clients wait while a takeover reads the
// manifest, which can have a megabyte. It assumes the layout that seal writes, and parses only the
// fields before the body. If the checksum does not confirm that split, it parses the whole file.
//
// A wrong checksum is no error here. Decode checks it, and the version.
func unseal(data []byte) (envelope, error) {
	var quick, scanned envelope
	head, rest, _ := bytes.Cut(data, []byte(bodyField))
	body, closed := bytes.CutSuffix(rest, []byte("}"))
	if closed && json.Unmarshal(append(bytes.Clone(head), '}'), &quick) == nil && quick.Checksum == checksum(body) {
		quick.Body = body
		return quick, nil
	}
	err := json.Unmarshal(data, &scanned)
	return scanned, err
}
