package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// function is declared in one of the printers.
type function struct {
	*ast.FuncDecl
	info    *types.Info
	program string
}

// use is a place that names a function.
type use struct {
	in *function
	at token.Pos
}

// callGraph finds the commands that reach a place in the source. The lists name commands instead of
// Go identifiers, so that code can be renamed and moved.
type callGraph struct {
	functions []*function
	uses      map[types.Object][]use
}

func newCallGraph(loaded []*packages.Package) callGraph {
	g := callGraph{uses: map[types.Object][]use{}}
	for _, p := range loaded {
		for _, file := range p.Syntax {
			for _, declaration := range file.Decls {
				if d, is := declaration.(*ast.FuncDecl); is && d.Body != nil {
					g.functions = append(g.functions, &function{d, p.TypesInfo, printers[strings.TrimPrefix(p.PkgPath, "github.com/kaas-rs/kaas/")]})
				}
			}
		}
	}
	for _, f := range g.functions {
		for node := range ast.Preorder(f.Body) {
			name, _ := node.(*ast.Ident)
			if used, is := f.info.Uses[name].(*types.Func); is {
				g.uses[used.Origin()] = append(g.uses[used.Origin()], use{f, name.Pos()})
			}
		}
	}
	return g
}

// commandsAt returns commands such as "kaas groups list". inner has the functions on the way here.
func (g callGraph) commandsAt(f *function, at token.Pos, inner ...*function) (commands []string) {
	if slices.Contains(inner, f) {
		return nil
	}
	words, uses := f.wordsAt(at), g.uses[f.info.Defs[f.Name]]
	if strings.HasPrefix(words+" ", " "+f.program+" ") { // the root command
		return []string{words[1:]}
	}
	if len(uses) == 0 || strings.Contains(f.program, "/") { // a route belongs to no command
		return []string{f.program + words}
	}
	for _, u := range uses {
		for _, command := range g.commandsAt(u.in, u.at, append(slices.Clip(inner), f)...) {
			commands = append(commands, command+words)
		}
	}
	slices.Sort(commands)
	return slices.Compact(commands)
}

// wordsAt returns the name of the first cobra command that a function declares, and that of a
// further one whose literal encloses a place. Each follows a space.
func (f *function) wordsAt(at token.Pos) string {
	var words strings.Builder
	for node := range ast.Preorder(f.Body) {
		literal, is := node.(*ast.CompositeLit)
		if !is || words.Len() > 0 && (at < literal.Pos() || at >= literal.End()) {
			continue
		}
		for _, element := range literal.Elts {
			if pair, is := element.(*ast.KeyValueExpr); is && types.ExprString(pair.Key) == "Use" && f.text(pair.Value) != "" {
				words.WriteString(" " + strings.Fields(f.text(pair.Value))[0])
			}
		}
	}
	return words.String()
}
