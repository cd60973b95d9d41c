// Roundtrip writes every served type with client-go, and reads it back with get, list and watch, as JSON and protobuf.
// It fails if a field is lost, or if the fixtures do not cover a served type or an enabled field.
// tests/e2e/roundtrip_test.py runs it.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/yaml"
)

type fixtures struct {
	Defaults map[string]document
	Writes   []map[string]document
	Exempt   map[string][]string
}

type tester struct {
	*catalog
	server
	encoding  string
	resources map[string]resource
	variables map[string]string
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// toDocument omits the kind and version, which only some encodings and responses have.
func toDocument(object runtime.Object) (out document) {
	check(json.Unmarshal(must(json.Marshal(object)), &out))
	claims, _ := valueOr(out["spec"], document{})["volumeClaimTemplates"].([]any)
	for _, each := range append(claims, out) {
		delete(each.(document), "kind")
		delete(each.(document), "apiVersion")
	}
	return out
}

func merge(into, from document) {
	for key, value := range from {
		if existing, ok := into[key].(document); ok {
			merge(existing, value.(document))
		} else {
			into[key] = value
		}
	}
}

func (t *tester) expand(r resource, given document) (out document) {
	text := must(json.Marshal(t.fill(reflect.TypeOf(must(scheme.New(r.kind()))), given, "")))
	for name, value := range t.variables {
		text = bytes.ReplaceAll(text, must(json.Marshal(name)), must(json.Marshal(value)))
	}
	check(json.Unmarshal(text, &out))
	return out
}

// run performs one write of the fixtures. A status needs a second write, to its subresource.
func (t *tester) run(key string, given document) error {
	r, served := t.resources[key]
	if !served {
		return errors.New("the resource is not served")
	}
	if given["update"] == true {
		r.Verbs = []string{"update"}
	}
	body := t.expand(r, given)
	metadata := valueOr(body["metadata"], document{})
	namespace, name := valueOr(metadata["namespace"], "default"), valueOr(metadata["name"], "name")
	statusResource, hasStatus := t.resources[key+"/status"]
	status := body["status"]
	if hasStatus {
		delete(body, "status")
	}
	if err := t.write(r, namespace, name, body); err != nil || !hasStatus || status == nil {
		return err
	}
	for attempt := 1; ; attempt++ {
		err := t.write(statusResource, namespace, name, document{"status": status})
		if !apierrors.IsConflict(err) || attempt == 5 {
			return err
		}
	}
}

func (t *tester) write(r resource, namespace, name string, fields document) error {
	plural, _, isSubresource := strings.Cut(r.Name, "/")
	parent := t.resources[r.groupVersion.String()+" "+plural]
	method, target, body := "POST", "", document{}
	if isSubresource {
		target = name
	}
	if !slices.Contains(r.Verbs, "create") {
		current, err := t.request("GET", t.encoding, r, namespace, name).Do(ctx).Get()
		if err != nil {
			return err
		}
		method, target, body = "PUT", name, toDocument(current)
	}
	merge(body, fields)
	sent := must(scheme.New(r.kind()))
	if err := json.Unmarshal(must(json.Marshal(body)), sent); err != nil {
		return err
	}
	watches := map[string]watch.Interface{}
	if slices.Contains(parent.Verbs, "watch") && parent.Kind == r.Kind {
		list := must(t.request("GET", t.encoding, parent, namespace, "").Param("limit", "1").Do(ctx).Get())
		version := must(meta.ListAccessor(list)).GetResourceVersion()
		for _, encoding := range encodings {
			request := t.request("GET", encoding, parent, namespace, "").Param("fieldSelector", "metadata.name="+name)
			watches[encoding] = must(request.Param("watch", "true").Param("resourceVersion", version).Watch(ctx))
			defer watches[encoding].Stop()
		}
	}
	result := t.request(method, t.encoding, r, namespace, target).Param("fieldValidation", "Strict").Body(sent).Do(ctx)
	written, err := result.Get()
	if err != nil {
		return err
	}
	switch response := written.(type) {
	case *metav1.Status: // The server does not return Bindings and Evictions.
		t.cover(reflect.ValueOf(sent))
		return nil
	case *authenticationv1.TokenRequest:
		t.variables["$token"] = response.Status.Token
	}
	metadata := must(meta.Accessor(written))
	t.variables["$uid"], t.variables["$resourceVersion"] = string(metadata.GetUID()), metadata.GetResourceVersion()
	t.cover(reflect.ValueOf(written))
	failures := losses(method, fields, toDocument(written))
	for encoding, events := range watches {
		failures = append(failures, t.readBack(parent, encoding, written, events))
	}
	return errors.Join(failures...)
}

// readBack checks that a get, a list and a watch return exactly the object that the write returned.
func (t *tester) readBack(r resource, encoding string, written runtime.Object, events watch.Interface) error {
	metadata := must(meta.Accessor(written))
	namespace, name := metadata.GetNamespace(), metadata.GetName()
	got, getError := t.request("GET", encoding, r, namespace, name).Do(ctx).Get()
	list, err := t.request("GET", encoding, r, namespace, "").Param("fieldSelector", "metadata.name="+name).Do(ctx).Get()
	if err = errors.Join(err, getError); err != nil {
		return err
	}
	reads := map[string]runtime.Object{"get": got, "list": nil, "watch": nil}
	if items := must(meta.ExtractList(list)); len(items) == 1 {
		reads["list"] = items[0]
	}
	for event := range events.ResultChan() {
		reads["watch"] = event.Object
		if event.Type == watch.Error || must(meta.Accessor(event.Object)).GetResourceVersion() == metadata.GetResourceVersion() {
			break
		}
	}
	var failures []error
	for verb, object := range reads {
		expected, actual := toDocument(written), toDocument(object)
		if r.Kind == "APIService" && verb != "watch" { // The API server changes its status at any time.
			expected, actual = document{"spec": expected["spec"]}, document{"spec": actual["spec"]}
		}
		failures = append(failures, losses(verb+" as "+encoding+" ", expected, actual)...)
		failures = append(failures, losses("only in "+verb+" as "+encoding+" ", actual, expected)...)
	}
	return errors.Join(failures...)
}

// readComputed covers a read-only resource, such as the metrics of pods.
func (t *tester) readComputed(cluster server, r resource) error {
	list, err := cluster.request("GET", t.encoding, r, "default", "").Do(ctx).Get()
	if err != nil {
		return err
	}
	return meta.EachListItem(list, func(item runtime.Object) error {
		got, err := cluster.request("GET", t.encoding, r, "default", must(meta.Accessor(item)).GetName()).Do(ctx).Get()
		t.cover(reflect.ValueOf(got))
		return err
	})
}

func (t *tester) checkCoverage(exempt map[string][]string) error {
	var failures []error
	for _, key := range slices.Sorted(maps.Keys(t.covered)) {
		dot := strings.LastIndex(key, ".")
		if isExempt := slices.Contains(exempt[key[:dot]], key[dot+1:]); isExempt && t.covered[key] {
			failures = append(failures, fmt.Errorf("%s is covered; remove its exemption", key))
		} else if !isExempt && !t.covered[key] {
			failures = append(failures, fmt.Errorf("%s is not covered", key))
		}
	}
	return errors.Join(failures...)
}

func main() {
	empty := flag.String("empty", "", "Kubeconfig of a new API server without controllers, for the writes")
	running := flag.String("running", "", "Kubeconfig of a cluster with a pod in the default namespace, for metrics")
	encoding := flag.String("encoding", runtime.ContentTypeJSON, "Media type of the writes")
	tables := flag.String("tables", "", "Directory of the schema tables")
	path := flag.String("fixtures", "fixtures.yaml", "File with the objects to write")
	flag.Parse()
	var file fixtures
	check(yaml.Unmarshal(must(os.ReadFile(*path)), &file))
	t := tester{loadCatalog(*tables, file.Defaults), connect(*empty), *encoding, nil, certificateVariables()}
	t.resources = t.discover()
	failures := 0
	report := func(subject string, err error) {
		if err != nil {
			failures++
			fmt.Printf("FAILED %s: %v\n", subject, err)
		}
	}
	for _, r := range t.resources {
		t.require(reflect.TypeOf(must(scheme.New(r.kind()))))
	}
	for key, r := range t.resources {
		if slices.Contains(r.Verbs, "list") && !slices.Contains(r.Verbs, "create") {
			report(key, t.readComputed(connect(*running), r))
		} else if !strings.Contains(r.Name, "/") && !slices.ContainsFunc(file.Writes, func(w map[string]document) bool {
			return w[key] != nil
		}) {
			report(key, errors.New("the resource has no fixture"))
		}
	}
	for i, write := range file.Writes {
		for key, given := range write {
			report(fmt.Sprintf("write %d, %s", i+1, key), t.run(key, given))
		}
	}
	report("coverage", t.checkCoverage(file.Exempt))
	fmt.Printf("%d writes, %d fields, %d failures\n", len(file.Writes), len(t.covered), failures)
	os.Exit(min(failures, 1))
}
