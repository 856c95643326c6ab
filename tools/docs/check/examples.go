package main

import (
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

var (
	// inlineCommand matches inline code that is a command line of the project.
	inlineCommand = regexp.MustCompile(`^(?:bin/)?(?:kaas|kaas-log|make|helm) [a-z-]`)
	// leadingName matches a setting, metric or variable of kaas, alone or with a value.
	leadingName = regexp.MustCompile(`^(kaas(?:\.[a-z0-9_]+){2,}|KAAS_[A-Z0-9_]*[A-Z0-9])(?:$| *=)`)
)

// checkExamples checks that the commands, settings and chart values on a page exist.
func (c *checker) checkExamples(p *page) {
	if strings.HasPrefix(c.files[p.name], generatedMark) {
		return
	}
	for _, span := range p.spans {
		c.checkOwnName(span.place, span.text)
		if inlineCommand.MatchString(span.text) {
			_ = c.checkShell(span) // prose may abbreviate a command
		}
	}
	for _, block := range p.blocks {
		switch block.language {
		case "sh", "bash", "shell":
			c.checkScript(block)
		case "console":
			for _, typed := range typedCommands(block) {
				c.checkScript(typed)
			}
		case "yaml":
			c.checkYAML(block)
		case "properties":
			for i, line := range strings.Split(block.text, "\n") {
				c.checkOwnName(place{block.file, block.line + i}, line)
			}
		}
	}
}

func (c *checker) checkOwnName(at place, text string) {
	if match := leadingName.FindStringSubmatch(text); match != nil && !c.product.hasOwnName(match[1]) {
		c.reportf(at, "kaas has no %s", match[1])
	}
}

// typedCommands returns the commands of a transcript: lines after "$ ", with their continuations.
func typedCommands(block snippet) []snippet {
	var commands []snippet
	open := false
	for i, line := range strings.Split(block.text, "\n") {
		if typed, is := strings.CutPrefix(line, "$ "); is && !open {
			commands = append(commands, snippet{place: place{block.file, block.line + i}, text: typed + "\n"})
		} else if open {
			commands[len(commands)-1].text += line + "\n"
		} else {
			continue
		}
		_, err := parseShell(commands[len(commands)-1].text)
		open = strings.HasSuffix(line, `\`) || syntax.IsIncomplete(err) || err != nil && strings.Contains(err.Error(), "here-document")
	}
	return commands
}

func parseShell(text string) (*syntax.File, error) {
	return syntax.NewParser().Parse(strings.NewReader(text), "")
}

func (c *checker) checkScript(script snippet) {
	if err := c.checkShell(script); err != nil {
		c.reportf(script.place, "invalid shell: %v", err)
	}
}

// checkShell checks each simple command of a script. The error is one of syntax.
func (c *checker) checkShell(script snippet) error {
	file, err := parseShell(script.text)
	if err != nil {
		return err
	}
	syntax.Walk(file, func(node syntax.Node) bool {
		if node == nil {
			return true
		}
		at := place{script.file, script.line + int(node.Pos().Line()) - 1}
		switch n := node.(type) {
		case *syntax.Assign:
			if n.Name != nil {
				c.checkOwnName(at, n.Name.Value)
			}
		case *syntax.CallExpr:
			var words []string
			for _, word := range n.Args {
				words = append(words, literal(word.Parts))
			}
			c.checkCall(at, words)
		}
		return true
	})
	return nil
}

// expansion stands for the parts of a word that only a running shell knows.
const expansion = "$"

func literal(parts []syntax.WordPart) string {
	var text strings.Builder
	for _, part := range parts {
		switch p := part.(type) {
		case *syntax.Lit:
			text.WriteString(strings.ReplaceAll(p.Value, `\\`, `\`))
		case *syntax.SglQuoted:
			text.WriteString(p.Value)
		case *syntax.DblQuoted:
			text.WriteString(literal(p.Parts))
		default:
			text.WriteString(expansion)
		}
	}
	return text.String()
}
