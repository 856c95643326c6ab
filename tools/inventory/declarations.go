package inventory

import (
	"go/ast"
	"go/parser"
	"go/token"
)

// Declarations returns the package of a Go file and what the file declares: functions, types and
// values, and fields and methods as Type.member.
func Declarations(file string, source []byte) (pkg string, names []string, err error) {
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, parser.SkipObjectResolution)
	if err != nil {
		return "", nil, err
	}
	for _, declaration := range parsed.Decls {
		switch d := declaration.(type) {
		case *ast.FuncDecl:
			names = append(names, receiver(d)+d.Name.Name)
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				names = append(names, namesOf(spec)...)
			}
		}
	}
	return parsed.Name.Name, names, nil
}

func namesOf(spec ast.Spec) (names []string) {
	switch s := spec.(type) {
	case *ast.ValueSpec:
		for _, value := range s.Names {
			names = append(names, value.Name)
		}
	case *ast.TypeSpec:
		names = append(names, s.Name.Name)
		for _, member := range members(s.Type) {
			for _, name := range member.Names {
				names = append(names, s.Name.Name+"."+name.Name)
			}
		}
	}
	return names
}

func members(of ast.Expr) []*ast.Field {
	switch t := of.(type) {
	case *ast.StructType:
		return t.Fields.List
	case *ast.InterfaceType:
		return t.Methods.List
	}
	return nil
}

// receiver is "Type." for a method and empty for a function.
func receiver(d *ast.FuncDecl) string {
	if d.Recv != nil {
		for node := range ast.Preorder(d.Recv.List[0].Type) {
			if name, is := node.(*ast.Ident); is {
				return name.Name + "."
			}
		}
	}
	return ""
}
