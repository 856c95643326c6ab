package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"strconv"
	"strings"
)

// source is a parsed Go file.
type source struct {
	*ast.File

	name string
}

// parse returns the Go files that match the patterns, without tests.
func (p *page) parse(patterns ...string) []source {
	var sources []source
	for _, pattern := range patterns {
		names, _ := fs.Glob(p.tree, pattern) // the patterns are constants
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, p.read(name), parser.ParseComments|parser.SkipObjectResolution)
			if err != nil {
				p.errs = append(p.errs, err)
				continue
			}
			sources = append(sources, source{file, name})
		}
	}
	return sources
}

// stringOf returns the value of a string literal, and "" for any other node.
func stringOf(node ast.Node) string {
	literal, is := node.(*ast.BasicLit)
	if !is {
		return ""
	}
	text, _ := strconv.Unquote(literal.Value)
	return text
}
