package manifest

// A manifest's lists grow with the partition's age, and clients wait while a handover and a
// takeover encode and decode them. This file does that several times faster than encoding/json,
// with the same bytes. The decoder knows only the exact form that this release writes: the same
// fields in the same order, without white space. It leaves any other list to encoding/json.

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/kaas-rs/kaas/kaas-storage/internal/logdir"
	"github.com/kaas-rs/kaas/kaas-storage/internal/producers"
	"github.com/kaas-rs/kaas/kaas-storage/internal/segment"
)

const (
	producersField   = `,"producers":`
	epochsField      = `,"leaderEpochs":`
	unconfirmedField = `,"unconfirmed":true`
	producerBytes    = 128 // the approximate size of an encoded producer with one batch
	epochBytes       = 32  // the same for a leader epoch
)

// marshal returns the same bytes as json.Marshal. It lets encoding/json encode the manifest without
// its leader epochs and producers, which are adjacent, and then puts the real lists in that place.
func (m *Manifest) marshal() ([]byte, error) {
	rest := *m
	rest.LeaderEpochs = LeaderEpochs{}
	rest.Producers = []producers.Producer{}
	body, err := json.Marshal(&rest)
	if err != nil {
		return nil, err
	}
	before, after, _ := bytes.Cut(body, []byte(epochsField+"[]"+producersField+"[]"))
	b := append(make([]byte, 0, len(body)+epochBytes*len(m.LeaderEpochs)+producerBytes*len(m.Producers)), before...)
	b = appendList(b, epochsField, m.LeaderEpochs, appendEpochStart)
	b = appendList(b, producersField, m.Producers, appendProducer)
	return append(b, after...), nil
}

// appendList appends prefix and a list of objects. appendItem writes an object from its opening
// brace on, and appendList adds the closing one.
func appendList[T any](b []byte, prefix string, list []T, appendItem func([]byte, *T) []byte) []byte {
	b = append(b, prefix...)
	if list == nil {
		return append(b, "null"...)
	}
	b = append(b, '[')
	for i := range list {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(appendItem(b, &list[i]), '}')
	}
	return append(b, ']')
}

func appendNumber[T int16 | int32 | uint32 | int64](b []byte, prefix string, n T) []byte {
	return strconv.AppendInt(append(b, prefix...), int64(n), 10)
}

func appendEpochStart(b []byte, e *epochStart) []byte {
	b = appendNumber(b, `{"epoch":`, int32(e.Epoch))
	return appendNumber(b, `,"first":`, e.First)
}

func appendProducer(b []byte, p *producers.Producer) []byte {
	b = appendNumber(b, `{"id":`, p.ID)
	b = appendNumber(b, `,"epoch":`, p.Epoch)
	b = appendNumber(b, `,"seen":`, p.LastSeen)
	b = appendList(b, `,"batches":`, p.Batches, appendBatch)
	if t := p.Transaction; t != nil {
		b = appendNumber(b, `,"transaction":{"start":`, t.Start)
		b = appendNumber(b, `,"coordinator":`, t.CoordinatorEpoch)
		b = appendNumber(b, `,"identity":`, t.Identity)
		b = append(appendNumber(b, `,"marker":`, t.Marker), '}')
	}
	if p.Unconfirmed {
		b = append(b, unconfirmedField...)
	}
	return b
}

func appendBatch(b []byte, m *producers.BatchMark) []byte {
	b = appendNumber(b, `{"s":`, m.FirstSequence)
	b = appendNumber(b, `,"e":`, m.LastSequence)
	b = appendNumber(b, `,"b":`, m.BaseOffset)
	b = appendNumber(b, `,"o":`, m.LastOffset)
	b = appendNumber(b, `,"t":`, m.Timestamp)
	if m.CRC != 0 {
		b = appendNumber(b, `,"c":`, m.CRC)
	}
	return b
}

// unmarshal has the same result as json.Unmarshal. It cuts the long lists out of the body and
// decodes them itself, lets encoding/json decode the rest, and puts the lists back. If the last two
// steps fail, encoding/json decodes the whole body.
func unmarshal(body []byte) (*Manifest, error) {
	rest := body
	known := cutList(&rest, producersField, readProducer)
	rows := cutList(&rest, `,"segments":`, readRow)
	chain := cutList(&rest, `,"chain":`, readChainEntry)
	epochs := cutList(&rest, epochsField, readEpochStart)
	m := new(Manifest)
	if json.Unmarshal(rest, m) == nil && putBack(&m.Producers, known) && putBack(&m.Segments, rows) &&
		putBack(&m.Chain, chain) && putBack(&m.LeaderEpochs, epochs) {
		return m, nil
	}
	m = new(Manifest)
	return m, json.Unmarshal(body, m)
}

// cutList decodes the list of a field, and replaces it in body with the placeholder [{}]. It
// returns nil and changes nothing if the list is empty or in an unknown form, or if the field's
// name occurs again.
//
// The field is found by a search of the text, so it could belong to a nested object, which a later
// release may add. The placeholder reveals that: encoding/json gives the manifest's own field a
// length of 1 only if that is the field that was cut. An empty list would look like an absent one.
func cutList[T any](body *[]byte, field string, readItem func(*scanner, *T)) []T {
	before, after, _ := bytes.Cut(*body, []byte(field))
	s := scanner{data: after}
	list := readList(&s, readItem)
	if s.failed || len(list) == 0 || bytes.Contains(after[s.at:], []byte(field)) {
		return nil
	}
	*body = slices.Concat(before, []byte(field+"[{}]"), after[s.at:])
	return list
}

// putBack stores a list from cutList, if there is one, in the manifest's field. It returns false if
// that field did not hold the placeholder, so that the list belongs elsewhere.
func putBack[S ~[]T, T any](field *S, list []T) bool {
	if list == nil {
		return true
	}
	wasCut := len(*field) == 1
	*field = list
	return wasCut
}

func readProducer(s *scanner, p *producers.Producer) {
	readNumber(s, `{"id":`, &p.ID)
	readNumber(s, `,"epoch":`, &p.Epoch)
	readNumber(s, `,"seen":`, &p.LastSeen)
	s.expect(`,"batches":`)
	p.Batches = readList(s, readBatch)
	if s.skip(`,"transaction":`) {
		p.Transaction = new(producers.TransactionState)
		readNumber(s, `{"start":`, &p.Transaction.Start)
		readNumber(s, `,"coordinator":`, &p.Transaction.CoordinatorEpoch)
		readNumber(s, `,"identity":`, &p.Transaction.Identity)
		readNumber(s, `,"marker":`, &p.Transaction.Marker)
		s.expect("}")
	}
	p.Unconfirmed = s.skip(unconfirmedField)
}

func readBatch(s *scanner, m *producers.BatchMark) {
	readNumber(s, `{"s":`, &m.FirstSequence)
	readNumber(s, `,"e":`, &m.LastSequence)
	readNumber(s, `,"b":`, &m.BaseOffset)
	readNumber(s, `,"o":`, &m.LastOffset)
	readNumber(s, `,"t":`, &m.Timestamp)
	if s.skip(`,"c":`) {
		readNumber(s, "", &m.CRC)
	}
}

func readRow(s *scanner, r *segment.Row) {
	readNumber(s, `{"b":`, &r.Base)
	readNumber(s, `,"e":`, &r.Epoch)
	if s.skip(`,"g":`) {
		readNumber(s, "", &r.Generation)
	}
	readNumber(s, `,"n":`, &r.Bytes)
	readNumber(s, `,"m":`, &r.Modified)
	if s.skip(`,"t":`) {
		r.Timestamp = new(int64)
		readNumber(s, "", r.Timestamp)
	}
	if s.skip(`,"r":`) {
		readNumber(s, "", &r.Relative)
	}
	if s.skip(`,"c":`) {
		r.TimeSum = new(uint32)
		readNumber(s, "", r.TimeSum)
	}
}

func readEpochStart(s *scanner, e *epochStart) {
	readNumber(s, `{"epoch":`, &e.Epoch)
	readNumber(s, `,"first":`, &e.First)
}

func readChainEntry(s *scanner, c *ChainEntry) {
	readNumber(s, `{"epoch":`, &c.Epoch)
	readNumber(s, `,"first":`, &c.First)
	readNumber(s, `,"end":`, &c.End)
	readNumber(s, `,"lastSegment":`, &c.LastSegment)
	readNumber(s, `,"validBytes":`, &c.ValidBytes)
	readNumber(s, `,"offsetEntries":`, &c.OffsetEntries)
	readNumber(s, `,"timeEntries":`, &c.TimeEntries)
	if s.skip(`,"abortedEntries":`) {
		readNumber(s, "", &c.AbortedEntries)
	}
}

// scanner reads JSON without white space. After a failure its results mean nothing.
type scanner struct {
	data   []byte
	at     int
	failed bool
}

// skip advances past text if that comes next, and reports whether it did.
func (s *scanner) skip(text string) bool {
	end := s.at + len(text)
	if end > len(s.data) || string(s.data[s.at:end]) != text {
		return false
	}
	s.at = end
	return true
}

// expect skips text, and fails if it is not there.
func (s *scanner) expect(text string) {
	found := s.skip(text)
	s.failed = s.failed || !found
}

// readList reads a list of objects. readItem reads an object from its opening brace on, and
// readList reads the closing one.
func readList[T any](s *scanner, readItem func(*scanner, *T)) []T {
	if s.skip("null") {
		return nil
	}
	list := []T{}
	s.expect("[")
	for !s.failed && !s.skip("]") {
		if len(list) > 0 {
			s.expect(",")
		}
		if len(list) == cap(list) { // append would grow a long list in many small steps
			list = append(make([]T, 0, 2*len(list)+1), list...)
		}
		list = list[:len(list)+1]
		readItem(s, &list[len(list)-1])
		s.expect("}")
	}
	return list
}

// readNumber reads prefix and an integer, which must fit T.
func readNumber[T int16 | int32 | uint32 | int64 | logdir.Epoch](s *scanner, prefix string, to *T) {
	// A number with this many digits is below 2^64, so an overflow of n always makes it negative.
	const maxDigits = 19
	s.expect(prefix)
	negative := s.skip("-")
	rest := s.data[s.at:]
	digits := 0
	var n int64
	for ; digits < len(rest) && rest[digits]-'0' <= 9; digits++ {
		n = 10*n + int64(rest[digits]-'0')
	}
	// JSON forbids leading zeros. "-0" is left to encoding/json too.
	valid := digits > 0 && digits <= maxDigits && n >= 0 && (rest[0] != '0' || (digits == 1 && !negative))
	if negative {
		n = -n
	}
	*to = T(n)
	s.at += digits
	fits := int64(*to) == n
	s.failed = s.failed || !valid || !fits
}
