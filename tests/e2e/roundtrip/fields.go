package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
)

type document = map[string]any

// catalog generates field values and tracks coverage. The fields come from client-go's types, so a field that Troupe's
// tables lack is noticed. The tables only supply enum values and the disabled fields.
type catalog struct {
	defaults map[string]document
	disabled map[string][]string
	tables   map[string]struct {
		Fields map[string]struct{ Enum []string }
	}
	covered map[string]bool
}

// These structs have their own JSON encoding.
var scalarSamples = document{
	"Time": "2020-01-02T03:04:05Z", "MicroTime": "2020-01-02T03:04:05.000006Z", "Duration": "1s",
	"Quantity": "1", "IntOrString": 1, "RawExtension": document{"a": "b"}, "FieldsV1": document{"f:a": document{}},
	"JSON": "a", "JSONSchemaPropsOrArray": nil, "JSONSchemaPropsOrBool": nil, "JSONSchemaPropsOrStringArray": nil,
}

func loadCatalog(directory string, defaults map[string]document) *catalog {
	c := &catalog{defaults: defaults, covered: map[string]bool{}}
	check(json.Unmarshal(must(os.ReadFile(filepath.Join(directory, "off.json"))), &c.disabled))
	for _, path := range must(filepath.Glob(filepath.Join(directory, "*.json"))) {
		if name := filepath.Base(path); name != "off.json" && name != "resources.json" {
			check(json.Unmarshal(must(os.ReadFile(path)), &c.tables))
		}
	}
	return c
}

func tableName(t reflect.Type) string {
	parts := strings.Split(t.PkgPath(), "/")
	return strings.Join(append(parts[len(parts)-2:], t.Name()), ".")
}

// fields returns the enabled fields of a struct, including those of inlined structs, by their JSON names.
func (c *catalog) fields(t reflect.Type) map[string]reflect.StructField {
	out := map[string]reflect.StructField{}
	if _, scalar := scalarSamples[t.Name()]; scalar || t.Name() == "TypeMeta" {
		return out
	}
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name == "" {
			maps.Copy(out, c.fields(field.Type))
		} else if !slices.Contains(c.disabled[tableName(t)], name) {
			out[name] = field
		}
	}
	return out
}

// fill completes a given value, or generates one. fixtures.yaml describes the rules.
func (c *catalog) fill(t reflect.Type, given any, text string) any {
	sample, scalar := scalarSamples[t.Name()]
	switch {
	case scalar:
	case t.Kind() == reflect.Pointer:
		return c.fill(t.Elem(), given, text)
	case t.Kind() == reflect.Struct:
		return c.fillStruct(t, valueOr(given, document{}))
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		sample = []byte{0, 255}
	case t.Kind() == reflect.Slice:
		var out []any
		for _, item := range valueOr(given, []any{nil}) {
			out = append(out, c.fill(t.Elem(), item, text))
		}
		return out
	case t.Kind() == reflect.Map:
		out := document{}
		for key, item := range valueOr(given, document{"cpu": nil}) {
			out[key] = c.fill(t.Elem(), item, text)
		}
		return out
	case t.Kind() == reflect.String:
		sample = text
	case t.Kind() == reflect.Bool:
		sample = true
	default:
		sample = 1
	}
	return valueOr(given, sample)
}

func (c *catalog) fillStruct(t reflect.Type, given document) document {
	out := document{}
	for name, field := range c.fields(t) {
		value, found := lookup(name, given, c.defaults[t.Name()], c.defaults["*"])
		if found && value == nil {
			continue
		}
		text := strings.ToLower(name)
		if enum := c.tables[tableName(t)].Fields[name].Enum; len(enum) > 0 {
			text = enum[0]
		} else if name == "status" {
			text = "True"
		}
		out[name] = c.fill(field.Type, value, text)
	}
	return out
}

func lookup(name string, layers ...document) (any, bool) {
	for _, layer := range layers {
		if value, found := layer[name]; found || layer["only"] == true {
			return value, true
		}
	}
	return nil, false
}

func valueOr[T any](value any, fallback T) T {
	if value == nil {
		return fallback
	}
	return value.(T)
}

// require adds the fields that a type contains, at any depth, to those that must be covered.
func (c *catalog) require(t reflect.Type) {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		c.require(t.Elem())
	case reflect.Struct:
		for name, field := range c.fields(t) {
			if _, known := c.covered[tableName(t)+"."+name]; !known {
				c.covered[tableName(t)+"."+name] = false
				c.require(field.Type)
			}
		}
	}
}

// cover records the fields that are set in a value.
func (c *catalog) cover(value reflect.Value) {
	switch value.Kind() {
	case reflect.Pointer:
		c.cover(value.Elem())
	case reflect.Slice, reflect.Map:
		for _, item := range value.Seq2() {
			c.cover(item)
		}
	case reflect.Struct:
		for name, field := range c.fields(value.Type()) {
			if member := value.FieldByName(field.Name); !member.IsZero() {
				c.covered[tableName(value.Type())+"."+name] = true
				c.cover(member)
			}
		}
	}
}

// losses lists the values of `sent` that `received` lacks. The server may add fields and append to lists.
func losses(path string, sent, received any) (out []error) {
	members, isObject := received.(document)
	items, _ := received.([]any)
	if object, ok := sent.(document); ok && isObject {
		for key, value := range object {
			out = append(out, losses(path+"."+key, value, members[key])...)
		}
	} else if list, ok := sent.([]any); ok && len(list) <= len(items) {
		for i, value := range list {
			out = append(out, losses(fmt.Sprintf("%s[%d]", path, i), value, items[i])...)
		}
	} else if !reflect.DeepEqual(sent, received) {
		out = append(out, fmt.Errorf("%s: expected %v, got %v", path, sent, received))
	}
	return out
}
