package main

import (
	"context"
	"fmt"
	"go/ast"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kaas-rs/kaas/tools/inventory"
)

// command is a program or a subcommand. Its subcommands inherit its flags, unless it is a program.
type command struct {
	Name, Arguments      string
	Short, Long, Example string
	Flags                []commandFlag
	Commands             []command
	help                 string // shown as it is, for a program without a cobra tree
}

type commandFlag struct{ Name, Shorthand, Value, Default, Usage string }

var (
	logToolVerb = regexp.MustCompile(`(?m)^  kaas-log ([a-z]+) `)
	logToolFlag = regexp.MustCompile(`(?m)^  --(\S+) (\S*) *(.*)$`)
)

// describeLogTool builds kaas-log and reads its help.
func describeLogTool(ctx context.Context, root, scratch string) (command, error) {
	program, err := inventory.Build(ctx, filepath.Join(root, "kaas-storage/cmd/kaas-log"), ".", scratch, nil)
	if err != nil {
		return command{}, err
	}
	help, err := inventory.Run(ctx, root, program, "--help")
	if err != nil {
		return command{}, err
	}
	tool := command{Name: "kaas-log", help: help}
	for _, verb := range slices.CompactFunc(logToolVerb.FindAllStringSubmatch(tool.help, -1), slices.Equal[[]string]) {
		help, err := exec.CommandContext(ctx, program, verb[1], "--help").CombinedOutput()
		if err != nil {
			return command{}, fmt.Errorf("run kaas-log %s --help: %w", verb[1], err)
		}
		text, flags, _ := strings.Cut(string(help), "\nFlags:")
		c := command{Name: "kaas-log " + verb[1], help: text}
		for _, match := range logToolFlag.FindAllStringSubmatch(flags, -1) {
			c.Flags = append(c.Flags, commandFlag{Name: match[1], Value: match[2], Usage: match[3]})
		}
		tool.Commands = append(tool.Commands, c)
	}
	return tool, nil
}

// describeOperator reads the help from the source, because the operator takes long to build.
func describeOperator(p *page) command {
	operator := command{Name: "kaas-operator"}
	for _, file := range p.parse("kaas-operator/cmd/kaas-operator/*.go") {
		for node := range ast.Preorder(file.File) {
			if spec, is := node.(*ast.ValueSpec); is && spec.Names[0].Name == "usage" && len(spec.Values) == 1 {
				operator.help = stringOf(spec.Values[0])
			}
		}
	}
	return operator
}

func writeCommands(p *page, kaas, logTool command) {
	var rows [][]string
	for _, c := range kaas.Commands {
		rows = append(rows, []string{c.link(), prose(c.Short)})
	}
	p.table(rows, "Command", "Purpose")
	common := commonFlags(kaas)
	p.paragraph("## Common flags")
	p.paragraph("Each command names those of these flags that it takes.")
	rows = nil
	for _, f := range common {
		rows = append(rows, f.row(p, kaas.Name))
	}
	p.table(rows, "Flag", "Meaning")
	for _, program := range []command{kaas, withoutRepeatedHelp(logTool, kaas), describeOperator(p)} {
		writeCommand(p, program, common...)
	}
}

// withoutRepeatedHelp replaces the help of each command of a tool that kaas has under another name.
func withoutRepeatedHelp(tool, kaas command) command {
	tool.Commands = slices.Clone(tool.Commands)
	for i, c := range tool.Commands {
		usage, text, _ := strings.Cut(strings.TrimSpace(c.help), "\n\n")
		for _, other := range kaas.Commands {
			if text != "" && strings.Contains(other.Long, strings.ReplaceAll(text, c.Name, other.Name)) {
				tool.Commands[i] = command{
					Name: c.Name, Arguments: strings.TrimPrefix(usage, c.Name+" "), Flags: c.Flags,
					Short: "It does the same as " + code(other.Name),
				}
			}
		}
	}
	return tool
}

// commonUses is how many commands must define the same flag for it to be described only once.
const commonUses = 10

func commonFlags(program command) (common []commandFlag) {
	uses := map[commandFlag]int{}
	var visit func(command)
	visit = func(c command) {
		for _, f := range c.Flags {
			if uses[f]++; uses[f] == commonUses {
				common = append(common, f)
			}
		}
		for _, verb := range c.Commands {
			visit(verb)
		}
	}
	visit(program)
	slices.SortFunc(common, func(a, b commandFlag) int { return strings.Compare(a.Name, b.Name) })
	return common
}

func (c command) link() string {
	return "[" + code(c.Name) + "](#" + strings.ReplaceAll(c.Name, " ", "-") + ")"
}

// usualExitCodes ends some help texts. The introduction of the page says the same.
const usualExitCodes = "Exit codes: 0 it is done; 1 it is not, and the message says why; 2 wrong usage."

func writeCommand(p *page, c command, common ...commandFlag) {
	depth := strings.Count(c.Name, " ")
	p.paragraph(strings.Repeat("#", 2+depth) + " " + c.Name)
	summary, notes, _ := strings.Cut(c.Long, "\n\n")
	if c.help != "" {
		p.block("text", c.help)
	} else {
		short := p.describe("command "+c.Name, c.Short) + "."
		if summary != "" {
			short = prose(summary)
		}
		p.paragraph(short)
		if c.Arguments != "" && len(c.Commands) == 0 {
			p.paragraph("Usage: " + code(c.Name+" "+c.Arguments))
		}
	}
	var rows [][]string
	var shared []string
	for _, f := range c.Flags {
		if slices.Contains(common, f) {
			shared = append(shared, "--"+f.Name)
		} else {
			rows = append(rows, f.row(p, c.Name))
		}
	}
	if len(shared) > 0 {
		p.paragraph("[Common flags](#common-flags): " + codes(shared, ", ") + ".")
	}
	p.table(rows, "Flag", "Meaning")
	if c.Example != "" {
		p.block("text", c.Example)
	}
	p.paragraphs(strings.TrimSuffix(strings.TrimRight(notes, "\n"), usualExitCodes))
	for _, verb := range c.Commands {
		verb.Long = strings.TrimSuffix(verb.Long, "\n\n"+notes) // the group has said it
		writeCommand(p, verb, common...)
	}
}

func (f commandFlag) row(p *page, command string) []string {
	name := strings.TrimSpace("--" + f.Name + " " + strings.ReplaceAll(f.Value, "|", " or "))
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	meaning := p.describe("flag --"+f.Name+" of "+command, f.Usage)
	if !slices.Contains([]string{"", "false", "[]", "0", "0s"}, f.Default) {
		meaning += " (default: " + code(f.Default) + ")"
	}
	return []string{code(name), meaning}
}
