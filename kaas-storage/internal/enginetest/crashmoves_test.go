package enginetest_test

import (
	"fmt"

	"github.com/kaas-rs/kaas/kaas-storage"
)

// moves are programs that move the partition to another volume.
var moves = []program{
	{name: "move", run: func(w *crashWorld) {
		w.append("a", 2)
		w.move()
		w.append("b", 1)
	}},
	{name: "move of an empty log", slow: true, run: func(w *crashWorld) {
		w.move()
		w.append("a", 1)
	}},
	{name: "move over segments and owners", slow: true, config: func(c *storage.Config) { c.IndexInterval, c.SegmentBytes = 1, 150 }, run: func(w *crashWorld) {
		for i := range 3 {
			w.append(fmt.Sprint("r", i), 2)
		}
		w.idle()
		w.take()
		w.sequenced(7, 0, 2)
		w.deleteRecords(3)
		w.append("a", 1)
		w.move()
		w.sequenced(7, 2, 1)
		w.move()
		w.handover()
		w.take()
		w.append("b", 1)
	}},
	{name: "move with transactions", slow: true, config: func(c *storage.Config) { c.IndexInterval, c.SegmentBytes = 1, 200 }, run: func(w *crashWorld) {
		w.begin(1)
		w.begin(2)
		w.idle()
		w.end(1, false)
		w.begin(3)
		w.move()
		w.end(2, false)
		w.end(3, true)
		w.move()
		w.append("a", 1)
	}},
	{name: "move of a log of which nothing is left", slow: true, run: func(w *crashWorld) {
		w.append("a", 2)
		w.deleteRecords(2)
		w.move()
		w.append("b", 1)
	}},
	{name: "move of a compacted log", slow: true, compacted: true, run: func(w *crashWorld) {
		for i := range 5 {
			w.put(fmt.Sprint("r", i), "k1", fmt.Sprint("k", i%3))
		}
		w.compact()
		w.put("a", "k1", "k2")
		w.move()
		w.put("b", "k1", "k2")
		w.put("c", "k1", "k2")
		w.compact()
		w.move()
		w.put("d", "k2")
	}},
	{name: "move in a page-cache topic", slow: true, pageCache: true, config: func(c *storage.Config) { c.FlushMessages, c.SegmentBytes = 1000, 150 }, run: func(w *crashWorld) {
		w.append("a", 2)
		w.append("b", 2)
		w.move()
		w.append("c", 2)
	}},
}
