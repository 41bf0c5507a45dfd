// Package compat tests that an upgrade of etcdroll breaks no user. It needs no cluster and no history of the repository.
//
// testdata has a folder for each released version, which never changes afterwards:
//
//   - names.yaml lists the flags, settings, metrics and other names that it offers.
//   - states/ has StatefulSets as it stored them, and config.yaml, since ce48ae04, has its settings.
//   - chart.tgz and kustomizations.txt, since 93d91fcb, say what it installed. test/gitops/engines/chart has the libraries to
//     compare the present installation with them.
//
// For a new release, make a folder, copy the last names.yaml into it, and add the new names. The tests find that file by
// themselves. New states need a test like TestTheStatesOfC3e97f3AreReadWhole.
package compat
