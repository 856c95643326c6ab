package clitest

import (
	"fmt"
	"strings"
	"time"
)

// replay writes records from JSON, and requires that they print as the same JSON.
func replay(sh *Shell) {
	start := time.Now().Add(-time.Hour).UnixMilli()
	var lines []string
	for i, fields := range []string{
		`"key":null,"value":"é\n\u0000<\"` + "\ufffd" + `","headers":[]`,
		`"key":"","value":"","headers":[{"key":"","value":""},{"key":"a","value":null},{"key":"a","value":"b"}]`,
		`"key":"k","value":null,"headers":[]`,
		`"keyBase64":"/wA=","valueBase64":"gAo=","headers":[{"key":"h","valueBase64":"/g=="}]`,
	} {
		lines = append(lines, fmt.Sprintf(`{"topic":"replay","partition":0,"offset":%d,"timestamp":%d,%s}`+"\n", i, start+int64(i), fields))
	}
	sh.Expect("topics create replay", 0)
	sh.Stdin = strings.Join(lines, "\n")
	sh.Expect("produce -t replay --input json", 0, "4 records written", "!warning")
	for flags, want := range map[string][]string{
		"--until 1m": lines,
		"--until 2h": nil,
		fmt.Sprint("--since ", start+1, " --until ", start+3): lines[1:3],
		fmt.Sprint("--last 1 --until ", start+2):              lines[1:2],
		fmt.Sprint("-g replayer --until ", start+2):           lines[:2],
	} {
		if got := sh.Expect("consume -t replay -o json "+flags, 0).Stdout; got != strings.Join(want, "") {
			sh.t.Errorf("%s: read %s, want %s", flags, got, want)
		}
	}
	sh.Expect("groups describe replayer --behind", 0, "MISSED BEHIND replay 0 2 4 2 - - - 0 1h")
	sh.Expect("topics delete-records replay --partition 0 --before 3", 0)
	sh.Expect("groups describe replayer", 0, "MISSED replay 0 2 4 2 - - - 1")
	sh.Expect("groups describe replayer --behind", 0, "- - - 1 1h")
	sh.Expect("groups list -o json", 0, `"lag": 2, "missed": 1`)
}

func savedOffsets(sh *Shell) {
	sh.Expect("topics create parcels letters -p 2", 0)
	sh.Expect("produce -t parcels -p 0 a b c", 0)
	sh.Await("groups reset-offsets post -t parcels:0 -t letters --to 1", 0)
	sh.Stdin = sh.Expect("groups describe post -o json", 0).Stdout
	sh.Expect("groups reset-offsets post -t parcels --to latest", 0)
	const undo = "groups reset-offsets post --from-file -"
	sh.Expect(undo+" --dry-run -t parcels", 0, "would be altered", "parcels-0: 3 -> 1", "!letters")
	sh.Expect(undo+" -t parcels:2", 1, "no offset of parcels-2")
	sh.Expect(undo, 0, "post: altered", "parcels-0: 3 -> 1", "parcels-1 has no offset in the file, and stays at 0")
	for row, want := range map[string]string{"parcels,2,0": "no partition 2", "stamps,0,0": "no such topic", "parcels,1,x": "line 2"} {
		sh.Stdin = "parcels,0,2\n" + row
		sh.Expect(undo, 1, want, "nothing was changed")
	}
	sh.Stdin = "parcels,0,9"
	sh.Expect(undo, 0, "parcels-0: 1 -> 3", "offset 9 is above the end")

	sh.Expect("groups delete-offsets post -t parcels --dry-run", 0, "would be altered", "parcels-0: 3, removed")
	sh.Expect("groups delete-offsets post -t parcels -t leters", 1, "did you mean letters?", "nothing was changed")
	sh.Expect("groups delete-offsets post -t parcels:2", 1, "no partition 2")
	sh.Expect("groups delete-offsets pots -t parcels", 1, "no such group")
	sh.Expect("groups delete-offsets post -t parcels -t letters:1", 0, "post: altered letters-1: 0, removed parcels-0: 3, removed")
	sh.Expect("groups delete-offsets post -t parcels", 0, "post: unchanged")
	sh.Expect("groups describe post", 0, "letters 0 0 ", "letters 1 - ", "!parcels")
}
