# The chart uses this file too, and fills in the namespace of the release.
#
# Only the trigger and Knative connect to the function.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcdroll-roll-fn
  namespace: "$(ETCDROLL_NAMESPACE)"
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: etcdroll-roll-fn}
  policyTypes: [Ingress]
  ingress:
  - from:
    - podSelector:
        matchLabels: {app.kubernetes.io/name: etcdroll-trigger}
    - namespaceSelector:
        matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: [knative-serving, knative-eventing]}
---
# Prometheus and the API server can run anywhere, also outside the cluster. This policy lets them in
# if another policy of the namespace closes all ports.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcdroll-trigger
  namespace: "$(ETCDROLL_NAMESPACE)"
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: etcdroll-trigger}
  policyTypes: [Ingress]
  ingress:
  - ports:
    - port: 8080 # metrics
    - port: 10250 # the API server asks here about evictions, if that is turned on
    - port: 15008 # the ambient mode of Istio sends all connections to this port
---
# Both programs need the API server. Its address and port differ in each cluster, and a
# NetworkPolicy cannot name it. So this policy prevents only connections to the addresses
# at which clouds hand out credentials. It must not except all of 169.254.0.0/16: AWS's policy agent
# turns an exception into a deny that overrides the ports below, and NodeLocal DNS listens there.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: etcdroll-outgoing
  namespace: "$(ETCDROLL_NAMESPACE)"
  labels: {app.kubernetes.io/part-of: etcdroll}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/part-of: etcdroll}
  policyTypes: [Egress]
  egress:
  - to:
    - namespaceSelector: {} # all pods: members of etcd on any port, DNS, the function, a broker
    - ipBlock:
        cidr: 0.0.0.0/0
        except:
        - 169.254.169.254/32 # instance metadata of AWS, Azure, Google Cloud and most others
        - 169.254.170.2/32 # container credentials, as in ECS
        - 169.254.170.23/32 # EKS Pod Identity
        - 169.254.169.252/32 # GKE Workload Identity
        - 100.100.100.200/32 # Alibaba Cloud
        - 168.63.129.16/32 # Azure's WireServer
        - 169.254.0.23/32 # Tencent Cloud
        - 169.254.42.42/32 # Scaleway
    - ipBlock:
        cidr: "::/0"
        except:
        - fd00:ec2::254/128 # instance metadata of AWS
        - fd00:ec2::23/128 # EKS Pod Identity
        - fd20:ce::254/128 # Google Cloud
        - fd00:100::100:200/128 # Alibaba Cloud
        - fd00:c1::a9fe:a9fe/128 # Oracle Cloud
        - fd00:a9fe:a9fe::1/128 # Akamai
        - fd00:42::42/128 # Scaleway
        - fe80::a9fe:a9fe/128 # OpenStack
  # With Cilium, an ipBlock does not contain the nodes of the cluster. These are the usual ports of what
  # can run on a node. Port 53 also serves the clouds whose DNS shares an address above.
  - ports:
    - {port: 53, protocol: UDP}
    - {port: 53, protocol: TCP}
    - {port: 443, protocol: TCP} # the API server has one of these four
    - {port: 6443, protocol: TCP}
    - {port: 8443, protocol: TCP}
    - {port: 16443, protocol: TCP}
    - {port: 2379, protocol: TCP} # members of etcd with hostNetwork
