package main

import (
	"os"
	"path/filepath"
)

// journals watches the journal files of a data directory. On the filer it reads the store behind
// the mounts, which costs no call.
type journals struct {
	dataDir string
	seen    map[string]bool // files at the last look
	trimmed map[string]bool // by journal: whether it has lost a file since watchJournals
	largest int64           // bytes of the largest journal at the last look
}

func watchJournals(dataDir string) *journals {
	j := &journals{dataDir: dataDir, trimmed: map[string]bool{}}
	j.look()
	return j
}

func (j *journals) look() {
	files, _ := filepath.Glob(filepath.Join(j.dataDir, "__cluster.journal", "*", "*.journal"))
	now, sizes := map[string]bool{}, map[string]int64{}
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			now[file] = true
			sizes[filepath.Dir(file)] += info.Size()
		}
	}
	trimmed := map[string]bool{}
	j.largest = 0
	for journal, size := range sizes {
		trimmed[journal] = j.trimmed[journal]
		j.largest = max(j.largest, size)
	}
	for file := range j.seen {
		// A journal that is gone as a whole was closed, not trimmed.
		if _, live := sizes[filepath.Dir(file)]; live && !now[file] {
			trimmed[filepath.Dir(file)] = true
		}
	}
	j.seen, j.trimmed = now, trimmed
}

// count returns how many journals have files, and how many of those were trimmed.
func (j *journals) count() (live, trimmed int) {
	for _, was := range j.trimmed {
		if was {
			trimmed++
		}
	}
	return len(j.trimmed), trimmed
}
