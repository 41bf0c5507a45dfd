// Package compat tests that an upgrade of etcdroll breaks no user. It needs no cluster and no history of the repository.
//
// testdata has a folder for each released version, which never changes afterwards:
//
//   - pkg.api is its Go API. The module in apidiff/ compares pkg/ with it.
//   - names.yaml lists the flags, settings, metrics and other names that it offers.
//   - states/ has StatefulSets as it stored them.
//   - chart.tgz and kustomizations.txt, since 93d91fcb, say what it installed. test/gitops/engines/chart has the libraries to
//     compare the present installation with them.
//
// For a new release, make a folder, and write pkg.api in a checkout of that release:
//
//	go run -C test/compat/apidiff . -write ../../.. ../testdata/VERSION/pkg.api
//
// Copy the last names.yaml into the folder, and add the new names. The tests find both files by themselves. New states
// need a test like TestTheStatesOfC3e97f3AreReadWhole.
package compat
