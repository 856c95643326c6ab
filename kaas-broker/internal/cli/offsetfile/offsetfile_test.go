package offsetfile_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kaas-rs/kaas/kaas-broker/internal/cli/offsetfile"
)

func described(partitions string) string {
	return `{"groups": [{"name": "g", "partitions": [` + "\n" + partitions + `]}]}`
}

func TestSavedForms(t *testing.T) {
	for name, text := range map[string]string{
		"export":         "\nt,0,7\nt,1,2000\n\n",
		"several groups": "other,t,0,1\ng,t,0,7\ng,t,1,2000",
		"quoted":         "\ufeff\"t\", \"0\", \"7\"\r\nt,1,\"2,000\"\r\n,,\r\n",
		"semicolons":     "sep=;\nt;0;7,00;;\nt;1;2.000;;\n",
		"tabs":           "\tt\t0\t7.0\r\tt\t1\t2\u202f000\r",
		"UTF-16":         "\xff\xfe" + strings.Join(strings.Split("t,0,7\nt,1,2000\n", ""), "\x00") + "\x00",
		"header":         "Offsets of Monday,,,\n\nNEW-OFFSET,Topic,Note,Partition\n7,t,,0\n2000,t,checked,1\n",
		"repeated row":   "# saved\nt,0,7\nt,1,2000\nt,0,7\n",
		"JSON":           described(`{"topic": "t", "partition": 0, "committedOffset": 7, "lag": 1}, {"topic": "t", "partition": 1, "committedOffset": 2000}`),
	} {
		if g, err := offsetfile.Parse([]byte(text), "g"); err != nil || fmt.Sprint(g.Offsets) != "map[t:map[0:7 1:2000]]" {
			t.Errorf("%s: %v, %v", name, g, err)
		}
	}
}

func TestRefusals(t *testing.T) {
	for _, tc := range [][2]string{
		{"", "has no offsets"},
		{"PK\x03\x04\x14\x00", "not a text file"},
		{"t,0\nt,1,5", "line 1: unexpected"},
		{"t,0,5\nt,1", `line 2: offset ""`},
		{"t,0,5\nt,1,2,000", `line 2: unexpected "000"`},
		{"t,0,5\n\nt,0,6", "line 3: t-0 has two offsets"},
		{"t,0,1.23457E+11", "may be rounded"},
		{"t,0,2.000", "decimals or thousands"},
		{"t,0,2.5", "whole number"},
		{"t,0,-1", "whole number"},
		{"t,0,9223372036854775808", "whole number"},
		{"t,4294967296,1", "out of range"},
		{"a b,0,1", "not a topic name"},
		{"other,t,0,1", "only of other"},
		{"g,t,0,1\n,t,1,1", "line 2: the group is missing"},
		{"g,t,0,1\nother,t,0,x", "line 2"},
		{"topic,partition,current-offset,new-offset\nt,0,1,2", "exactly one column"},
		{described(`{"topic": "t", "partition": 0}`), "committedOffset is missing"},
		{described(`{"topic": "t", "partition": 0, "committedOffset": 1.5}`), "line 2: unexpected number 1.5"},
		{described(`{`), "line 2: invalid character"},
		{`{"groups": [{"name": "g", "error": "no such group"}]}`, "no such group"},
	} {
		if _, err := offsetfile.Parse([]byte(tc[0]), "g"); err == nil || !strings.Contains(err.Error(), tc[1]) {
			t.Errorf("%q: %v, want %q", tc[0], err, tc[1])
		}
	}
}
