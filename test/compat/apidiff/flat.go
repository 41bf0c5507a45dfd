package main

import (
	"go/token"
	"go/types"
	"strings"
)

const (
	flatPath = "api"
	// exportedPrefix begins with a capital, so that apidiff takes a name such as pkg/roll.Next as exported.
	exportedPrefix = "API:"
)

// flat is one package with a copy of the API of many packages.
//
// apidiff follows an alias only within a package. It would refuse a type that has moved to internal/ and left an alias,
// and never compare its fields and methods. In one package, such a move is only a new name for the same type.
type flat struct {
	pkg    *types.Package
	module string
	copies map[string]*types.Named
}

func newFlat(module string) *flat {
	return &flat{pkg: types.NewPackage(flatPath, flatPath), module: module + "/", copies: map[string]*types.Named{}}
}

// add copies the exported names of a package.
func (f *flat) add(p *types.Package) {
	for _, short := range p.Scope().Names() {
		if !token.IsExported(short) {
			continue
		}
		name := exportedPrefix + strings.TrimPrefix(p.Path(), f.module) + "." + short
		switch o := p.Scope().Lookup(short).(type) {
		case *types.Const:
			f.pkg.Scope().Insert(types.NewConst(token.NoPos, f.pkg, name, f.copy(o.Type()), o.Val()))
		case *types.Var:
			f.pkg.Scope().Insert(types.NewVar(token.NoPos, f.pkg, name, f.copy(o.Type())))
		case *types.Func:
			f.pkg.Scope().Insert(types.NewFunc(token.NoPos, f.pkg, name, f.signature(nil, o.Signature())))
		case *types.TypeName:
			f.pkg.Scope().Insert(types.NewAlias(types.NewTypeName(token.NoPos, f.pkg, name, nil), f.copy(o.Type())).Obj())
		}
	}
}

func (f *flat) copy(t types.Type) types.Type {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		return f.named(t)
	case *types.TypeParam:
		return f.copy(t.Constraint())
	case *types.Pointer:
		return types.NewPointer(f.copy(t.Elem()))
	case *types.Slice:
		return types.NewSlice(f.copy(t.Elem()))
	case *types.Array:
		return types.NewArray(f.copy(t.Elem()), t.Len())
	case *types.Map:
		return types.NewMap(f.copy(t.Key()), f.copy(t.Elem()))
	case *types.Chan:
		return types.NewChan(t.Dir(), f.copy(t.Elem()))
	case *types.Signature:
		return f.signature(nil, t)
	case *types.Struct:
		return f.structure(t)
	case *types.Interface:
		var methods []*types.Func
		for m := range t.Methods() {
			methods = append(methods, types.NewFunc(token.NoPos, f.pkg, m.Name(), f.signature(nil, m.Signature())))
		}
		return types.NewInterfaceType(methods, nil).Complete()
	default:
		return t
	}
}

func (f *flat) named(t *types.Named) types.Type {
	from := t.Obj().Pkg()
	if from == nil { // error
		return t
	}
	name, ours := strings.CutPrefix(types.TypeString(t, nil), f.module)
	if c := f.copies[name]; c != nil {
		return c
	}
	if !ours {
		// Only the name of another module's type counts. So the baseline is small, and outlasts an update of that module.
		object := types.NewTypeName(token.NoPos, types.NewPackage(name, from.Name()), t.Obj().Name(), nil)
		f.copies[name] = types.NewNamed(object, opaque(t), nil)
		return f.copies[name]
	}
	c := types.NewNamed(types.NewTypeName(token.NoPos, f.pkg, name, nil), nil, nil)
	f.copies[name] = c
	c.SetUnderlying(f.copy(t.Underlying()))
	for m := range t.Methods() {
		if m.Exported() {
			receiver := f.variable(m.Signature().Recv())
			c.AddMethod(types.NewFunc(token.NoPos, f.pkg, m.Name(), f.signature(receiver, m.Signature())))
		}
	}
	return c
}

// structure keeps of a private field only whether == can compare it.
func (f *flat) structure(t *types.Struct) *types.Struct {
	var fields []*types.Var
	for field := range t.Fields() {
		kind := opaque(field.Type())
		if field.Exported() || field.Embedded() {
			kind = f.copy(field.Type())
		}
		fields = append(fields, types.NewField(token.NoPos, f.pkg, field.Name(), kind, field.Embedded()))
	}
	return types.NewStruct(fields, nil)
}

func (f *flat) signature(receiver *types.Var, t *types.Signature) *types.Signature {
	return types.NewSignatureType(receiver, nil, nil, f.tuple(t.Params()), f.tuple(t.Results()), t.Variadic())
}

func (f *flat) tuple(t *types.Tuple) *types.Tuple {
	var variables []*types.Var
	for v := range t.Variables() {
		variables = append(variables, f.variable(v))
	}
	return types.NewTuple(variables...)
}

func (f *flat) variable(v *types.Var) *types.Var {
	return types.NewParam(token.NoPos, f.pkg, "", f.copy(v.Type()))
}

// opaque returns a type that refers to no other. Like t, it may or may not have constants, and be comparable.
func opaque(t types.Type) types.Type {
	if basic, ok := t.Underlying().(*types.Basic); ok {
		return basic
	}
	if types.Comparable(t) {
		return types.NewStruct(nil, nil)
	}
	return types.NewSlice(types.Typ[types.Byte])
}
