module github.com/etcdroll/etcdroll/test/checks/docs/schemas

go 1.27.0

require (
	github.com/cloudevents/sdk-go/v2 v2.16.2
	github.com/etcdroll/etcdroll v0.0.0
	github.com/santhosh-tekuri/jsonschema/v6 v6.0.3
	sigs.k8s.io/yaml v1.6.0
)

require (
	github.com/json-iterator/go v1.1.12 // indirect
	github.com/modern-go/concurrent v0.0.0-20180306012644-bacd9c7ef1dd // indirect
	github.com/modern-go/reflect2 v1.0.3-0.20250322232337-35a7c28c31ee // indirect
	go.uber.org/multierr v1.11.0 // indirect
	go.uber.org/zap v1.28.0 // indirect
	go.yaml.in/yaml/v2 v2.4.5 // indirect
	golang.org/x/text v0.45.0 // indirect
	k8s.io/apimachinery v0.38.0 // indirect
)

replace github.com/etcdroll/etcdroll => ../../../..
