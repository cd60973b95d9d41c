// Runs a client-go pod informer in two steps, so that informer_cost.py can read the CPU time of each.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"sync"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
)

var input = bufio.NewScanner(os.Stdin)

// pause reports a step and waits for a line of input. The program exits at the end of its input.
func pause(step string) {
	fmt.Println(step)
	if !input.Scan() {
		os.Exit(0)
	}
}

func main() {
	config := rest.Config{BearerToken: os.Getenv("TOKEN"), TLSClientConfig: rest.TLSClientConfig{Insecure: true}}
	flag.StringVar(&config.Host, "server", "", "URL of the API server")
	flag.StringVar(&config.ContentType, "content-type", "", "Media type to request; client-go prefers protobuf by default")
	events := flag.Int("events", 1000, "Number of updates to wait for")
	flag.Parse()

	pods := corev1.NewForConfigOrDie(&config).Pods(metav1.NamespaceAll)
	startWatch := make(chan struct{})
	source := &cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			select {
			case <-startWatch:
				log.Fatal("The watch has expired, so the result would measure a second list")
			default:
			}
			return pods.List(ctx, options)
		},
		// The watch starts after the writes, so that their cost is not measured.
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			<-startWatch
			return pods.Watch(ctx, options)
		},
	}
	var updates sync.WaitGroup
	updates.Add(*events)
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: source,
		ObjectType:    &v1.Pod{},
		Handler:       cache.ResourceEventHandlerFuncs{UpdateFunc: func(_, _ any) { updates.Done() }},
	})

	pause("started")
	go informer.RunWithContext(context.Background())
	cache.WaitForCacheSync(nil, informer.HasSynced)
	pause("listed")
	close(startWatch)
	updates.Wait()
	pause("updated")
}
