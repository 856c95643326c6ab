package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
)

// writeReport puts the raw numbers and their tables into dir.
func writeReport(dir, name string, numbers any, markdown string) error {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return err
	}
	raw, err := json.MarshalIndent(numbers, "", "  ")
	if err != nil {
		return err
	}
	base := filepath.Join(dir, name)
	if err := os.WriteFile(base+".json", append(raw, '\n'), 0o600); err != nil {
		return err
	}
	return os.WriteFile(base+".md", []byte(markdown), 0o600)
}

// resumed reads the report that -resume continues, if there is one. Its command may differ only in
// the number of rounds.
func (f *flags) resumed(name string, into any) error {
	if !f.resume {
		return nil
	}
	path := filepath.Join(f.out, name+".json")
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	var earlier struct{ Command string }
	if err := errors.Join(json.Unmarshal(raw, &earlier), json.Unmarshal(raw, into)); err != nil {
		return fmt.Errorf("resume %s: %w", path, err)
	}
	ignored := regexp.MustCompile(`-rounds \d+|BENCH=|[' ]`)
	if ignored.ReplaceAllString(earlier.Command, "") != ignored.ReplaceAllString(f.command(), "") {
		return fmt.Errorf("resume %s: it is the report of another command: %s", path, earlier.Command)
	}
	return nil
}
