// The program that enforces NetworkPolicies on the nodes of test clusters: the policy controller of
// kube-router, without its routing and its proxy. Its version has known security flaws, so it runs
// only in the network namespaces of such nodes, and is part of no image.
import { KUBE_ROUTER_VERSION } from "../versions.ts";
import type { Recipe } from "./sources.ts";

const MODULE = "github.com/cloudnativelabs/kube-router/v2";

const MAIN = `package main

import (
	"flag"
	"log"
	"sync"

	"${MODULE}/pkg/controllers/netpol"
	"${MODULE}/pkg/healthcheck"
	"${MODULE}/pkg/options"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	config := options.NewKubeRouterConfig()
	config.EnableIPv4 = true
	flag.StringVar(&config.Kubeconfig, "kubeconfig", "", "path of the kubeconfig")
	flag.StringVar(&config.HostnameOverride, "node", "", "name of this node")
	services := flag.String("service-cidr", "", "addresses of Services")
	flag.Parse()
	config.ClusterIPCIDRs = []string{*services}

	rest, err := clientcmd.BuildConfigFromFlags("", config.Kubeconfig)
	check(err)
	client, err := kubernetes.NewForConfig(rest)
	check(err)
	factory := informers.NewSharedInformerFactory(client, 0)
	pods := factory.Core().V1().Pods().Informer()
	namespaces := factory.Core().V1().Namespaces().Informer()
	policies := factory.Networking().V1().NetworkPolicies().Informer()
	stop := make(chan struct{})
	factory.Start(stop)
	factory.WaitForCacheSync(stop)

	iptables, ipsets, err := netpol.NewIPTablesHandlers(config)
	check(err)
	controller, err := netpol.NewNetworkPolicyController(
		client, config, pods, policies, namespaces, &sync.Mutex{}, iptables, ipsets)
	check(err)
	for informer, handler := range map[cache.SharedIndexInformer]cache.ResourceEventHandler{
		pods:       controller.PodEventHandler,
		namespaces: controller.NamespaceEventHandler,
		policies:   controller.NetworkPolicyEventHandler,
	} {
		_, err = informer.AddEventHandler(handler)
		check(err)
	}

	// The controller blocks unless its heartbeats are read.
	heartbeats := make(chan *healthcheck.ControllerHeartbeat)
	go func() {
		for range heartbeats {
		}
	}()
	var running sync.WaitGroup
	running.Add(1)
	controller.Run(heartbeats, stop, &running)
}
`;

/** The firewall's recipe, which only clusters with `networkPolicies` need. */
export const FIREWALL: Recipe = {
  name: "firewall",
  version: KUBE_ROUTER_VERSION,
  module: MODULE,
  main: MAIN,
  ldflags: "-s -w",
  links: [],
  staging: false,
  coldBuild: "about 2 minutes",
};
