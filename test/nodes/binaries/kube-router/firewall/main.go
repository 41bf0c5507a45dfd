// Command firewall enforces NetworkPolicies on one node. It is kube-router without its routing and its proxy for
// Services, as in k3s.
package main

import (
	"context"
	"flag"
	"log"
	"sync"
	"time"

	"github.com/cloudnativelabs/kube-router/v2/pkg/controllers/netpol"
	"github.com/cloudnativelabs/kube-router/v2/pkg/healthcheck"
	"github.com/cloudnativelabs/kube-router/v2/pkg/options"
	"github.com/cloudnativelabs/kube-router/v2/pkg/utils"
	core "k8s.io/client-go/informers/core/v1"
	networking "k8s.io/client-go/informers/networking/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
)

func main() {
	config := options.NewKubeRouterConfig()
	config.EnableIPv4 = true
	flag.StringVar(&config.Kubeconfig, "kubeconfig", "", "the path of a kubeconfig")
	flag.StringVar(&config.HostnameOverride, "hostname-override", "", "the name of this node")
	flag.StringVar(&config.ClusterIPCIDRs[0], "service-cluster-ip-range", "", "the addresses of Services")
	klog.InitFlags(nil)
	flag.Parse()
	if err := enforce(context.Background(), config); err != nil {
		log.Fatal(err)
	}
}

func enforce(ctx context.Context, config *options.KubeRouterConfig) error {
	client, err := connect(config)
	if err != nil {
		return err
	}
	iptables, ipsets, err := netpol.NewIPTablesHandlers(config)
	if err != nil {
		return err
	}
	byNamespace := cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc}
	pods := core.NewPodInformer(client, "", 0, byNamespace)
	policies := networking.NewNetworkPolicyInformer(client, "", 0, nil)
	namespaces := core.NewNamespaceInformer(client, 0, nil)
	controller, err := netpol.NewNetworkPolicyController(client, config, pods, policies, namespaces,
		new(sync.Mutex), iptables, ipsets)
	if err != nil {
		return err
	}
	for informer, handler := range map[cache.SharedIndexInformer]cache.ResourceEventHandler{
		pods:       controller.PodEventHandler,
		policies:   controller.NetworkPolicyEventHandler,
		namespaces: controller.NamespaceEventHandler,
	} {
		if _, err := informer.AddEventHandler(handler); err != nil {
			return err
		}
		go informer.RunWithContext(ctx)
		cache.WaitForCacheSync(ctx.Done(), informer.HasSynced)
	}
	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go func() {
		for range heartbeats { // the controller blocks until each is read
		}
	}()
	var running sync.WaitGroup
	running.Add(1)
	controller.Run(heartbeats, ctx.Done(), &running)
	return nil
}

// connect waits until the kubelet has registered this node, because the controller reads its address only once.
func connect(config *options.KubeRouterConfig) (kubernetes.Interface, error) {
	server, err := clientcmd.BuildConfigFromFlags("", config.Kubeconfig)
	if err != nil {
		return nil, err
	}
	client, err := kubernetes.NewForConfig(server)
	if err != nil {
		return nil, err
	}
	for ; ; time.Sleep(time.Second) {
		node, err := utils.GetNodeObject(client, config.HostnameOverride)
		if err == nil {
			_, err = utils.GetPrimaryNodeIP(node)
		}
		if err == nil {
			return client, nil
		}
		log.Print("waiting for the address of this node: ", err)
	}
}
