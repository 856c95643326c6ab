package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// configPackage reads the broker's settings. probeBroker asks it about its own string literals.
const configPackage = "kaas-broker/config"

var (
	// notShipped matches the folders whose code is in no program that users run.
	notShipped = regexp.MustCompile(`^(examples|tests|testtier|testcluster|testdata|[a-z]+test)$`)
	// variableName matches an environment variable, or the prefix of a family of them.
	variableName = regexp.MustCompile(`^(KAAS|KAFKA|OTEL|POD)_[A-Z0-9_]+$`)
)

// managerRoutes are the routes that controller-runtime serves, by the identifier that enables each.
var managerRoutes = map[string]string{"AddHealthzCheck": "/healthz", "AddReadyzCheck": "/readyz", "BindAddress": "/metrics"}

// scanSources adds the environment variables and routes in the Go files of a tree. It returns the
// string literals of configPackage.
func scanSources(tree string, found names) (literals []string, err error) {
	files := os.DirFS(tree)
	err = fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case entry.IsDir() && (!strings.HasPrefix(name, "kaas-") || notShipped.MatchString(entry.Name())):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(tree, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		isConfig := path.Dir(name) == configPackage
		for node := range ast.Preorder(file) {
			addRoute(programOf(name), node, found)
			text, isText := stringOf(node)
			if isText && isConfig {
				literals = append(literals, text)
			}
			if variableName.MatchString(text) && !(isConfig && strings.HasPrefix(text, "KAAS_")) {
				addVariable(programOf(name), text, found)
			}
		}
		return nil
	})
	slices.Sort(literals)
	return slices.Compact(literals), err
}

// programOf names the program that a file is part of. The libraries count as part of kaas.
func programOf(file string) string {
	switch {
	case strings.HasPrefix(file, "kaas-operator/"):
		return "kaas-operator"
	case strings.HasPrefix(file, "kaas-storage/cmd/kaas-log/"):
		return "kaas-log"
	default:
		return "kaas"
	}
}

func addVariable(program, name string, found names) {
	if strings.HasSuffix(name, "_") {
		name += "*"
	}
	found.add("variable", program, name)
}

// addRoute adds the route that a node registers, if any.
func addRoute(program string, node ast.Node, found names) {
	switch node := node.(type) {
	case *ast.CallExpr:
		method, is := node.Fun.(*ast.SelectorExpr)
		if is && len(node.Args) == 2 && (method.Sel.Name == "Handle" || method.Sel.Name == "HandleFunc") {
			if pattern, is := stringOf(node.Args[0]); is {
				found.add("route", program, pattern)
			}
		}
	case *ast.ValueSpec: // Connect generates a constant for each procedure of a peer service
		if len(node.Values) == 1 && strings.HasSuffix(node.Names[0].Name, "Procedure") {
			if procedure, is := stringOf(node.Values[0]); is {
				found.add("route", program, "POST", procedure)
			}
		}
	case *ast.Ident:
		if route := managerRoutes[node.Name]; route != "" && program == "kaas-operator" {
			found.add("route", program, "GET", route)
		}
	}
}

func stringOf(node ast.Node) (string, bool) {
	literal, is := node.(*ast.BasicLit)
	if !is || literal.Kind != token.STRING {
		return "", false
	}
	text, err := strconv.Unquote(literal.Value)
	return text, err == nil
}
