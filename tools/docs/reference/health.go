package main

import (
	"go/ast"
	"go/types"
	"reflect"
	"strings"
)

// writeHealthPort describes what the health port serves: the metrics, and then the health checks.
func writeHealthPort(p *page, metrics []instrument) {
	writeMetrics(p, metrics)
	p.paragraph(p.read("tools/docs/reference/pages/health.md"))
	writeHealth(p)
}

func writeHealth(p *page) {
	structs := map[string]*ast.StructType{}
	for _, file := range p.parse("kaas-broker/internal/adminapi/health/*.go") {
		for node := range ast.Preorder(file.File) {
			if spec, is := node.(*ast.TypeSpec); is {
				structs[spec.Name.Name], _ = spec.Type.(*ast.StructType)
			}
		}
	}
	if structs["Report"] == nil {
		p.failf("package health has no struct Report")
		return
	}
	p.table(healthRows(p, structs, "", structs["Report"]), "Field", "Meaning", "Type")
}

func healthRows(p *page, structs map[string]*ast.StructType, prefix string, of *ast.StructType) (rows [][]string) {
	for _, f := range of.Fields.List {
		if f.Tag == nil {
			p.failf("a field of /healthz has no JSON name: %v", f.Names)
			continue
		}
		name, options, _ := strings.Cut(reflect.StructTag(stringOf(f.Tag)).Get("json"), ",")
		if name == "-" {
			continue
		}
		name, goType := prefix+name, types.ExprString(f.Type)
		shown := jsonType(goType)
		if options != "" {
			shown += ", absent if empty"
		}
		rows = append(rows, []string{code(name), p.describe("/healthz field "+name, f.Doc.Text()), shown})
		if inner := structs[strings.TrimLeft(goType, "[]*")]; inner != nil {
			if strings.HasPrefix(goType, "[]") {
				name += "[]"
			}
			rows = append(rows, healthRows(p, structs, name+".", inner)...)
		}
	}
	return rows
}

func jsonType(goType string) string {
	switch {
	case strings.HasPrefix(goType, "*"):
		return jsonType(goType[1:]) + " or null"
	case strings.HasPrefix(goType, "[]"):
		return "list of " + jsonType(goType[2:])
	case strings.Contains(goType, "map["):
		return "object"
	case strings.HasPrefix(goType, "int"), strings.HasPrefix(goType, "uint"), strings.HasPrefix(goType, "float"):
		return "number"
	case goType == "bool":
		return "boolean"
	case goType == "string":
		return goType
	default:
		return "object"
	}
}
