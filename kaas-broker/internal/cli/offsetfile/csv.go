package offsetfile

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/kaas-rs/kaas/kaas-broker/internal/base/secrets"
)

var (
	headerCell = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:(group|topic|partition)(?:[ _-]?(?:id|name))?|(?:(?:new|current|committed)[ _-]?)?offset|committed)$`)
	})
	// Spreadsheets save a number as they show it: with thousands separators, or zero decimals.
	wholeNumber = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(\d+|[1-9]\d{0,2}(?:(?:,\d{3})+|(?:\.\d{3})+|(?:[\pZ'’]\d{3})+))(?:[.,]00?)?$`)
	})
	thousands = regexp.MustCompile(`^\d{1,3}([.,])000$`)
	nonDigit  = regexp.MustCompile(`\D`)
)

// readCSV assigns rows that name no group to group.
func (all groups) readCSV(text, group string) error {
	reader := csv.NewReader(strings.NewReader(text))
	reader.Comma, reader.FieldsPerRecord = delimiter(text), -1
	reader.TrimLeadingSpace = reader.Comma != '\t'
	var (
		columns []string
		title   error // rows that are not data may only precede a header
	)
	for {
		cells, err := reader.Read()
		if errors.Is(err, io.EOF) {
			return title
		} else if err != nil {
			return cmp.Or(title, err)
		}
		line, _ := reader.FieldPos(0)
		filled := trim(cells)
		switch names, err := header(cells); {
		case err != nil:
			return fmt.Errorf("line %d: %w", line, err)
		case len(filled) == 0, len(filled) < 3 && (strings.HasPrefix(filled[0], "#") || strings.HasPrefix(filled[0], "sep=")):
			continue
		case names != nil:
			columns, title = names, nil
			continue
		case columns == nil:
			columns = exportColumns(cells, len(filled))
		}
		if columns == nil {
			if title == nil {
				title = fmt.Errorf("line %d: unexpected %.80q; %s", line, secrets.Hide(strings.Join(cells, string(reader.Comma))), formats)
			}
		} else if err := all.addRow(columns, cells, group, reader.Comma); err != nil || title != nil {
			return cmp.Or(title, fmt.Errorf("line %d: %w", line, err))
		}
	}
}

// delimiter returns the one that splits most lines. The comma loses a tie: numbers may have it too.
func delimiter(text string) rune {
	best, most := ',', 0
	for _, candidate := range "\t;|," {
		count := 0
		for line := range strings.Lines(text) {
			if strings.Count(strings.TrimSpace(line), string(candidate)) >= 2 {
				count++
			}
		}
		if count > most {
			best, most = candidate, count
		}
	}
	return best
}

// trim removes the space around cells, and returns those that are not empty.
func trim(cells []string) (filled []string) {
	for i := range cells {
		if cells[i] = strings.TrimSpace(cells[i]); cells[i] != "" {
			filled = append(filled, cells[i])
		}
	}
	return filled
}

// header returns the names of the columns, or nil if the row is not a header.
func header(cells []string) ([]string, error) {
	names, count := make([]string, len(cells)), map[string]int{}
	for i, cell := range cells {
		if match := headerCell().FindStringSubmatch(strings.ToLower(cell)); match != nil {
			names[i] = cmp.Or(match[1], "offset")
			count[names[i]]++
		} else if cell != "" {
			names[i] = "other"
		}
	}
	if count["topic"] == 0 || count["partition"] == 0 {
		return nil, nil
	}
	if count["offset"] != 1 || max(count["group"], count["topic"], count["partition"]) > 1 {
		return nil, errors.New("the header needs exactly one column each for topic, partition and offset")
	}
	return names, nil
}

// exportColumns names the columns of Kafka's export, which has the group only if there are several.
func exportColumns(cells []string, filled int) []string {
	if filled != 3 && filled != 4 {
		return nil
	}
	margin := make([]string, slices.IndexFunc(cells, func(cell string) bool { return cell != "" }))
	return slices.Concat(margin, []string{"group", "topic", "partition", "offset"}[4-filled:])
}

func (all groups) addRow(columns, cells []string, group string, comma rune) error {
	row := map[string]string{}
	for i, cell := range cells {
		if i < len(columns) && columns[i] != "" {
			row[columns[i]] = cell
		} else if cell != "" {
			return fmt.Errorf("unexpected %.80q in column %d; %s", cell, i+1, formats)
		}
	}
	if slices.Contains(columns, "group") {
		if group = row["group"]; group == "" {
			return errors.New("the group is missing")
		}
	}
	partition, noPartition := number("partition", row["partition"], comma)
	offset, noOffset := number("offset", row["offset"], comma)
	if err := cmp.Or(noPartition, noOffset); err != nil {
		return err
	}
	return all.add(group, row["topic"], partition, offset)
}

func number(name, cell string, comma rune) (int64, error) {
	// Files with commas come from locales with a decimal point, and those with semicolons do not.
	if match := thousands.FindStringSubmatch(cell); match != nil && match[1] != map[rune]string{',': ",", ';': "."}[comma] {
		return 0, fmt.Errorf("%s %q may have decimals or thousands: write only digits", name, cell)
	}
	if match := wholeNumber().FindStringSubmatch(cell); match != nil {
		if value, err := strconv.ParseInt(nonDigit.ReplaceAllString(match[1], ""), 10, 64); err == nil {
			return value, nil
		}
	}
	if strings.Contains(strings.ToUpper(cell), "E+") {
		return 0, fmt.Errorf("%s %.80q may be rounded: format the spreadsheet's column as a number with all digits", name, cell)
	}
	return 0, fmt.Errorf("%s %.80q: want a whole number from 0 on", name, cell)
}
