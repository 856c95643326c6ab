package adminapi

import (
	"maps"
	"math"
	"strconv"
	"strings"
	"unicode/utf8"
)

// maxPartBytes is the longest string of Kafka's protocol. A longer value continues under the keys
// KEY.1, KEY.2 and so on.
const maxPartBytes = math.MaxInt16

func partKey(key string, part int) string {
	if part == 0 {
		return key
	}
	return key + "." + strconv.Itoa(part)
}

func splitValues(keys map[string]string) map[string]string {
	parts := map[string]string{}
	for key, rest := range keys {
		for part := 0; part == 0 || rest != ""; part++ {
			end := min(len(rest), maxPartBytes)
			for end < len(rest) && end > maxPartBytes-utf8.UTFMax && !utf8.RuneStart(rest[end]) {
				end--
			}
			parts[partKey(key, part)], rest = rest[:end], rest[end:]
		}
	}
	return parts
}

// JoinValues puts together the long values that MirrorChangeRequest has split. A part without its
// predecessor stays a key of its own.
func JoinValues(parts map[string]string) map[string]string {
	keys := maps.Clone(parts)
	for key := range parts {
		var value strings.Builder
		for part := 1; parts[partKey(key, part)] != ""; part++ {
			value.WriteString(parts[partKey(key, part)])
			delete(keys, partKey(key, part))
		}
		if value.Len() > 0 {
			keys[key] += value.String()
		}
	}
	return keys
}
