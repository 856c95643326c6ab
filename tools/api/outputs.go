package main

import (
	"context"
	"errors"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

// printers are the packages whose output scripts read, each with the program that it belongs to.
var printers = map[string]string{
	"kaas-broker/command":                  "kaas",
	"kaas-broker/internal/adminapi/health": "kaas /healthz",
	"kaas-broker/internal/cli":             "kaas",
	"kaas-broker/internal/cli/apply":       "kaas",
	"kaas-broker/internal/cli/console":     "kaas",
	"kaas-operator/cmd/kaas-operator":      "kaas-operator",
	"kaas-storage/cmd/kaas-log":            "kaas-log",
	"kaas-storage/storagecheck":            "kaas",
}

var (
	tableHeader  = regexp.MustCompile(`^[A-Z][A-Z0-9-]*([ \t][A-Z][A-Z0-9-]*)+\t?$`)
	addedColumns = regexp.MustCompile(`^([ \t][A-Z][A-Z0-9-]*)+$`)
	rowLabel     = regexp.MustCompile(`^[A-Z][\w -]*:$`)
	exitConstant = regexp.MustCompile(`^exit[A-Z]`)
)

// readOutputs adds the table headers, JSON fields and exit codes of each command. It reads the
// source, because a run would miss the fields and tables that only a fault brings out.
func readOutputs(ctx context.Context, tree string, found names) error {
	var patterns []string
	for dir := range printers {
		if exists(filepath.Join(tree, dir)) {
			patterns = append(patterns, "./"+dir)
		}
	}
	if len(patterns) == 0 {
		return nil
	}
	loaded, err := packages.Load(&packages.Config{
		Context: ctx, Dir: tree, Env: append(os.Environ(), "GOWORK=auto"),
		Mode: packages.NeedName | packages.NeedSyntax | packages.NeedTypes | packages.NeedTypesInfo,
	}, patterns...)
	if err != nil {
		return err
	}
	if packages.PrintErrors(loaded) > 0 {
		return errors.New("the commands do not compile")
	}
	graph := newCallGraph(loaded)
	for _, f := range graph.functions {
		f.outputs(func(at ast.Node, kind, what string) {
			for _, command := range graph.commandsAt(f, at.Pos()) {
				found.add(kind, command+":", what)
			}
		})
	}
	return nil
}

// outputs reports what a function prints, and where.
func (f *function) outputs(report func(at ast.Node, kind, what string)) {
	var header []string
	for node := range ast.Preorder(f.Body) {
		switch node := node.(type) {
		case *ast.CallExpr:
			for field := range f.printedJSON(node) {
				report(node, "json", field)
			}
			if f.callee(node) == "os.Exit" {
				if code, is := node.Args[0].(*ast.BasicLit); is {
					report(node, "exit", code.Value)
				}
			}
		case *ast.AssignStmt:
			if text := f.text(node.Rhs[0]); node.Tok == token.ADD_ASSIGN && header != nil && addedColumns.MatchString(text) {
				header = append(header, strings.Fields(text)...)
				report(node, "table", strings.Join(header, " "))
			}
		case *ast.CompositeLit:
			if len(node.Elts) == 2 && rowLabel.MatchString(f.text(node.Elts[0])) {
				report(node, "label", f.text(node.Elts[0]))
			}
		case ast.Expr:
			value := f.info.Types[node].Value
			if name, is := node.(*ast.Ident); is && value != nil && value.Kind() == constant.Int && exitConstant.MatchString(name.Name) {
				report(node, "exit", value.String()+" "+strings.ToLower(strings.TrimPrefix(name.Name, "exit")))
			} else if f.program == "kaas" && tableHeader.MatchString(f.text(node)) {
				header = strings.Fields(f.text(node))
				report(node, "table", strings.Join(header, " "))
			}
		}
	}
}

// printedJSON returns the fields that a call prints, if any.
func (f *function) printedJSON(call *ast.CallExpr) names {
	fields := names{}
	switch f.callee(call) {
	case "json.Encoder.Encode", "cli.printJSON":
		value := call.Args[len(call.Args)-1]
		literal, isLiteral := value.(*ast.CompositeLit)
		if _, isMap := f.info.TypeOf(value).(*types.Map); !isMap || !isLiteral {
			addJSON(fields, "", f.info.TypeOf(value), nil)
			break
		}
		for _, element := range literal.Elts {
			if pair, is := element.(*ast.KeyValueExpr); is && f.text(pair.Key) != "" {
				addJSON(fields, "."+f.text(pair.Key), f.info.TypeOf(pair.Value), nil)
			}
		}
	case "cli.run", "cli.printResult": // they take a key, and a function that writes the result as text
		if write, is := f.info.TypeOf(call.Args[3]).Underlying().(*types.Signature); is {
			addJSON(fields, strings.TrimSuffix("."+f.text(call.Args[2]), "."), write.Params().At(1).Type(), nil)
		}
	}
	return fields
}

func (f *function) callee(call *ast.CallExpr) string {
	called := typeutil.StaticCallee(f.info, call)
	if called == nil {
		return ""
	}
	return strings.ReplaceAll(path.Base(called.FullName()), ")", "")
}

// text returns the value of a constant string, and "" for any other expression.
func (f *function) text(e ast.Expr) string {
	if value := f.info.Types[e].Value; value != nil && value.Kind() == constant.String {
		return constant.StringVal(value)
	}
	return ""
}
