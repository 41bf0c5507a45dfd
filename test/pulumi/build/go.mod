module github.com/etcdroll/etcdroll/test/pulumi/build

go 1.27.0

replace github.com/etcdroll/etcdroll/test/nodes => ../../nodes

require github.com/etcdroll/etcdroll/test/nodes v0.0.0

require golang.org/x/sys v0.51.0 // indirect
