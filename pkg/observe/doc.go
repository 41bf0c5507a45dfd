// Package observe makes an observation of a StatefulSet, its pods, its
// configuration and its etcd members. Package roll decides from the observation.
//
// The function and the plugin use an [Observer], which reads everything from the API server
// and the members. The trigger uses [Read] with the objects in its cache.
//
// The package sends the requests, and keeps the fields that decisions need. Packages in internal interpret the pod
// template, the settings, the credentials and the annotations.
package observe
