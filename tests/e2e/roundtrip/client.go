package main

import (
	"context"
	"encoding/json"
	"os"
	"path"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"
)

var (
	ctx       = context.Background()
	encodings = []string{runtime.ContentTypeJSON, runtime.ContentTypeProtobuf}
)

type server struct{ config rest.Config }

// resource is a resource or subresource from discovery.
type resource struct {
	metav1.APIResource
	groupVersion schema.GroupVersion
}

func (r resource) kind() schema.GroupVersionKind {
	if r.Version != "" {
		return schema.GroupVersionKind{Group: r.Group, Version: r.Version, Kind: r.Kind}
	}
	return r.groupVersion.WithKind(r.Kind)
}

// oneEncoding makes a response in another encoding an error. By default, client-go would accept it.
type oneEncoding struct {
	runtime.NegotiatedSerializer
	mediaType string
}

func (e oneEncoding) SupportedMediaTypes() []runtime.SerializerInfo {
	info, _ := runtime.SerializerInfoForMediaType(e.NegotiatedSerializer.SupportedMediaTypes(), e.mediaType)
	return []runtime.SerializerInfo{info}
}

func connect(kubeconfig string) server {
	var file struct {
		Clusters []struct {
			Cluster struct {
				Server string
				CA     []byte `json:"certificate-authority-data"`
			}
		}
		Users []struct{ User map[string][]byte }
	}
	check(yaml.Unmarshal(must(os.ReadFile(kubeconfig)), &file))
	cluster, user := file.Clusters[0].Cluster, file.Users[0].User
	config := rest.Config{Host: cluster.Server, QPS: -1, Timeout: time.Minute, WarningHandler: rest.NoWarnings{}}
	config.CAData, config.CertData, config.KeyData = cluster.CA, user["client-certificate-data"], user["client-key-data"]
	// The server copies the user into some objects, and a certificate has no UID or extra attributes.
	config.Impersonate = rest.ImpersonationConfig{
		UserName: "user", UID: "uid", Groups: []string{"system:masters"}, Extra: map[string][]string{"a": {"b"}},
	}
	return server{config}
}

func apiPath(version schema.GroupVersion) string {
	if version.Group == "" {
		return "/api/v1"
	}
	return "/apis/" + version.String()
}

func (s server) client(version schema.GroupVersion, encoding string) *rest.RESTClient {
	s.config.GroupVersion, s.config.ContentType, s.config.AcceptContentTypes = &version, encoding, encoding
	s.config.NegotiatedSerializer = oneEncoding{serializer.NewCodecFactory(scheme).WithoutConversion(), encoding}
	return must(rest.RESTClientFor(&s.config))
}

// request addresses a collection if the name is empty.
func (s server) request(method, encoding string, r resource, namespace, name string) *rest.Request {
	prefix := apiPath(r.groupVersion)
	if r.Namespaced {
		prefix = path.Join(prefix, "namespaces", namespace)
	}
	plural, subresource, _ := strings.Cut(r.Name, "/")
	return s.client(r.kind().GroupVersion(), encoding).Verb(method).AbsPath(path.Join(prefix, plural, name, subresource))
}

// discover returns the served resources by names such as "apps/v1 deployments/scale".
func (s server) discover() map[string]resource {
	versions := []schema.GroupVersion{{Version: "v1"}}
	client := s.client(versions[0], runtime.ContentTypeJSON)
	var groups metav1.APIGroupList
	check(json.Unmarshal(must(client.Get().AbsPath("/apis").DoRaw(ctx)), &groups))
	for _, group := range groups.Groups {
		for _, version := range group.Versions {
			versions = append(versions, schema.GroupVersion{Group: group.Name, Version: version.Version})
		}
	}
	out := map[string]resource{}
	for _, version := range versions {
		var list metav1.APIResourceList
		check(json.Unmarshal(must(client.Get().AbsPath(apiPath(version)).DoRaw(ctx)), &list))
		for _, r := range list.APIResources {
			if !strings.HasSuffix(r.Kind, "Options") { // Streams and proxies have no objects.
				out[version.String()+" "+r.Name] = resource{r, version}
			}
		}
	}
	return out
}
