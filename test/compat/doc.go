// Package compat tests that what any release has stored opens whole, and that the documented names of the last release
// still work. It needs no cluster and no history of the repository.
//
// testdata has a folder for each release, which stays for good:
//
//   - states/ has StatefulSets as it stored them.
//   - config.yaml has each of its settings.
//
// The folder of the last release has three more files:
//
//   - names.yaml lists its flags, settings, metrics and other names. One that no longer works belongs in breaks.
//   - chart.tgz and kustomizations.txt say what it installed. test/gitops/engines/chart has the libraries to compare the
//     present installation with them.
//
// For a new release, make a folder, move these three files there, and bring them up to date. Then change lastRelease here
// and lastReleased in the other suites, and empty breaks. New states need a test like TestTheStatesOfC3e97f3AreReadWhole.
package compat
